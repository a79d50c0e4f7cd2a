package io.murmur.model;

/**
 * Mark that a cache has been cleared in a range of slots. It is a cell like any other, of a key of its own: so it is written, hinted, compared,
 * copied and rebuilt as all cells are. Whoever holds it hides, and in time drops, every cell of that cache in these slots whose version is not
 * greater, and answers for each such key with a tombstone of the mark's version ({@code Storage.read}).
 *
 * <p>The key is in the range's first slot, and in a cache beside the one that is cleared, whose name no client can use. The mark never expires.
 */
public final class ClearMark {

    /** Behind the cache's name. */
    private static final char SUFFIX = '~';

    private static final byte[] NOTHING = {};
    private static final int LAST_SLOT_AT = 4;

    private ClearMark() {}

    /** Returns the key under which the mark of a cache is held for the slots {@code firstSlot..lastSlot}. */
    public static Key key(String cache, int firstSlot, int lastSlot) {
        char tag = Slots.tag(firstSlot);
        byte[] bytes = {
            '{', (byte) (tag >>> 8), (byte) tag, '}', (byte) (lastSlot >>> 8), (byte) lastSlot,
        };
        return new Key(cache + SUFFIX, bytes);
    }

    /** Returns the key that tells a follower that deletions may have been forgotten. No cell has it. It counts as a mark's key, since the follower starts over as after a clear. */
    public static Key ofForgottenDeletions(String cache) {
        return new Key(cache + SUFFIX, NOTHING);
    }

    /** Returns the mark that hides all cells up to a version. */
    public static Cell cell(Version upTo) {
        return new Cell.Live(upTo, Cell.NEVER, NOTHING);
    }

    /**
     * Returns the mark that evicts all cells up to a timestamp. It is as other marks are, but that nobody counts on it: what a client does at the same time may
     * take effect as if it were not there.
     */
    public static Cell evicting(long upToTimestamp) {
        return cell(new Version(upToTimestamp, NodeId.GREATEST));
    }

    /** Returns whether a cell of this key and version is a mark that evicts. */
    public static boolean isEviction(Key key, Version version) {
        return isKey(key) && version.isOfNobody();
    }

    /** Returns whether a mark is held under this key, and no client's value. */
    public static boolean isKey(Key key) {
        return isOfMarks(key.cache());
    }

    /** Returns the last slot that a mark under this key speaks of; the first one is the key's own. */
    public static int lastSlot(Key key) {
        byte[] bytes = key.bytes();
        return bytes.length == LAST_SLOT_AT + 2
                ? Math.max(
                        key.slot(),
                        Math.min(Slots.COUNT - 1, (bytes[LAST_SLOT_AT] & 0xFF) << 8 | (bytes[LAST_SLOT_AT + 1] & 0xFF)))
                : key.slot();
    }

    /** Returns the cache whose settings go for a key of this one: the one that a mark speaks of, or else the same. */
    public static String cacheOf(String cache) {
        return isOfMarks(cache) ? cache.substring(0, cache.length() - 1) : cache;
    }

    private static boolean isOfMarks(String cache) {
        return cache.charAt(cache.length() - 1) == SUFFIX;
    }
}
