package io.murmur.model;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Identifies a cell by a cache name and up to 64 KiB of bytes. Keys are ordered by slot, cache and unsigned bytes, so
 * each partition is a contiguous range. Immutable, but the array is not copied and must not be modified.
 */
public final class Key implements Comparable<Key> {

    private final String cache;
    private final byte[] bytes;
    private final int slot;
    private final int hash;

    public Key(String cache, byte[] bytes) {
        if (!isValidCache(cache)) {
            throw new IllegalArgumentException("invalid cache name: '" + cache + "'");
        }
        if (bytes.length > Limits.KEY_CEILING_BYTES) {
            throw new IllegalArgumentException(
                    "a key has at most " + Limits.KEY_CEILING_BYTES + " bytes, this one has " + bytes.length);
        }
        this.cache = cache;
        this.bytes = bytes;
        this.slot = Slots.of(bytes);
        this.hash = hash(cache, Arrays.hashCode(bytes));
    }

    /** Returns whether the name is that of a cache, of its {@link SystemCache}, or of their {@link RangeTombstone}s. */
    public static boolean isValidCache(String name) {
        return CacheSettings.isValidName(name) || (name.length() > 1 && CacheSettings.isValidName(baseCache(name)));
    }

    /**
     * Strips the suffixes of a {@link RangeTombstone} and a {@link SystemCache} from a key's cache name. The resulting
     * cache determines the key's replicas.
     */
    public static String baseCache(String name) {
        return SystemCache.parentOf(RangeTombstone.cacheOf(name));
    }

    public static Key of(String cache, String text) {
        return new Key(cache, text.getBytes(StandardCharsets.UTF_8));
    }

    public String cache() {
        return cache;
    }

    /** Computes the {@link #hashCode} of a key from a range of an array. */
    public static int hash(String cache, byte[] in, int from, int to) {
        int hash = 1;
        for (int i = from; i < to; i++) {
            hash = 31 * hash + in[i];
        }
        return hash(cache, hash);
    }

    private static int hash(String cache, int hashOfBytes) {
        return 31 * cache.hashCode() + hashOfBytes;
    }

    /** Returns the key's bytes, which must not be modified. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns the key's Redis Cluster hash slot, 0 to 16383. */
    public int slot() {
        return slot;
    }

    @Override
    public int compareTo(Key other) {
        if (slot != other.slot) {
            return Integer.compare(slot, other.slot);
        }
        // Equal cache names are usually the same instance, for which equals has a fast path and compareTo does not.
        return cache.equals(other.cache) ? Arrays.compareUnsigned(bytes, other.bytes) : cache.compareTo(other.cache);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Key that
                && hash == that.hash
                && cache.equals(that.cache)
                && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public String toString() {
        return cache + "/" + new String(bytes, StandardCharsets.UTF_8);
    }
}
