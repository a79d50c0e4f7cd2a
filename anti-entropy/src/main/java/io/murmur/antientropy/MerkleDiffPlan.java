package io.murmur.antientropy;

import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.peer.WireBytes;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Decides from the slot digests of two replicas whether to skip, copy or compare each slot.
 *
 * <p>Equal slots are skipped. <i>Copying</i> transfers all of the source's cells. <i>Comparing</i> transfers per-key
 * digests and then only the differing cells. A slot is copied if its local data is no larger than those digests would
 * be, typically because it holds only writes received since this node became a next owner.
 */
final class MerkleDiffPlan {

    private MerkleDiffPlan() {}

    sealed interface DiffStep {

        /** Copies all of the source's cells in the slots {@code firstSlot..lastSlot}. */
        record Copy(int firstSlot, int lastSlot) implements DiffStep {}

        /**
         * Compares one slot and transfers only the cells that differ.
         *
         * @param leafBits base-2 logarithm of the number of leaves
         */
        record Compare(int slot, int leafBits) implements DiffStep {}
    }

    /**
     * Plans a catch-up, which only pulls from the source.
     *
     * @param firstSlot the slot of the first digest in both lists, which have the same length
     * @param suspect slots that may have local cells whose tombstones were purged; these are compared even if empty at
     *     the source
     * @return steps in slot order; adjacent copies are merged, so that small slots share a page
     */
    static List<DiffStep> forCatchUp(int firstSlot, List<SlotDigest> ours, List<SlotDigest> theirs, BitSet suspect) {
        List<DiffStep> steps = new ArrayList<>();
        DiffStep.Copy run = null;
        for (int i = 0; i < theirs.size(); i++) {
            int slot = firstSlot + i;
            SlotDigest local = ours.get(i);
            SlotDigest remote = theirs.get(i);
            boolean isSuspect = suspect.get(slot);
            if (remote.entries() == 0 && !isSuspect) {
                // A copy range may span an empty slot at no cost.
                continue;
            }
            boolean isEqual = Digests.match(local, remote);
            if (!isEqual && !isSuspect && shouldCopy(local, remote)) {
                run = new DiffStep.Copy(run == null ? slot : run.firstSlot(), slot);
                continue;
            }
            if (run != null) {
                steps.add(run);
                run = null;
            }
            if (!isEqual) {
                steps.add(compare(slot, local, remote));
            }
        }
        if (run != null) {
            steps.add(run);
        }
        return List.copyOf(steps);
    }

    /** Plans a two-way repair. Only slots that are empty locally are copied. */
    static List<DiffStep> forRepair(int firstSlot, List<SlotDigest> ours, List<SlotDigest> theirs) {
        List<DiffStep> steps = new ArrayList<>();
        for (int i = 0; i < theirs.size(); i++) {
            int slot = firstSlot + i;
            SlotDigest local = ours.get(i);
            SlotDigest remote = theirs.get(i);
            if (Digests.match(local, remote)) {
                continue;
            }
            if (local.entries() > 0) {
                steps.add(compare(slot, local, remote));
            } else if (!steps.isEmpty()
                    && steps.get(steps.size() - 1) instanceof DiffStep.Copy copy
                    && copy.lastSlot() == slot - 1) {
                steps.set(steps.size() - 1, new DiffStep.Copy(copy.firstSlot(), slot));
            } else {
                steps.add(new DiffStep.Copy(slot, slot));
            }
        }
        return List.copyOf(steps);
    }

    private static DiffStep compare(int slot, SlotDigest local, SlotDigest remote) {
        // Leaf digests save little if one side is almost empty.
        long entries = Math.min(local.entries(), remote.entries());
        return new DiffStep.Compare(slot, MerkleLeaves.bitsFor(entries));
    }

    /** Returns whether copying a slot transfers no more than comparing its keys would. */
    static boolean shouldCopy(SlotDigest local, SlotDigest remote) {
        return local.bytes() <= remote.entries() * WireBytes.PER_KEY_DIGEST;
    }
}
