package io.murmur.peer;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message with which replicas report changed keys to a node that serves client-side caches, change-feed consumers or
 * blocked clients.
 */
public sealed interface TrackingMessage extends PeerMessage {

    /** Returns the id of the subscription, or 0 for the messages about a watched key. */
    @Override
    default long id() {
        return 0;
    }

    /**
     * Subscribes to a replica's changes to the given caches for the next few seconds.
     *
     * @param id identifies the subscription; changes whenever the subscription does
     * @param caches at most {@link #MAX_CACHES} cache names
     * @param sequence the sender's sequence number for this message, starting at 1
     * @param silent nodes that the sender assumes to be down; the replica leaves a gap in its report numbers if this
     *     list has changed, or if it has received a message from one of them
     */
    @Wire(91)
    record Track(
            long id,
            @Size(MAX_CACHES) @As("cache") List<String> caches,
            Purpose purpose,
            long sequence,
            @Size(MAX_NODES) List<NodeId> silent)
            implements TrackingMessage {}

    /** Determines what a subscription reports in addition to written keys and clears. Sent as its ordinal. */
    enum Purpose {
        /** Nothing else. */
        CLIENT_TRACKING,
        /** Stored cells and expired keys. */
        CHANGE_FEED,
        /** Tag records and evictions. Deleting an evicted key may write nothing, so no copy may outlive it. */
        NEAR_CACHE,
        /** Tag records, and stored cells even if they are large, have tags or are not settled. */
        HISTORY
    }

    /** Maximum number of caches in one {@link Track}. */
    int MAX_CACHES = 1 << 12;

    /** Maximum number of silent nodes in one {@link Track}. */
    int MAX_NODES = 1 << 16;

    /** Maximum number of shards. A shard index must fit in the low byte of a message id. */
    int MAX_SHARDS = 256;

    /**
     * Reports the changes in one shard of a replica. Also acknowledges a {@link Track}, even if nothing has changed.
     *
     * @param id the id of the subscription
     * @param stream identifies the stream of reports; changes between two streams are not reported
     * @param shard the index of the reporting shard
     * @param shards the replica's number of shards
     * @param number the sequence number within the stream, starting at 0; a gap indicates a lost report
     * @param changes at most {@link #MAX_CHANGES} changes
     * @param expired at most {@link #MAX_CHANGES} expired keys; only one replica reports each key
     */
    @Wire(92)
    record Changes(
            long id,
            @Fixed long stream,
            @Max(MAX_SHARDS) int shard,
            @Max(MAX_SHARDS) int shards,
            long number,
            List<Change> changes,
            @Size(MAX_CHANGES) List<Key> expired,
            AsOf asOf)
            implements TrackingMessage {

        /** Shared by all reports, which keeps them in order: a report that is overtaken would count as lost. */
        private static final List<Key> ORDERING_KEYS = List.of(Key.of("reports", ""));

        @Override
        public List<Key> orderingKeys() {
            return ORDERING_KEYS;
        }
    }

    /** Maximum number of changes in one report. */
    int MAX_CHANGES = 1 << 10;

    /**
     * The point at which a report was created. At that point, the replica still stored the last cell that it had
     * reported for each key.
     *
     * @param sequence the highest {@link Track} sequence number received
     * @param epoch the epoch of the replica's ring
     * @param staleSlots slots whose earlier reports may be stale, for example after a clear; at most
     *     {@link #MAX_CHANGES} ranges
     */
    record AsOf(
            long sequence, long epoch, @Size(MAX_CHANGES) List<SlotRange> staleSlots) {}

    /** An inclusive range of slots. */
    record SlotRange(
            @Max(Slots.COUNT - 1) int first,
            @Max(Slots.COUNT - 1) int last) {}

    /**
     * A key and the version of the cell that a replica has stored for it.
     *
     * @param stored the stored cell; null unless the report is for a change feed and a read would return exactly this
     *     cell
     */
    record Change(Key key, Version version, @Nullable StoredCell stored) {

        /** Creates a change without the stored cell. */
        public Change(Key key, Version version) {
            this(key, version, null);
        }
    }

    /**
     * Describes the cell that a replica stores.
     *
     * @param checksum the checksum of its {@link io.murmur.model.Digest}
     * @param cell the cell, which only one replica sends; null from the others
     */
    record StoredCell(@Fixed int checksum, @Nullable Cell cell) {}

    /** Asks a replica for a {@link KeyVersion} now, and after each change of the key in the next two seconds. */
    @Wire(93)
    record Watch(Key key) implements TrackingMessage {}

    /** Reports the version that a replica stores for a watched key: {@link Version#ZERO} if it is absent or expired. */
    @Wire(94)
    record KeyVersion(Key key, Version version) implements TrackingMessage {}

    /** Maximum number of tickets in one {@link Waiting}. */
    int MAX_TICKETS = 1 << 10;

    /**
     * Describes the sender's waiters for a key. It is valid for two seconds.
     *
     * @param tickets the first waiters, to which the recipient's later ones yield
     * @param hasBlockedCommand whether the recipient must send a {@link HandOff} after it has added elements
     */
    @Wire(123)
    record Waiting(Key key, @Size(MAX_TICKETS) List<Ticket> tickets, boolean hasBlockedCommand)
            implements TrackingMessage {}

    /**
     * Asks a node to serve the commands that are blocked on a key, or replies that it has done so.
     *
     * @param number identifies the request among those of its sender
     */
    @Wire(90)
    record HandOff(Key key, long number, boolean isReply) implements TrackingMessage {}

    /**
     * The position of a blocked client among those of all nodes.
     *
     * @param queue equal for clients that compete for the same elements; negative if the client takes none
     * @param minElements later clients may be served while there are fewer elements
     * @param sinceMillis when the client began to wait, in cluster time
     * @param sequence orders a node's clients within a millisecond
     */
    record Ticket(long queue, long minElements, long sinceMillis, long sequence) {}
}
