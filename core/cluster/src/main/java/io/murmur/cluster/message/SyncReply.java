package io.murmur.cluster.message;

import io.murmur.cluster.Storage.Entry;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.TaggedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reply of an owner to a {@link SyncRequest}. */
public sealed interface SyncReply extends PeerMessage, Message.Reply {

    /** To Page and Cells, in key order. {@code more}: there may be further entries behind the last, of which there is one then. */
    record Entries(long id, long epoch, List<Entry> entries, boolean more) implements SyncReply {}

    /**
     * To SlotDigests: one for each slot of the partition, in order.
     *
     * @param purgeBoundaryMillis the least purge boundary of these slots
     * @param timestamp no ballot promised here so far has a greater one ({@link io.murmur.cluster.Promises})
     */
    record SlotDigestsAre(long id, long epoch, long purgeBoundaryMillis, long timestamp, List<SlotDigest> digests)
            implements SyncReply {}

    /** To LeafDigests: one for each leaf of the slot, in order. */
    record LeafDigestsAre(long id, long epoch, List<SlotDigest> digests) implements SyncReply {}

    /**
     * To Roots: the partitions that have the same root here, and those that have another. What is in neither is another shard's here, and to
     * be asked again without the others.
     */
    record RootsAre(long id, long epoch, List<Integer> equal, List<Integer> different) implements SyncReply {}

    /** To Push: all are held durably, or greater ones. */
    record Taken(long id, long epoch) implements SyncReply {}

    /** To Purge: of which partitions it was heard. What is missing is another shard's here, and to be told again without the others. */
    record Purged(long id, long epoch, List<Integer> partitions) implements SyncReply {}

    /** To SlotVersions, in key order; {@code more} as in {@link Entries}. */
    record SlotVersionsAre(long id, long epoch, List<KeyDigest> keys, boolean more) implements SyncReply {}

    /**
     * To Heads, in key order; {@code more} as in {@link Entries}.
     *
     * @param cleared up to which version the cache has been cleared there, which also hides what other owners hold; null when it never was
     */
    record HeadsAre(long id, long epoch, @Nullable Version cleared, List<Head> heads, boolean more)
            implements SyncReply {}

    /** Not now, or not by this owner. */
    record Refused(long id, long epoch, Failure failure) implements SyncReply {}

    /**
     * What a slot or a leaf holds, in three sums over its entries, so that the digest of a union, or of what is there after a write, comes by
     * adding and subtracting.
     *
     * @param sum of a 64-bit hash of each key and its cell's fingerprint; it wraps around
     * @param entries how many there are, tombstones and expired ones included
     * @param bytes about what it takes to send them all: for weighing, not for comparing
     */
    record SlotDigest(long sum, long entries, long bytes) {
        public static final SlotDigest EMPTY = new SlotDigest(0, 0, 0);
    }

    /**
     * A key, and its cell without its value.
     *
     * @param liveUntilMillis when a value {@linkplain io.murmur.model.Cell.Live#expiresAtMillis expires}; 0 of a tombstone
     * @param isLocked whether the cell is a transaction's lock, which does not show whether the key has a value
     */
    record Head(Key key, Version version, long liveUntilMillis, boolean isLocked) {

        public static Head of(Entry entry) {
            if (entry.cell() instanceof Cell.Live live) {
                boolean isLocked = TaggedValue.kindOf(live.value()) == TaggedValue.Kind.LOCK;
                return new Head(entry.key(), live.version(), live.expiresAtMillis(), isLocked);
            }
            return new Head(entry.key(), entry.cell().version(), 0, false);
        }

        /** Returns whether it was written, or has expired, at this moment or later, as of now. A {@linkplain Cell#ghostExpiry ghost} counts as the value that it stands for. */
        public boolean isChangedSince(long sinceMillis, long nowMillis) {
            return (liveUntilMillis < 0 ? -liveUntilMillis : version.wallMillis()) >= sinceMillis
                    || (liveUntilMillis >= sinceMillis && liveUntilMillis <= nowMillis);
        }
    }

    /** A key and its cell's fingerprint. */
    record KeyDigest(Key key, Digest digest) {}
}
