package io.murmur.model;

/**
 * Budget of a cache: how much of it each node may hold, and what happens past that. What counts is what can be read: values that have neither
 * expired nor been deleted.
 *
 * @param maxBytes as {@link #bytesOf} counts them, at least 1
 * @param maxEntries at least 1
 * @param eviction what happens past either of them
 */
public record CacheBudget(long maxBytes, long maxEntries, Eviction eviction) {

    /** No bound of its own; values go when the node holds too much of all caches together. */
    public static final CacheBudget NONE = new CacheBudget(Long.MAX_VALUE, Long.MAX_VALUE, Eviction.LFU);

    /** Bytes of an entry beside its key and its value: version, expiry, and what finds it. */
    private static final int ENTRY_BYTES = 48;

    /** What happens when a cache is past its budget. */
    public enum Eviction {
        /** New values go soon unless they are read; the others as by {@link #LRU} (S3-FIFO: Yang and others, SOSP 2023). */
        LFU,
        /** Values go that have been neither written nor read for long: the oldest first, and what was read since it came gets another round (CLOCK). */
        LRU,
        /** Values with a time to live go, those first that expire first. When the others alone fill the budget, writes are refused. */
        TTL,
        /** Values stay, and writes are refused. */
        NONE;

        /** Returns whether any value may go, and its uses decide. */
        public boolean isByUse() {
            return this == LFU || this == LRU;
        }

        /** Returns whether a value may go that expires then. */
        public boolean mayEvict(long expiresAtMillis) {
            return isByUse() || (this == TTL && expiresAtMillis != Cell.NEVER);
        }
    }

    public CacheBudget {
        if (maxBytes < 1 || maxEntries < 1) {
            throw new IllegalArgumentException(
                    "a budget must be at least 1: " + maxBytes + " bytes, " + maxEntries + " entries");
        }
    }

    /** Returns whether there is any bound. */
    public boolean isBounded() {
        return maxBytes != Long.MAX_VALUE || maxEntries != Long.MAX_VALUE;
    }

    /** Returns how many bytes of a budget a value takes. */
    public static long bytesOf(Key key, Cell.Live value) {
        return (long) ENTRY_BYTES + key.bytes().length + value.value().length;
    }
}
