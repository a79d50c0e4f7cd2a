package io.murmur.datatypes.page;

import com.google.common.primitives.Bytes;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Builds the keys of a collection's cells, which are in the system cache that belongs to the collection's cache. They
 * are adjacent in the {@linkplain CollectionId#slot collection's slot}: first the owner record, and then the pages by
 * number.
 */
public final class PageKeys {
    /** The text that follows the hash tag in every key. Backups contain these keys, so it must not change. */
    private static final String PREFIX = "\0#";

    private static final int PREFIX_BYTES = first("any", 0).bytes().length;

    private PageKeys() {}

    /** Returns the key of a page, whose value is the page's content. */
    public static Key of(String cache, PageName name) {
        return key(cache, name.collection().slot(), name.bytes());
    }

    /** Returns the key of a collection's {@link OwnerRecord}. */
    public static Key owner(String cache, CollectionId id) {
        return key(cache, id.slot(), id.bytes());
    }

    /** Returns a key that directly precedes the collections of a slot. */
    static Key first(String cache, int slot) {
        return Key.inSlot(SystemCache.of(cache), KeyKind.ENTRY, slot, PREFIX);
    }

    /** Returns a key that directly precedes the pages with this number. */
    static Key before(String cache, CollectionId id, long number) {
        return key(
                cache,
                id.slot(),
                ByteBuffer.allocate(CollectionId.BYTES + Long.BYTES)
                        .put(id.bytes())
                        .putLong(number)
                        .array());
    }

    private static Key key(String cache, int slot, byte[] suffix) {
        Key prefix = first(cache, slot);
        return new Key(prefix.cache(), Bytes.concat(prefix.bytes(), suffix));
    }

    /** Returns the name of the page with this key, or null for any other key. */
    public static @Nullable PageName nameOf(Key key) {
        return SystemCache.isPage(key) ? PageName.read(suffix(key)) : null;
    }

    /** Returns the collection of a page or an owner record, or null for any other key. */
    public static @Nullable CollectionId collectionOf(Key key) {
        return SystemCache.isPage(key) || hasSuffix(key, CollectionId.BYTES) ? CollectionId.read(suffix(key)) : null;
    }

    private static boolean hasSuffix(Key key, int length) {
        return key.bytes().length == PREFIX_BYTES + length && SystemCache.is(key.cache()) && key.isEntry();
    }

    private static ByteBuffer suffix(Key key) {
        return ByteBuffer.wrap(key.bytes()).position(PREFIX_BYTES);
    }
}
