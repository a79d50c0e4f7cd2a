package io.murmur.engine.eviction;

/** The outcome of renewing or evicting one value. */
enum EvictionResult {
    CHANGED,
    UNCHANGED,
    FAILED
}
