package io.murmur.cache.eviction;

/** The outcome of renewing or evicting one value. */
enum EvictionResult {
    CHANGED,
    UNCHANGED,
    FAILED
}
