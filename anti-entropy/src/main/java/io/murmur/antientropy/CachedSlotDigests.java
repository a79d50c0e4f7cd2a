package io.murmur.antientropy;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply.SlotDigest;
import io.murmur.cluster.message.WireBytes;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.protocol.ClientReply.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves slot digests from a {@link MerkleTree} that every write updates incrementally. Unknown digests are recomputed
 * on demand: after startup, and after an overwrite of a cell that was not in memory. Scanning a few dozen entries once
 * per repair round is cheaper than an SSTable lookup on every such write.
 *
 * <p>Writes continue during a scan. The scan runs in key order, and each page is current when it arrives. A write to a
 * key that was already scanned is applied to the partial result; any other write appears in a later page.
 */
final class CachedSlotDigests implements SlotDigestProvider, CellObserver {

    private final SteppedScan scan;
    private final ReplicationFactors replicas;
    private MerkleTree tree;
    private final List<Rescan> rescans = new ArrayList<>();

    CachedSlotDigests(SteppedScan scan, ReplicationFactors replicas) {
        this.scan = scan;
        this.replicas = replicas;
        this.tree = new MerkleTree(replicas.counts());
    }

    /** Invalidates all digests after a change of replication factors. */
    void invalidateAll() {
        tree = new MerkleTree(replicas.counts());
        rescans.forEach(Rescan::abandon);
    }

    /** Returns the number of slots with a cached digest. */
    int knownSlots() {
        return tree.knownSlots();
    }

    // ---- updates

