package io.murmur.client.internal.cache;

import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterates over a cache's keys, fetching one page at a time. Not thread-safe. */
public final class KeyIterator<K> implements Iterator<K> {

    /** Fetches pages of keys synchronously. */
    public interface Pages {
        /** Returns the page that follows the key {@code after}, or the slot's first page if that is null. */
        ClientReply.Keys page(int slot, @Nullable Key after);
    }

    private final Function<Key, K> decode;
    private final Pages pages;
    private Iterator<Key> page = Collections.emptyIterator();
    private int slot;
    private @Nullable Key after;

    public KeyIterator(Function<Key, K> decode, Pages pages) {
        this.decode = decode;
        this.pages = pages;
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && slot != ClientReply.Keys.NO_SLOT) {
            ClientReply.Keys next = pages.page(slot, after);
            page = next.live().iterator();
            slot = next.nextSlot();
            after = next.after();
        }
        return page.hasNext();
    }

    @Override
    public K next() {
        if (!hasNext()) {
            throw new NoSuchElementException("no more keys");
        }
        return decode.apply(page.next());
    }
}
