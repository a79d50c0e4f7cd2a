package io.murmur.antientropy;

import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.peer.SyncRequest;

/**
 * Splits a slot into Merkle tree leaves by the leading bits of the key hash. The number of leaves grows with the slot,
 * so that each has a few dozen keys. A small slot is a single leaf.
 */
final class MerkleLeaves {

    /** Target leaf size. Balances the cost of sending a leaf's key digests against the cost of sending leaf digests. */
    private static final int ENTRIES_PER_LEAF = 32;

    private MerkleLeaves() {}

    /** Returns how many hash bits select a leaf in a slot with the given number of entries. */
    static int bitsFor(long entries) {
        int bits = 0;
        while (bits < SyncRequest.MAX_LEAF_BITS && entries >> bits > 2 * ENTRIES_PER_LEAF) {
            bits++;
        }
        return bits;
    }

    /** Returns the zero-based index of the leaf that contains {@code key}. */
    static int of(Key key, int bits) {
        return bits == 0 ? 0 : (int) (KeyHash.of(key) >>> (Long.SIZE - bits));
    }
}