    @Override
    public void changed(Key key, @Nullable CellView previous, Cell current) {
        int slot = key.slot();
        boolean isKnown = tree.isKnown(slot);
        if (!isKnown && rescans.isEmpty()) {
            return;
        }
        int factorIndex = replicas.indexOf(key.cache());
        long keyHash = KeyHash.of(key);
        long sum = EntryHash.of(keyHash, current.version(), current.checksum());
        long entries = 1;
        long bytes = WireBytes.of(key, current);
        if (previous != null) {
            sum -= EntryHash.of(keyHash, previous.version(), previous.checksum());
            entries = 0;
            bytes -= WireBytes.of(key, previous);
        }
        if (isKnown) {
            tree.add(slot, factorIndex, sum, entries, bytes);
        }
        for (int index = 0; index < rescans.size(); index++) {
            Rescan rescan = rescans.get(index);
            if (rescan.hasScanned(key)) {
                rescan.add(slot, factorIndex, new SlotDigest(sum, entries, bytes));
            }
        }
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isRead) {
        tree.invalidate(key.slot(), key.slot());
        for (int index = 0; index < rescans.size(); index++) {
            Rescan rescan = rescans.get(index);
            if (rescan.hasScanned(key)) {
                rescan.markStale(key.slot(), key.slot());
            }
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        tree.invalidate(firstSlot, lastSlot);
        rescans.forEach(rescan -> rescan.markStale(firstSlot, lastSlot));
    }

    // ---- queries

    @Override
    public void of(int firstSlot, int lastSlot, int minReplicas, BooleanSupplier isActive, Consumer<Result> callback) {
        new Query(firstSlot, lastSlot, minReplicas, isActive, callback).resume(firstSlot);
    }

    /** Collects the digests of a slot range one slot at a time. The result is not an atomic snapshot. */
    private final class Query {
        private final int firstSlot;
        private final int lastSlot;
        private final int minReplicas;
        private final BooleanSupplier isActive;
        private final Consumer<Result> callback;
        private final SlotDigest[] digests;

        Query(int firstSlot, int lastSlot, int minReplicas, BooleanSupplier isActive, Consumer<Result> callback) {
            this.firstSlot = firstSlot;
            this.lastSlot = lastSlot;
            this.minReplicas = minReplicas;
            this.isActive = isActive;
            this.callback = callback;
            this.digests = new SlotDigest[lastSlot - firstSlot + 1];
        }

        void resume(int from) {
            int slot = from;
            for (; slot <= lastSlot && tree.isKnown(slot); slot++) {
                digests[slot - firstSlot] = tree.digest(slot, minReplicas);
            }
            if (slot > lastSlot) {
                callback.accept(new Result.Computed(List.of(digests)));
                return;
            }
            int known = tree.nextKnown(slot);
            rescan(slot, known < 0 || known > lastSlot ? lastSlot : known - 1);
        }

        private void rescan(int from, int to) {
            Rescan rescan = new Rescan(from, to);
            rescans.add(rescan);
            scan.run(from, to, null, isActive, rescan::visit, end -> {
                rescans.remove(rescan);
                switch (end) {
                    case SteppedScan.Result.Completed ignored when rescan.isAbandoned -> resume(from);
                    case SteppedScan.Result.Completed ignored -> {
                        for (int slot = from; slot <= to; slot++) {
                            if (!rescan.isStale(slot)) {
                                tree.put(slot, rescan.of(slot));
                            }
                            digests[slot - firstSlot] = rescan.of(slot, minReplicas);
                        }
                        resume(to + 1);
                    }
                    case SteppedScan.Result.Stopped ignored -> throw Invariants.fail("the digest scan stopped early");
                    case SteppedScan.Result.Cancelled ignored -> callback.accept(new Result.Cancelled());
                    case SteppedScan.Result.Refused refused ->
                        callback.accept(new Result.Refused(refused.fault(), refused.detail()));
                }
            });
        }
    }

    /** A running scan that recomputes the digests of a slot range. */
    private final class Rescan {
        private final int firstSlot;
        private final int lastSlot;
        private final SlotDigest[][] digests;
        private final BitSet staleSlots = new BitSet();
        private @Nullable Key lastScannedKey;
        private boolean isAbandoned;

        Rescan(int firstSlot, int lastSlot) {
            this.firstSlot = firstSlot;
            this.lastSlot = lastSlot;
            this.digests = new SlotDigest[lastSlot - firstSlot + 1][];
            // Slots share one array until add() replaces it.
            SlotDigest[] empty = new SlotDigest[replicas.counts().size()];
            Arrays.fill(empty, SlotDigest.EMPTY);
            Arrays.fill(digests, empty);
        }

        void abandon() {
            isAbandoned = true;
        }

        boolean visit(KeyedCell entry) {
            if (isAbandoned) {
                return true;
            }
            lastScannedKey = entry.key();
            add(entry.key().slot(), replicas.indexOf(entry.key().cache()), Digests.of(entry));
            return true;
        }

        boolean hasScanned(Key key) {
            return !isAbandoned
                    && key.slot() >= firstSlot
                    && lastScannedKey != null
                    && key.compareTo(lastScannedKey) <= 0;
        }

        void add(int slot, int factorIndex, SlotDigest delta) {
            SlotDigest[] digest = digests[slot - firstSlot].clone();
            digest[factorIndex] = Digests.plus(digest[factorIndex], delta);
            digests[slot - firstSlot] = digest;
        }

        /**
         * Marks slots that changed during the scan. Their digests are valid for the current query, which may omit
         * concurrent writes, but must not be cached.
         */
        void markStale(int first, int last) {
            int from = Math.max(first, firstSlot);
            int to = Math.min(last, lastSlot);
            if (from <= to) {
                staleSlots.set(from - firstSlot, to - firstSlot + 1);
            }
        }

        boolean isStale(int slot) {
            return staleSlots.get(slot - firstSlot);
        }

        SlotDigest[] of(int slot) {
            return digests[slot - firstSlot];
        }

        SlotDigest of(int slot, int minReplicas) {
            SlotDigest sum = SlotDigest.EMPTY;
            for (int factorIndex = 0; factorIndex < replicas.counts().size(); factorIndex++) {
                if (replicas.counts().get(factorIndex) >= minReplicas) {
                    sum = Digests.plus(sum, digests[slot - firstSlot][factorIndex]);
                }
            }
            return sum;
        }
    }
}
