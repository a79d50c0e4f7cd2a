package io.murmur.antientropy;

import io.murmur.model.Digest;
import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage.KeyedCell;
import java.util.List;

/**
 * Computes and combines {@link SlotDigest}s. A digest is a sum of entry hashes, so it is independent of entry order,
 * and digests of disjoint sets can be added.
 */
final class Digests {

    private Digests() {}

    /**
     * Returns the digest of one entry. Tombstones and expired cells count too, because a replica that lacks them is
     * stale.
     */
    static SlotDigest of(KeyedCell entry) {
        return new SlotDigest(EntryHash.of(entry.key(), Digest.of(entry.cell())), 1, WireBytes.of(entry));
    }

    static SlotDigest plus(SlotDigest first, SlotDigest second) {
        return new SlotDigest(
                first.sum() + second.sum(), first.entries() + second.entries(), first.bytes() + second.bytes());
    }

    /** Adds an entry to one of several digests. */
    static void add(List<SlotDigest> digests, int index, KeyedCell entry) {
        digests.set(index, plus(digests.get(index), of(entry)));
    }

    static SlotDigest sum(List<SlotDigest> digests) {
        long sum = 0;
        long entries = 0;
        long bytes = 0;
        for (SlotDigest digest : digests) {
            sum += digest.sum();
            entries += digest.entries();
            bytes += digest.bytes();
        }
        return new SlotDigest(sum, entries, bytes);
    }

    /** Returns whether two digests describe the same entries. Byte sizes are ignored. */
    static boolean match(SlotDigest first, SlotDigest second) {
        return first.sum() == second.sum() && first.entries() == second.entries();
    }
}
