package io.murmur.antientropy;

import io.murmur.cluster.message.SyncReply.SlotDigest;
import io.murmur.model.Slots;
import java.util.BitSet;
import java.util.List;

/**
 * Stores the slot level of the Merkle trees of a shard's partitions.
 * <pre>
 *   partition root       sum of its slots               compared in batches of partitions
 *     slot               stored here                    compared if the roots differ
 *       leaf             computed on demand             compared if the slots differ
 *         key, version   read from storage              compared if the leaves differ
 * </pre>
 *
 * <p>With 1024 partitions, each has 16 slots. A leaf has a few dozen keys; see {@link MerkleLeaves}.
 *
 * <p>Inner nodes are sums rather than hashes of hashes (as in Dynamo, section 4.7). Updating a key therefore takes
 * constant time, and the order of updates does not matter.
 *
 * <p>A slot's digest is unknown at startup, and after an overwrite of a cell that was only in SSTables. Unknown digests
 * are recomputed on demand.
 *
 * <p>Each slot has one digest per replication factor, because not every owner of a partition replicates every cache.
 * Not thread-safe.
 */
final class MerkleTree {

    private static final int WIDTH = 4;
    private static final int ENTRIES = 1;
    private static final int BYTES = 2;
    private static final int UPDATE_BATCH_SIZE = 64;

    private final int[] replicas;
    private final BitSet known = new BitSet(Slots.COUNT);

    /**
     * One array per replication factor. A slot's hash sum, entry count and size are adjacent, because a write updates
     * all three.
     */
    private final long[][] digests;

    /**
     * Buffered updates, in the layout of {@link #digests}. Applying them in one loop lets their CPU cache misses
     * overlap.
     */
    private final long[] pendingDeltas = new long[UPDATE_BATCH_SIZE * WIDTH];

    private final int[] pendingSlots = new int[UPDATE_BATCH_SIZE];
    private final int[] pendingFactorIndexes = new int[UPDATE_BATCH_SIZE];
    private int pendingCount;

    MerkleTree(List<Integer> replicas) {
        this.replicas = replicas.stream().mapToInt(Integer::intValue).toArray();
        this.digests = new long[replicas.size()][Slots.COUNT * WIDTH];
    }

    boolean isKnown(int slot) {
        return known.get(slot);
    }

    /** Returns the first slot at or after {@code slot} whose digest is known, or -1 if there is none. */
    int nextKnown(int slot) {
        return known.nextSetBit(slot);
    }

    int knownSlots() {
        return known.cardinality();
    }

    void invalidate(int firstSlot, int lastSlot) {
        known.clear(firstSlot, lastSlot + 1);
    }

    /** Stores a slot's recomputed digests, one per replication factor. */
    void put(int slot, SlotDigest[] byReplicas) {
        applyPending();
        for (int factorIndex = 0; factorIndex < byReplicas.length; factorIndex++) {
            digests[factorIndex][slot * WIDTH] = byReplicas[factorIndex].sum();
            digests[factorIndex][slot * WIDTH + ENTRIES] = byReplicas[factorIndex].entries();
            digests[factorIndex][slot * WIDTH + BYTES] = byReplicas[factorIndex].bytes();
        }
        known.set(slot);
    }

    /** Adds a delta to the digest of a slot, which must be known. */
    void add(int slot, int factorIndex, long sum, long entryDelta, long byteDelta) {
        pendingSlots[pendingCount] = slot;
        pendingFactorIndexes[pendingCount] = factorIndex;
        pendingDeltas[pendingCount * WIDTH] = sum;
        pendingDeltas[pendingCount * WIDTH + ENTRIES] = entryDelta;
        pendingDeltas[pendingCount * WIDTH + BYTES] = byteDelta;
        if (++pendingCount == UPDATE_BATCH_SIZE) {
            applyPending();
        }
    }

    private void applyPending() {
        for (int number = 0; number < pendingCount; number++) {
            long[] all = digests[pendingFactorIndexes[number]];
            int at = pendingSlots[number] * WIDTH;
            all[at] += pendingDeltas[number * WIDTH];
            all[at + ENTRIES] += pendingDeltas[number * WIDTH + ENTRIES];
            all[at + BYTES] += pendingDeltas[number * WIDTH + BYTES];
        }
        pendingCount = 0;
    }

    /** Returns the slot's digest over the caches with at least the given replication factor. */
    SlotDigest digest(int slot, int minReplicas) {
        applyPending();
        long sum = 0;
        long count = 0;
        long weight = 0;
        for (int factorIndex = 0; factorIndex < replicas.length; factorIndex++) {
            if (replicas[factorIndex] >= minReplicas) {
                sum += digests[factorIndex][slot * WIDTH];
                count += digests[factorIndex][slot * WIDTH + ENTRIES];
                weight += digests[factorIndex][slot * WIDTH + BYTES];
            }
        }
        return new SlotDigest(sum, count, weight);
    }
}
