package io.murmur.peer;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.spi.Storage.KeyedCell;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to a replica of a partition, used for repair, streaming and key listing. The replica serves it only if it
 * agrees with the sender on the {@link #epoch} in which the partition's owners last changed, and only after its earlier
 * writes have completed.
 */
public sealed interface SyncRequest extends PeerMessage, Message.Request {

    /** Maximum number of partitions in one {@link Roots} or {@link Purge} request. */
    int MAX_PARTITIONS = 256;

    /** Maximum number of entries in one {@link Push}. */
    int MAX_PUSHED = 1 << 12;

    /** Maximum number of keys in the reply to one {@link Heads} request. */
    int MAX_HEADS = ClientRequest.MAX_LISTED_KEYS;

    /** Base-2 logarithm of the maximum number of Merkle leaves per slot. */
    int MAX_LEAF_BITS = 12;

    /** Maximum number of leaves of a slot. */
    int MAX_LEAVES = 1 << MAX_LEAF_BITS;

    int partition();

    /**
     * The cells that two replicas compare.
     *
     * @param minReplicas excludes caches with a lower replication factor, because not every owner of the partition stores them
     * @param sinceMillis excludes cells with an older version, except for range tombstones; in milliseconds since the Unix epoch
     */
    record Selection(@Max(Ring.MAX_REPLICAS) int minReplicas, long sinceMillis) {
        /** Returns the selection of cells of any age. */
        public static Selection all(int minReplicas) {
            return new Selection(minReplicas, 0);
        }

        /** Returns the selection of the same caches from another time on. */
        public Selection since(long millis) {
            return new Selection(minReplicas, millis);
        }
    }

    /**
     * Requests the next entries of the slots {@code firstSlot..lastSlot} in key order, including tombstones and expired
     * values.
     */
    @Wire(70)
    record NextEntries(
            long id,
            long epoch,
            long deadlineNanos,
            @Max(Slots.COUNT - 1) int partition,
            Selection selection,
            @Max(Slots.COUNT - 1) int firstSlot,
            @Max(Slots.COUNT - 1) int lastSlot,
            @Nullable Key after,
            @Max(MessageCodec.MAX_BODY_BYTES) int maxBytes)
            implements SyncRequest {}

    /**
     * Compares the Merkle roots of several partitions. {@link #epoch} is the ring's epoch, because the partitions'
     * epochs may differ.
     *
     * @param roundMillis the start of the repair round, which identifies it, or 0 in its second pass
     * @param roots the sender's roots, 1 to {@link #MAX_PARTITIONS}; the first determines the shard that handles the
     *     request
     */
    @Wire(76)
    record Roots(
            long id,
            long epoch,
            long deadlineNanos,
            long roundMillis,
            @Size(MAX_PARTITIONS) List<Root> roots) implements SyncRequest {
        public Roots {
            checkCount(roots.size(), MAX_PARTITIONS);
        }

        @Override
        public int partition() {
            return roots.get(0).partition();
        }
    }

    /**
     * The root of a partition's Merkle tree: the sum of its slot digests. It counts as different on a replica that has
     * unrepaired cells from before the selection.
     */
    record Root(
            @Max(Slots.COUNT - 1) int partition,
            Selection selection,
            @Fixed long sum,
            long entries) {}

    /** Requests the digest of each slot of a partition. The replica omits them if it has older unrepaired cells. */
    @Wire(71)
    record SlotDigests(
            long id,
            long epoch,
            long deadlineNanos,
            @Max(Slots.COUNT - 1) int partition,
            Selection selection) implements SyncRequest {}

    /** Requests the digests of a slot's {@code 2^leafBits} leaves. */
    @Wire(77)
    record LeafDigests(
            long id,
            long epoch,
            long deadlineNanos,
            @Max(Slots.COUNT - 1) int partition,
            Selection selection,
            @Max(Slots.COUNT - 1) int slot,
            @Max(MAX_LEAF_BITS) int leafBits)
            implements SyncRequest {}

    /** Requests the keys and cell digests in the given leaves of a slot, starting after the key {@code after}. */
    @Wire(72)
    record SlotVersions(
            long id,
            long epoch,
            long deadlineNanos,
            @Max(Slots.COUNT - 1) int partition,
            Selection selection,
            @Max(Slots.COUNT - 1) int slot,
            @Max(MAX_LEAF_BITS) int leafBits,
            @Size(MAX_LEAVES) @Max(MAX_LEAVES - 1) List<Integer> leaves,
            @Nullable Key after)
            implements SyncRequest {}

    /** Requests the cells of at most {@link ClientRequest#MAX_BATCH} keys, which must be sorted. */
    @Wire(73)
    record Cells(
            long id,
            long epoch,
            long deadlineNanos,
            @Max(Slots.COUNT - 1) int partition,
            @Size(ClientRequest.MAX_BATCH) List<Key> keys)
            implements SyncRequest {}

    /**
     * Writes cells to the replica, which replies when they are durable.
     *
     * @param isRestore whether the replicas have confirmed the cells, which are then stored even if they are older than
     *     the purge boundary
     */
    @Wire(74)
    record Push(
            long id,
            long epoch,
            long deadlineNanos,
            @Max(Slots.COUNT - 1) int partition,
            @Size(MAX_PUSHED) List<KeyedCell> entries,
            boolean isRestore)
            implements SyncRequest {
        public Push {
            checkCount(entries.size(), MAX_PUSHED);
        }

        /** Creates a push of cells to which the purge boundary applies. */
        public Push(long id, long epoch, long deadlineNanos, int partition, List<KeyedCell> entries) {
            this(id, epoch, deadlineNanos, partition, entries, false);
        }

        /** Returns this request with a deadline that is not after {@code expiryNanos}. */
        public Push expiringAt(long expiryNanos) {
            return expiryNanos - deadlineNanos < 0
                    ? new Push(id, epoch, expiryNanos, partition, entries, isRestore)
                    : this;
        }
    }

    /**
     * Durably raises the {@linkplain io.murmur.spi.PurgeBoundaries purge boundaries} of partitions, and then their
     * repair watermarks, after a repair among all their owners. {@link #epoch} is the ring's epoch.
     *
     * @param roundMillis see {@link Roots#roundMillis}
     * @param purgeBoundaryMillis a time before the repair started, such that all older hints had been delivered or
     *     dropped
     * @param partitions 1 to {@link #MAX_PARTITIONS} partitions; the first determines the shard that handles the
     *     request
     */
    @Wire(75)
    record Purge(
            long id,
            long epoch,
            long deadlineNanos,
            long roundMillis,
            @Fixed long purgeBoundaryMillis,
            @Size(MAX_PARTITIONS) @Max(Slots.COUNT - 1) List<Integer> partitions)
            implements SyncRequest {
        public Purge {
            checkCount(partitions.size(), MAX_PARTITIONS);
        }

        @Override
        public int partition() {
            return partitions.get(0);
        }
    }

    /**
     * A request for a cache's keys in the slots {@code firstSlot..lastSlot} of one or more partitions. Each shard that
     * has some of the partitions sends a {@link SyncReply.KeysReply}. {@link #epoch} is their
     * {@linkplain io.murmur.model.ring.Ring#ownershipEpoch(List) highest ownership epoch}.
     */
    sealed interface KeysRequest extends SyncRequest {

        /** Returns the partitions in ascending order. */
        List<Integer> partitions();

        /** Returns the first slot, which is in the first partition. */
        int firstSlot();

        /** Returns the last slot, which is in the last partition. */
        int lastSlot();

        @Override
        default int partition() {
            return partitions().getFirst();
        }
    }

    /**
     * Lists the next keys of a cache in key order, with metadata but without values. Includes tombstones and expired
     * values.
     *
     * @param limit the maximum number of keys, at least 1
     * @param changedSinceMillis selects keys written or expired since this time, in milliseconds since the Unix epoch;
     *     0 selects all keys
     * @param pattern the {@link Glob} that keys must match, or null for all keys. To bound its work, the
     *     replica may end a page at a key that does not match, which it reports as a tombstone
     * @param kind the kind of the keys. Any but {@link KeyKind#ENTRY} has no pattern.
     *     Entries are then treated like keys that do not match
     * @param cutoff 0, or the timestamp of a planned eviction by age. The replica then
     *     {@linkplain io.murmur.spi.PaxosPromises#fence fences} the cache, and lists only
     *     {@linkplain io.murmur.spi.atomic.PinnedCells pinned} entries, whatever their version
     */
    @Wire(78)
    record Heads(
            long id,
            long epoch,
            long deadlineNanos,
            @As("partitions") List<Integer> partitions,
            @As("cache") String cache,
            @Max(Slots.COUNT - 1) int firstSlot,
            @Max(Slots.COUNT - 1) int lastSlot,
            @Nullable Key after,
            @Max(MAX_HEADS) int limit,
            long changedSinceMillis,
            @Max(Glob.MAX_BYTES) byte @Nullable [] pattern,
            KeyKind kind,

            long cutoff)
            implements KeysRequest {

        // NullAway does not see the annotation of the array in a compact constructor.
        public Heads(
                long id,
                long epoch,
                long deadlineNanos,
                List<Integer> partitions,
                String cache,
                int firstSlot,
                int lastSlot,
                @Nullable Key after,
                int limit,
                long changedSinceMillis,
                byte @Nullable [] pattern,
                KeyKind kind,
                long cutoff) {
            checkCount(partitions.size(), Slots.COUNT);
            checkCount(limit, MAX_HEADS);
            checkArgument(pattern == null || kind == KeyKind.ENTRY, "only entries can be listed by pattern");
            this.id = id;
            this.epoch = epoch;
            this.deadlineNanos = deadlineNanos;
            this.partitions = partitions;
            this.cache = cache;
            this.firstSlot = firstSlot;
            this.lastSlot = lastSlot;
            this.after = after;
            this.limit = limit;
            this.changedSinceMillis = changedSinceMillis;
            this.pattern = pattern;
            this.kind = kind;

            this.cutoff = cutoff;
        }
    }

    /**
     * Counts the live keys of a cache in each partition.
     *
     * @param wallMillis the coordinator's time, which determines the expired values, in epoch milliseconds
     */
    @Wire(79)
    record CountKeys(
            long id,
            long epoch,
            long deadlineNanos,
            @As("partitions") List<Integer> partitions,
            @As("cache") String cache,
            @Max(Slots.COUNT - 1) int firstSlot,
            @Max(Slots.COUNT - 1) int lastSlot,

            @Fixed long wallMillis)
            implements KeysRequest {
        public CountKeys {
            checkCount(partitions.size(), Slots.COUNT);
        }
    }

    private static void checkCount(int count, int limit) {
        if (count < 1 || count > limit) {
            throw new IllegalArgumentException("count must be 1 to " + limit + ": " + count);
        }
    }
}
