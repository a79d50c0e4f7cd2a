package io.murmur.model;

/**
 * The per-node size limit and eviction policy of a cache. Expired and deleted values do not count towards the limit.
 *
 * @param maxBytes the maximum size as computed by {@link #bytesOf}, at least 1
 * @param maxEntries the maximum number of entries, at least 1
 * @param eviction the policy that applies when either limit is exceeded
 */
public record CacheSizeLimit(long maxBytes, long maxEntries, Eviction eviction) {

    /** No per-cache limit. Values are still evicted when the node exceeds its limit for all caches. */
    public static final CacheSizeLimit NONE = new CacheSizeLimit(Long.MAX_VALUE, Long.MAX_VALUE, Eviction.LFU);

    /** Per-entry overhead in bytes for the version, the expiry time and the index. */
    private static final int ENTRY_OVERHEAD_BYTES = 48;

    /** The policy that applies when a cache exceeds its size limit. */
    public enum Eviction {
        /**
         * Evicts new values early unless they are read, and others as in {@link #LRU} (S3-FIFO: Yang et al., SOSP
         * 2023).
         */
        LFU,
        /** Evicts the oldest values first, but gives values that have been read a second chance (CLOCK). */
        LRU,
        /**
         * Evicts only values with a TTL, earliest expiry first. Rejects writes if values without a TTL fill the cache.
         */
        TTL,
        /**
         * Evicts like {@link #TTL}, for write-behind. A TTL means that the value is in the database, so an updated
         * value does not inherit it.
         */
        WRITTEN,
        /** Never evicts, and rejects writes instead. */
        NONE;

        /** Returns whether the policy chooses among all values based on their accesses. */
        public boolean isAccessBased() {
            return this == LFU || this == LRU;
        }

        /** Returns whether the policy may evict a value with this expiry time. */
        public boolean mayEvict(long expiresAtMillis) {
            return isAccessBased() || (this != NONE && expiresAtMillis != Cell.NEVER);
        }
    }

    public CacheSizeLimit {
        if (maxBytes < 1 || maxEntries < 1) {
            throw new IllegalArgumentException(
                    "size limits must be at least 1: " + maxBytes + " bytes, " + maxEntries + " entries");
        }
    }

    /** Returns whether a byte or entry limit is set. */
    public boolean isBounded() {
        return maxBytes != Long.MAX_VALUE || maxEntries != Long.MAX_VALUE;
    }

    /** Returns the number of bytes that an entry counts towards the size limit. */
    public static long bytesOf(Key key, Cell.Live value) {
        return (long) ENTRY_OVERHEAD_BYTES + key.bytes().length + value.value().length();
    }
}
