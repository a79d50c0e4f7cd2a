package io.murmur.model;

/** A per-cache setting that determines when a replica acknowledges a write. The position is the wire code. */
public enum Durability {
    /** Acknowledges after the commit log's fsync. Acknowledged writes survive kill -9 and power loss. */
    FSYNC,
    /**
     * Acknowledges once the write reaches the operating system, and syncs the commit log periodically. Acknowledged
     * writes survive kill -9, but a power loss can lose those of the last interval.
     */
    INTERVAL
}
