package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.cluster.AccessCounters;
import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Measures a shard's largest collections exactly. One of them can fill a cache, so a sample would either miss it or
 * multiply it. They are known from writes, and after a restart from samples. Confined to the shard's thread.
 */
final class LargeRoots implements CellObserver {
    static final long MIN_BYTES = 256 << 10;

    /** The minimum size doubles with each such number of collections, which limits the reads per sample. */
    private static final int KEYS_PER_DOUBLING = 128;

    private final Storage storage;
    private final Clock clock;
    private final Predicate<String> isBounded;
    private final Predicate<Cell.Live> isPinned;
    private final Set<Key> keys = new LinkedHashSet<>();

    LargeRoots(Storage storage, Clock clock, Predicate<String> isBounded, Predicate<Cell.Live> isPinned) {
        this.isPinned = isPinned;
        this.storage = storage;
        this.clock = clock;
        this.isBounded = isBounded;
    }

    /** Returns the size of the collection in a cell, even if it is locked, or 0 if the cell has no root. */
    static long collectionBytes(Cell.Live cell) {
        TransactionLock lock = TransactionLock.of(cell);
        Cell.Live value = lock == null ? cell : lock.previous();
        return value != null && value.value().isPaged() ? value.value().totalBytes() : 0;
    }

    private void add(Key key, long bytes) {
        if (bytes >= MIN_BYTES << (keys.size() / KEYS_PER_DOUBLING) && isBounded.test(key.cache())) {
            keys.add(key);
        }
    }

    /** Adds the large collections of a sample, and then reads all known ones. */
    void measure(ShardSample.Result sample, Consumer<List<Value>> callback) {
        sample.largeRoots().forEach(value -> add(value.key(), value.bytes()));
        List<Value> values = new ArrayList<>();
        int[] pending = {keys.size() + 1};
        Runnable onRead = () -> {
            if (--pending[0] == 0) {
                callback.accept(values);
            }
        };
        for (Key key : List.copyOf(keys)) {
            AccessCounters.AccessCount uses = storage.uses().of(key);
            storage.read(key, outcome -> {
                storage.uses().set(uses);
                if (outcome instanceof Storage.ReadOutcome.Found found) {
                    Cell.Live live = Cell.visible(found.cell(), clock.wallMillis());
                    if (live != null && collectionBytes(live) >= MIN_BYTES) {
                        values.add(Value.of(key, live, isPinned));
                    } else {
                        keys.remove(key);
                    }
                }
                onRead.run();
            });
        }
        onRead.run();
    }

    @Override
    public void changed(Key key, @Nullable Cell previous, Cell current) {
        overwritten(key, current, true);
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        if (written instanceof Cell.Live live && live.value().isPaged()) {
            add(key, live.value().totalBytes());
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {}
}
