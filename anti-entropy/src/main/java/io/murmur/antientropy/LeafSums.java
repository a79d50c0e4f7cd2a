package io.murmur.antientropy;

import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.spi.Storage.KeyedCell;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** Accumulates the digests of a slot's Merkle tree leaves. */
final class LeafSums {

    private final int bits;
    private final SlotDigest[] sums;

    LeafSums(int bits) {
        this.bits = bits;
        this.sums = new SlotDigest[1 << bits];
        Arrays.fill(sums, SlotDigest.EMPTY);
    }

    void add(KeyedCell entry) {
        int leaf = MerkleLeaves.of(entry.key(), bits);
        sums[leaf] = Digests.plus(sums[leaf], Digests.of(entry));
    }

    List<SlotDigest> sums() {
        return List.of(sums);
    }

    /** Returns the indexes of the leaves whose digests differ from the remote ones. */
    BitSet differentFrom(List<SlotDigest> theirs) {
        BitSet different = new BitSet();
        for (int leaf = 0; leaf < sums.length; leaf++) {
            if (!Digests.match(sums[leaf], theirs.get(leaf))) {
                different.set(leaf);
            }
        }
        return different;
    }
}
