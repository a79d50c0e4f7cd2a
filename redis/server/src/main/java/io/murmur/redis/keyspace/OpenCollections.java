package io.murmur.redis.keyspace;

import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.page.DetachedPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.redis.session.CommandCall;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the collections of a transaction decoded between its commands. A changed collection is encoded when the run
 * ends, or when a command needs its cell.
 *
 * <p>A shared collection cannot undo the changes of a command that fails midway. The transaction then runs again on a
 * worker thread, where each command decodes its own copy. Not thread-safe.
 */
public final class OpenCollections {

    /** A flat collection is converted to pages only when it is encoded, and some of its operations take linear time. */
    private static final int MAX_FLAT_ELEMENTS = 1024;

    /** Bounds a run on an event loop. The limit on page lookups does not, because decoded pages need no lookup. */
    private static final long MAX_RUN_NANOS = Duration.ofMillis(50).toNanos();

    /**
     * Decodes and stores one type of collection.
     *
     * @param <C> the collection type
     */
    public interface Codec<C extends StoredCollection> {
        C decode(Cell.@Nullable Live cell, long nowMillis, PageContext pages);

        /** Encodes a changed collection, and writes it to its key. */
        void write(StagedKeyspace staged, CommandCall call, byte[] key, C collection);

        /** Receives a collection that still matches its cell, and is no longer in use. */
        void release(Cell.@Nullable Live cell, C collection);
    }

    private final StagedKeyspace staged;
    private final Map<Key, Entry<?>> entries = new LinkedHashMap<>();
    private final long startNanos;

    OpenCollections(StagedKeyspace staged, long startNanos) {
        this.staged = staged;
        this.startNanos = startNanos;
    }

    /** Returns the collection at a key. A command that changes it must then call {@link #onChanged}. */
    @SuppressWarnings("unchecked") // The same codec always produces the same type.
    public <C extends StoredCollection> C get(CommandCall call, byte[] bytes, Codec<C> codec) {
        Key key = staged.use(call, bytes);
        Entry<?> known = entries.get(key);
        if (known == null || !known.codec.equals(codec)) {
            close(key);
            Entry<C> entry = new Entry<>(call, key, codec);
            entries.put(key, entry);
            return entry.collection;
        }
        if (known.hasUnconfirmedChanges() || call.session().nanoTime() - startNanos > MAX_RUN_NANOS) {
            staged.requireWorkerThread();
        }
        known.pages.renew();
        return (C) known.collection;
    }

    /** Makes the changes to a collection part of the transaction. */
    public void onChanged(CommandCall call, byte[] bytes, StoredCollection collection) {
        Key key = staged.use(call, bytes);
        Entry<?> entry = entries.get(key);
        if (entry == null || !entry.collection.equals(collection)) {
            if (collection.isChanged()) {
                throw new IllegalStateException("a command has changed the collection at " + key + " after closing it");
            }
            return;
        }
        if (!entry.hasUnconfirmedChanges()) {
            return;
        }
        entry.changeCount = collection.changeCount();
        staged.onWrite();
        boolean isFlat = entry.cell == null || !entry.cell.value().isPaged();
        if (!collection.exists() || (isFlat && collection.size() > MAX_FLAT_ELEMENTS)) {
            close(key);
        }
    }

    /** Brings the cell of a key up to date. */
    void flush(Key key) {
        Entry<?> entry = entries.get(key);
        if (entry != null && entry.collection.isChanged()) {
            close(key);
        }
    }

    /** Forgets the collection of a key that is being overwritten. */
    void discard(Key key) {
        entries.remove(key);
    }

    /** Writes all changed collections. */
    void closeAll() {
        List.copyOf(entries.keySet()).forEach(this::close);
    }

    private void close(Key key) {
        Entry<?> entry = entries.remove(key);
        if (entry != null) {
            entry.close();
        }
    }

    private final class Entry<C extends StoredCollection> {

        private final CommandCall call;
        private final Key key;
        private final Codec<C> codec;
        private final Cell.@Nullable Live cell;
        private final DetachedPages.Context pages;
        private final C collection;

        /** The collection's change count after the last command that has completed. */
        private long changeCount;

        Entry(CommandCall call, Key key, Codec<C> codec) {
            this.call = call;
            this.key = key;
            this.codec = codec;
            this.cell = staged.liveCell(key);
            this.pages = staged.pages(key);
            this.collection = codec.decode(cell, staged.wallMillis(call), pages);
            this.changeCount = collection.changeCount();
        }

        boolean hasUnconfirmedChanges() {
            return collection.changeCount() != changeCount;
        }

        void close() {
            if (hasUnconfirmedChanges()) {
                staged.requireWorkerThread();
            }
            if (collection.isChanged()) {
                pages.renew();
                codec.write(staged, call, key.bytes(), collection);
            } else {
                codec.release(cell, collection);
            }
        }
    }
}
