package io.murmur.model;

import java.util.Arrays;

/**
 * Creates and recognizes range tombstones: range tombstones that record that a cache was cleared in a range of slots. A
 * range tombstone is an ordinary cell under a special key, so it is replicated, hinted and repaired like any other. A
 * replica hides, and eventually drops, all cells in the range that are not newer than the range tombstone.
 * {@code Storage.read} returns a tombstone with the range tombstone's version for them.
 *
 * <p>The range tombstone's key hashes to the first slot of the range, and uses a derived cache name that clients cannot
 * use. Range tombstones never expire.
 */
public final class RangeTombstone {

    /** Appended to a cache's name to form the cache name of its range tombstones. */
    private static final char SUFFIX = '~';

    private static final byte[] EMPTY = {};
    private static final int LAST_SLOT_OFFSET = 4;

    private RangeTombstone() {}

    /** Returns the key of a cache's range tombstone for the slots {@code firstSlot..lastSlot}. */
    public static Key key(String cache, int firstSlot, int lastSlot) {
        char tag = Slots.tag(firstSlot);
        byte[] bytes = {
            '{', (byte) (tag >>> 8), (byte) tag, '}', (byte) (lastSlot >>> 8), (byte) lastSlot,
        };
        return new Key(cache + SUFFIX, bytes);
    }

    /**
     * Returns the sentinel key that notifies a change-feed consumer that tombstones may have been purged. The key is
     * never stored. {@link #isKey} accepts it, because the consumer must restart as it does after a clear.
     */
    public static Key purgedTombstonesKey(String cache) {
        return new Key(cache + SUFFIX, EMPTY);
    }

    /**
     * Returns the key after which a scan resumes if it needs no cells of a {@link SystemCache}, which can fill
     * gigabytes of one slot. For a key of a system cache, that is the position just before the system cache's range
     * tombstone.
     *
     * @param last the last key that was scanned
     */
    public static Key skipSystemCache(Key last) {
        if (!SystemCache.is(last.cache())) {
            return last;
        }
        Key rangeTombstone = key(last.cache(), last.slot(), last.slot());
        return new Key(rangeTombstone.cache(), Arrays.copyOf(rangeTombstone.bytes(), LAST_SLOT_OFFSET));
    }

    /** Returns the cell of a range tombstone that hides all cells up to the given version. */
    public static Cell cell(Version upTo) {
        return new Cell.Live(upTo, Cell.NEVER, TypedValue.string(EMPTY));
    }

    /**
     * Returns a range tombstone that evicts all cells up to a timestamp. Unlike a clear, it gives no ordering
     * guarantee: a concurrent operation may behave as if the range tombstone did not exist.
     */
    public static Cell evicting(long upToTimestamp) {
        return cell(new Version(upToTimestamp, NodeId.GREATEST));
    }

    /** Returns whether this key and version belong to an {@linkplain #evicting evicting range tombstone}. */
    public static boolean isEviction(Key key, Version version) {
        return isKey(key) && version.isSynthetic();
    }

    /** Returns whether the key belongs to a range tombstone. */
    public static boolean isKey(Key key) {
        return hasSuffix(key.cache());
    }

    /** Returns the last slot that a range tombstone covers. The first is the slot of its key. */
    public static int lastSlot(Key key) {
        byte[] bytes = key.bytes();
        return bytes.length == LAST_SLOT_OFFSET + 2
                ? Math.max(
                        key.slot(),
                        Math.min(
                                Slots.COUNT - 1,
                                (bytes[LAST_SLOT_OFFSET] & 0xFF) << 8 | (bytes[LAST_SLOT_OFFSET + 1] & 0xFF)))
                : key.slot();
    }

    /** Strips the range tombstone suffix from a cache name, if present. */
    public static String cacheOf(String cache) {
        return hasSuffix(cache) ? cache.substring(0, cache.length() - 1) : cache;
    }

    private static boolean hasSuffix(String cache) {
        return cache.charAt(cache.length() - 1) == SUFFIX;
    }
}
