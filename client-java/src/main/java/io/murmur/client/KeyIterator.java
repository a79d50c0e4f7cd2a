package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.model.Marker;
import io.murmur.protocol.ClientReply;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterator over a cache's keys, which asks for the next ones when it has given out the last. Not for use by several threads. */
final class KeyIterator<K> implements Iterator<K> {

    /** Lists some keys, and waits for them. */
    interface Pages {
        /** @param after null for the slot's first */
        ClientReply.Keys page(int slot, @Nullable Key after);
    }

    private final Function<Key, K> decode;
    private final Pages pages;
    private Iterator<Key> page = Collections.emptyIterator();
    private int slot;
    private @Nullable Key after;

    KeyIterator(Function<Key, K> decode, Pages pages) {
        this.decode = decode;
        this.pages = pages;
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && slot != ClientReply.Keys.NO_SLOT) {
            ClientReply.Keys next = pages.page(slot, after);
            page = next.live().stream()
                    .filter(key -> !Marker.isBeside(key.bytes()))
                    .iterator();
            slot = next.nextSlot();
            after = next.after();
        }
        return page.hasNext();
    }

    @Override
    public K next() {
        if (!hasNext()) {
            throw new NoSuchElementException("these were all keys");
        }
        return decode.apply(page.next());
    }
}
