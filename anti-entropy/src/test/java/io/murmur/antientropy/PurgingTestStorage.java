package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Rebuild;
import io.murmur.spi.Storage;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a storage to add purge boundaries, a cell observer and simulated damage. Boundaries and damage do not survive a
 * restart.
 */
final class PurgingTestStorage implements Storage, PurgeBoundaries {

    private final Storage storage;
    private final long[] purgeBoundaries = new long[Slots.COUNT];
    private final BitSet damaged = new BitSet();
    private final BitSet damagedAgain = new BitSet();
    private final TreeMap<Key, Cell> known = new TreeMap<>();
    private final TreeMap<Key, Cell> lost = new TreeMap<>();
    private @Nullable CellObserver observer;
    private Runnable whenDue = () -> {};

    PurgingTestStorage(Storage storage) {
        this.storage = storage;
        storage.scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, outcome -> {
            if (outcome instanceof ScanOutcome.CellPage page) {
                page.entries().forEach(entry -> known.put(entry.key(), entry.cell()));
            }
        });
    }

    void observe(CellObserver of) {
        observer = of;
    }

    private static BitSet range(int firstSlot, int lastSlot) {
        BitSet range = new BitSet();
        range.set(firstSlot, lastSlot + 1);
        return range;
    }

    private @Nullable Cell visible(Key key, @Nullable Cell cell) {
        boolean isLost = cell != null && lost.containsKey(key) && Cell.compare(cell, lost.get(key)) <= 0;
        return cell == null || isLost || PurgeBoundaries.isPurgeable(cell, of(key.slot())) ? null : cell;
    }

    /** Marks the slots as damaged, and optionally discards their cells. */
    void damage(int firstSlot, int lastSlot, boolean discardsCells) {
        damagedAgain.or(damaged.get(firstSlot, lastSlot + 1).isEmpty() ? new BitSet() : range(firstSlot, lastSlot));
        damaged.set(firstSlot, lastSlot + 1);
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            purgeBoundaries[slot] = NONE;
        }
        if (discardsCells) {
            known.forEach((key, cell) -> {
                if (damaged.get(key.slot())) {
                    lost.put(key, cell);
                }
            });
        }
        if (observer != null) {
            observer.changed(firstSlot, lastSlot);
        }
        whenDue.run();
    }

    // ---- storage

    @Override
    public void read(Key key, Consumer<ReadOutcome> callback) {
        if (damaged.get(key.slot())) {
            callback.accept(new ReadOutcome.Refused(StorageFault.DAMAGED, "damaged"));
            return;
        }
        storage.read(key, outcome -> {
            switch (outcome) {
                case ReadOutcome.Found found -> callback.accept(new ReadOutcome.Found(visible(key, found.cell())));
                case ReadOutcome.Refused refused -> callback.accept(refused);
            }
        });
    }

    @Override
    public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
        if (damaged.get(key.slot())) {
            callback.accept(new WriteOutcome.Refused(StorageFault.DAMAGED, "damaged"));
        } else if (isBelowPurgeBoundary(key, cell)) {
            callback.accept(new WriteOutcome.Stored(PurgeBoundaries.tombstone(of(key.slot()))));
        } else {
            write(key, cell, callback);
        }
    }

    private boolean isBelowPurgeBoundary(Key key, Cell cell) {
        return visible(key, known.get(key)) == null && PurgeBoundaries.isOlder(cell, of(key.slot()));
    }

    private void write(Key key, Cell cell, Consumer<WriteOutcome> callback) {
        storage.write(key, cell, Durability.FSYNC, outcome -> {
            if (outcome instanceof WriteOutcome.Stored held) {
                if (lost.containsKey(key) && Cell.compare(cell, lost.get(key)) <= 0) {
                    // The lost cell has been restored.
                    lost.remove(key);
                }
                Cell before = visible(key, known.get(key));
                known.merge(key, held.cell(), Cell::mergePresent);
                Cell now = visible(key, known.get(key));
                if (observer != null && now != null && !now.equals(before)) {
                    observer.changed(key, before, now);
                }
            }
            callback.accept(outcome);
        });
    }

    @Override
    public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
        storage.promise(timestamp, callback);
    }

    @Override
    public void afterPendingWrites(Runnable callback) {
        storage.afterPendingWrites(callback);
    }

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        int next = damaged.nextSetBit(firstSlot);
        if (next >= 0 && next <= lastSlot) {
            callback.accept(new ScanOutcome.Refused(StorageFault.DAMAGED, "damaged"));
        } else {
            page(firstSlot, lastSlot, after, limit, limit, callback);
        }
    }

    /** Finds up to {@code limit} visible cells among the next {@code readLimit} stored ones, or else among all. */
    private void page(
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            int readLimit,
            Consumer<ScanOutcome> callback) {
        storage.scan(firstSlot, lastSlot, after, readLimit, outcome -> {
            switch (outcome) {
                case ScanOutcome.Refused refused -> callback.accept(refused);
                case ScanOutcome.CellPage page -> {
                    List<KeyedCell> visible = new ArrayList<>();
                    page.entries().stream()
                            .filter(entry -> visible(entry.key(), entry.cell()) != null)
                            .limit(limit)
                            .forEach(visible::add);
                    if (visible.size() < limit && page.more()) {
                        page(firstSlot, lastSlot, after, limit, Integer.MAX_VALUE, callback);
                    } else {
                        callback.accept(new ScanOutcome.CellPage(visible, visible.size() == limit));
                    }
                }
            }
        });
    }

    // ---- purge boundaries

    @Override
    public long of(int slot) {
        return purgeBoundaries[slot];
    }

    @Override
    public void raise(int firstSlot, int lastSlot, long wallMillis, Runnable callback) {
        storage.afterPendingWrites(() -> {
            for (int slot = firstSlot; slot <= lastSlot; slot++) {
                if (!damaged.get(slot)) {
                    purgeBoundaries[slot] = Math.max(purgeBoundaries[slot], wallMillis);
                }
            }
            if (observer != null) {
                observer.changed(firstSlot, lastSlot);
            }
            callback.run();
        });
    }

    // ---- damage

    Rebuild rebuild() {
        return rebuild(this);
    }

    /** @param delegate the storage that receives writes needing no special rebuild handling */
    Rebuild rebuild(Storage delegate) {
        return new Rebuild() {
            private final BulkWrites bulkWrites = new FakeBulkWrites(this::write);

            @Override
            public BulkWrites bulkWrites() {
                return bulkWrites;
            }

            @Override
            public boolean needsRebuild(int slot) {
                return damaged.get(slot);
            }

            @Override
            public void onRebuildNeeded(Runnable callback) {
                whenDue = callback;
                if (!damaged.isEmpty()) {
                    callback.run();
                }
            }

            @Override
            public void write(Key key, Cell cell, Consumer<WriteOutcome> callback) {
                if (damaged.get(key.slot()) || isBelowPurgeBoundary(key, cell)) {
                    PurgingTestStorage.this.write(key, cell, callback);
                } else {
                    delegate.write(key, cell, Durability.FSYNC, callback);
                }
            }

            @Override
            public void scan(
                    int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
                page(firstSlot, lastSlot, after, limit, limit, callback);
            }

            @Override
            public void markRebuilt(int firstSlot, int lastSlot, Runnable callback) {
                BitSet rebuilt = range(firstSlot, lastSlot);
                rebuilt.andNot(damagedAgain);
                damaged.andNot(rebuilt);
                damagedAgain.clear(firstSlot, lastSlot + 1);
                if (!damaged.isEmpty()) {
                    whenDue.run();
                }
                callback.run();
            }
        };
    }
}
