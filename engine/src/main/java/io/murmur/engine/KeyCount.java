package io.murmur.engine;

/**
 * The exact or estimated number and size of a set of keys.
 *
 * @param bytes total size of keys and values, as counted against a cache's size limit
 * @param expiring number of keys with a TTL
 * @param totalTtlMillis sum of the remaining TTLs
 */
public record KeyCount(long keys, long bytes, long expiring, double totalTtlMillis) {

    public static final KeyCount NONE = new KeyCount(0, 0, 0, 0);

    public KeyCount plus(KeyCount other) {
        return new KeyCount(
                keys + other.keys,
                bytes + other.bytes,
                expiring + other.expiring,
                totalTtlMillis + other.totalTtlMillis);
    }

    /** Returns the mean remaining TTL of the keys that have one, or 0 if there are none. */
    public long meanTtlMillis() {
        return expiring == 0 ? 0 : Math.round(totalTtlMillis / expiring);
    }
}
