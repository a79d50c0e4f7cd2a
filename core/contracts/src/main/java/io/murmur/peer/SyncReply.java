package io.murmur.peer;

import static io.murmur.model.Checks.checkArgument;
import static io.murmur.protocol.schema.WireLimits.MAX_ELEMENTS;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.spi.Storage.KeySetDigest;
import io.murmur.spi.Storage.KeyedCell;
import java.util.List;
import java.util.Optional;

/** A replica's reply to a {@link SyncRequest}. */
public sealed interface SyncReply extends PeerMessage, Message.Reply {

    /**
     * The reply to Page and Cells requests, in key order. If {@code more} is true, the list is not empty and further
     * entries may follow.
     */
    @Wire(80)
    record Entries(long id, long epoch, @Size(MAX_ELEMENTS) List<KeyedCell> entries, boolean more)
            implements SyncReply {}

    /**
     * The digest of each slot of the requested partition, in slot order.
     *
     * @param purgeBoundaryMillis the lowest purge boundary of these slots
     * @param watermarkMillis their lowest {@linkplain io.murmur.spi.RepairWatermarks repair watermark}. If it is
     *     before the requested selection, there are no digests.
     * @param timestamp an upper bound on the ballots that the replica has promised
     *     ({@link io.murmur.spi.PaxosPromises})
     */
    @Wire(81)
    record SlotDigestsReply(
            long id,
            long epoch,
            @Fixed long purgeBoundaryMillis,
            long watermarkMillis,
            @Fixed long timestamp,
            @Size(Slots.COUNT) List<SlotDigest> digests)
            implements SyncReply {}

    /** The digest of each leaf of the requested slot, in leaf order. */
    @Wire(87)
    record LeafDigestsReply(
            long id, long epoch, @Size(Slots.COUNT) List<SlotDigest> digests) implements SyncReply {}

    /**
     * Lists the partitions whose Merkle roots match and those whose roots differ. Unlisted partitions belong to another
     * shard of the replica and must be requested separately.
     */
    @Wire(86)
    record RootsReply(
            long id,
            long epoch,

            @Size(SyncRequest.MAX_PARTITIONS) @Max(Slots.COUNT - 1)
            List<Integer> equal,

            @Size(SyncRequest.MAX_PARTITIONS) @Max(Slots.COUNT - 1)
            List<Integer> different)
            implements SyncReply {}

    /** Acknowledges a Push: all cells, or newer ones, are durable. */
    @Wire(84)
    record PushAck(long id, long epoch) implements SyncReply {}

    /**
     * Acknowledges a Purge for the listed partitions. Unlisted partitions belong to another shard of the replica and
     * must be sent separately.
     */
    @Wire(85)
    record Purged(
            long id,
            long epoch,

            @Size(SyncRequest.MAX_PARTITIONS) @Max(Slots.COUNT - 1)
            List<Integer> partitions) implements SyncReply {}

    /** The keys and digests of the requested leaves, in key order. See {@link Entries} for {@code more}. */
    @Wire(82)
    record SlotVersionsReply(
            long id, long epoch, @Size(MAX_ELEMENTS) List<KeyDigest> keys, boolean more) implements SyncReply {}

    /**
     * One shard's reply to a {@link SyncRequest.KeysRequest}. It covers the first of the requested partitions that
     * belong to the shard, and as many of the following ones as the shard could scan in a short time.
     */
    sealed interface KeysReply extends SyncReply {

        Shard shard();

        /** Returns the number of partitions that this reply covers. */
        int covered();
    }

    /** Identifies one of the {@code count} shards of a node. */
    record Shard(
            @Max(Slots.COUNT - 1) int index,
            @Max(Slots.COUNT) int count) {

        /** Stands for a shard that has all requested partitions. */
        public static final Shard ONLY = new Shard(0, 1);

        public Shard {
            if (index >= count) {
                throw new IllegalArgumentException("there is no shard " + index + " of " + count);
            }
        }

        public boolean has(int partition) {
            return partition % count == index;
        }

        /** Returns the given partitions that belong to this shard. */
        public List<Integer> select(List<Integer> partitions) {
            return count == 1
                    ? partitions
                    : partitions.stream().filter(this::has).toList();
        }
    }

    /**
     * The metadata of the requested keys, in key order. See {@link Entries} for {@code more}.
     *
     * @param cleared for each covered partition, the version of the replica's range tombstone, which also hides cells
     *     of other replicas; empty if the cache was never cleared
     */
    @Wire(88)
    record HeadsReply(
            long id,
            long epoch,
            Shard shard,
            @Size(Slots.COUNT) List<Optional<Version>> cleared,
            @Size(SyncRequest.MAX_HEADS) List<Head> heads,
            boolean more)
            implements KeysReply {
        public HeadsReply {
            checkArgument(!cleared.isEmpty(), "a reply must cover at least one partition");
        }

        @Override
        public int covered() {
            return cleared.size();
        }
    }

    /**
     * The result of counting keys.
     *
     * @param live the keys of each covered partition; empty if they must be listed, because some have tags. A reply
     *     covers no partition while the scan of the first one continues
     */
    @Wire(89)
    record KeysCounted(
            long id,
            long epoch,
            Shard shard,
            @Size(Slots.COUNT) List<Optional<KeySetDigest>> live) implements KeysReply {

        @Override
        public int covered() {
            return live.size();
        }
    }

    /** Reports that the replica rejected the request. */
    @Wire(83)
    record Refused(long id, long epoch, Failure failure) implements SyncReply {}

    /**
     * Summarizes a slot or leaf as three sums over its entries, so that digests can be combined.
     *
     * @param sum the wrapping sum of a 64-bit hash of each key and its cell's digest
     * @param entries the number of entries, including tombstones and expired values
     * @param bytes the approximate transfer size; used for cost estimates, not for comparison
     */
    record SlotDigest(
            @Fixed long sum, @Fixed long entries, @Fixed long bytes) {
        public static final SlotDigest EMPTY = new SlotDigest(0, 0, 0);
    }

    /**
     * A key and its cell's metadata, without the value.
     *
     * @param liveUntilMillis the value's {@linkplain io.murmur.model.Cell.Live#expiresAtMillis expiry time}, or 0 for a
     *     tombstone
     * @param needsRead whether the cell is a transaction's lock or a placeholder, or has tags, so that only a read
     *     shows whether the key has a value
     */
    record Head(Key key, Version version, @Fixed long liveUntilMillis, boolean needsRead) {

        public static Head of(KeyedCell entry) {
            if (entry.cell() instanceof Cell.Live live) {
                boolean needsRead = TagEnvelope.isEnvelope(live) || live.value().isPlaceholder();
                return new Head(entry.key(), live.version(), live.originalExpiry(), needsRead);
            }
            return new Head(entry.key(), entry.cell().version(), 0, false);
        }

        /**
         * Returns whether the key was written or has expired since {@code sinceMillis}, inclusive. A
         * {@linkplain Cell#evictionTombstoneExpiry eviction tombstone} uses the write time of the evicted value.
         */
        public boolean isChangedSince(long sinceMillis, long nowMillis) {
            return (liveUntilMillis < 0 ? -liveUntilMillis : version.wallMillis()) >= sinceMillis
                    || (liveUntilMillis >= sinceMillis && liveUntilMillis <= nowMillis);
        }
    }

    /** A key and its cell's fingerprint. */
    record KeyDigest(Key key, Digest digest) {}
}
