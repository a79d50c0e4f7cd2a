package io.murmur.model;

import static io.murmur.model.Checks.checkArgument;

import java.util.Locale;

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

    /** Keeps sums from overflowing, because a client can store a root that claims any size. */
    private static final long MAX_PAGED_BYTES = 1L << 40;

    /** The policy that applies when a cache exceeds its size limit. The position is the wire code. */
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
        NONE,
        /** Evicts regardless of accesses, in the cheapest order: the oldest values first. */
        RANDOM,
        /** Like {@link #LFU}, but only for values with a TTL. */
        VOLATILE_LFU,
        /** Like {@link #LRU}, but only for values with a TTL. */
        VOLATILE_LRU,
        /** Like {@link #RANDOM}, but only for values with a TTL. */
        VOLATILE_RANDOM,
        /**
         * {@link #LFU}, chosen by a Redis client before it sets a limit. {@code LFU} without a limit is the default, which
         * Redis clients see as {@code noeviction}.
         */
        ALLKEYS_LFU;

        /** Returns the name of the policy in cache settings, such as {@code volatile-lru}. */
        public String settingName() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Returns whether the policy also evicts values without a TTL. */
        public boolean isForAllKeys() {
            return this == LFU || this == ALLKEYS_LFU || this == LRU || this == RANDOM;
        }

        /** Returns whether the policy prefers to keep values that have been accessed. */
        public boolean isAccessBased() {
            return isFrequencyBased() || this == LRU || this == VOLATILE_LRU;
        }

        /** Returns whether the policy is S3-FIFO. */
        public boolean isFrequencyBased() {
            return this == LFU || this == ALLKEYS_LFU || this == VOLATILE_LFU;
        }

        /** Returns whether the policy may evict a value with this expiry time. */
        public boolean mayEvict(long expiresAtMillis) {
            return isForAllKeys() || (this != NONE && expiresAtMillis != Cell.NEVER);
        }
    }

    public CacheSizeLimit {
        checkArgument(
                maxBytes >= 1 && maxEntries >= 1,
                "size limits must be at least 1: %s bytes, %s entries",
                maxBytes,
                maxEntries);
    }

    /** Returns whether a byte or entry limit is set. */
    public boolean isBounded() {
        return maxBytes != Long.MAX_VALUE || maxEntries != Long.MAX_VALUE;
    }

    /** Returns the number of bytes that an entry counts towards the size limit, including its pages. */
    public static long bytesOf(Key key, Cell.Live value) {
        return bytesOf(key, value.value());
    }

    /** Like {@link #bytesOf(Key, Cell.Live)}, for a value that is not stored yet. */
    public static long bytesOf(Key key, TypedValue value) {
        return (long) ENTRY_OVERHEAD_BYTES
                + key.bytes().length
                + Math.max(value.length(), Math.min(value.totalBytes(), MAX_PAGED_BYTES));
    }
}
