package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Storage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Faulty storages and rings that implement the anti-entropy mutants. */
final class SyncMutants {

    private static final Map<Ring, Ring> WITH_ONE_OWNER = new LinkedHashMap<>();

    private SyncMutants() {}

    /** Forwards all calls to another storage. */
    static class Forwarding implements Storage {
        final Storage storage;

        Forwarding(Storage storage) {
            this.storage = storage;
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> callback) {
            storage.read(key, callback);
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            storage.write(key, cell, durability, callback);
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
            storage.scan(firstSlot, lastSlot, after, limit, callback);
        }
    }

    static Storage ignoringPendingWrites(Storage storage) {
        return new Forwarding(storage) {
            @Override
            public void afterPendingWrites(Runnable callback) {
                callback.run();
            }
        };
    }

    static Storage withoutTombstones(Storage storage) {
        return hiding(storage, entry -> entry.cell() instanceof Cell.Tombstone);
    }

    /** Returns a storage whose scans omit some entries. */
    static Storage hiding(Storage storage, Predicate<Storage.KeyedCell> isHidden) {
        return new Forwarding(storage) {
            @Override
            public void scan(
                    int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
                super.scan(firstSlot, lastSlot, after, Integer.MAX_VALUE, outcome -> {
                    ScanOutcome.CellPage page = (ScanOutcome.CellPage) outcome;
                    callback.accept(new ScanOutcome.CellPage(
                            page.entries().stream().filter(isHidden.negate()).toList(), false));
                });
            }
        };
    }

    static Storage skippingKeyAfterPage(Storage storage) {
        return new Forwarding(storage) {
            @Override
            public void scan(
                    int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
                super.scan(firstSlot, lastSlot, after, limit + 1, outcome -> {
                    ScanOutcome.CellPage page = (ScanOutcome.CellPage) outcome;
                    List<KeyedCell> entries = page.entries();
                    boolean losesOne = after != null && !entries.isEmpty();
                    callback.accept(new ScanOutcome.CellPage(
                            losesOne ? entries.subList(1, entries.size()) : entries, page.more()));
                });
            }
        };
    }

    /** Returns a copy of the ring in which each partition has only its first owner. */
    static Ring withOneOwner(Ring ring) {
        return WITH_ONE_OWNER.computeIfAbsent(ring, SyncMutants::createWithOneOwner);
    }

    private static Ring createWithOneOwner(Ring ring) {
        List<List<NodeId>> owners = new ArrayList<>();
        List<Long> since = new ArrayList<>();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            owners.add(ring.owners(partition).subList(0, 1));
            since.add(ring.ownershipEpoch(partition));
        }
        return new Ring(
                ring.epoch(),
                ring.partitions(),
                ring.replicas(),
                ring.members(),
                owners,
                ring.voters(),
                since,
                ring.transition());
    }
}
