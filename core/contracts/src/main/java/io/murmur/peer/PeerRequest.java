package io.murmur.peer;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request from a coordinator to a replica or, in a sloppy quorum, to a fallback node. */
public sealed interface PeerRequest extends PeerMessage, Message.Request {

    /** Returns the key, which determines the shard that handles the request. */
    Key key();

    /** Returns which open votes on the key delay this request. */
    default VoteWait voteWait() {
        return VoteWait.ALL;
    }

    /** Returns the version to which this request changes its key on a replica, or null if it changes no cell. */
    default @Nullable Version changeVersion() {
        return switch (this) {
            case Store store -> store.cell().version();
            case PrepareClear clear -> clear.version();
            case Lookup _, Prepare _, Lock _, Hint _ -> null;
        };
    }

    /**
     * The transactions in doubt for which a request waits: those whose majority its level must intersect. The ordinal is
     * the wire code, so only append constants.
     */
    enum VoteWait {
        ALL,
        /** The request stays in its region, so it waits only briefly for a transaction at SERIAL. */
        REGIONAL,
        NONE
    }

    @Override
    default List<Key> orderingKeys() {
        return List.of(key());
    }

    /** A request to store a cell. */
    sealed interface Store extends PeerRequest {
        Cell cell();
    }

    /** A request to read a cell. */
    sealed interface Lookup extends PeerRequest {
        /** See {@link ClientRequest.GetAll#countsAsAccess}. */
        boolean countsAsAccess();

        /** Returns whether the reply should have a {@link ChangeTime}. */
        boolean needsChangeTime();
    }

    /**
     * Writes a cell and replies when it is durable. Used for puts, deletes and read repair.
     *
     * @param origin identifies the client's put or delete even after restamping; null if the cell is copied from
     *     another replica
     */
    @Wire(30)
    record Write(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            Cell cell,
            @As("origin of cell") @Nullable IdempotencyKey origin,
            VoteWait voteWait)
            implements Store {

        public Write(long id, long epoch, long deadlineNanos, Key key, Cell cell, @Nullable IdempotencyKey origin) {
            this(id, epoch, deadlineNanos, key, cell, origin, VoteWait.ALL);
        }

        /** Creates a write that copies a cell from another replica. */
        public Write(long id, long epoch, long deadlineNanos, Key key, Cell cell) {
            this(id, epoch, deadlineNanos, key, cell, null);
        }
    }

    /**
     * Asks a fallback node to store a cell durably for an unreachable replica, and to deliver it when the replica
     * recovers (Dynamo, section 4.6).
     *
     * @param target the unreachable replica
     */
    @Wire(33)
    record Hint(long id, long epoch, long deadlineNanos, NodeId target, Key key, Cell cell) implements PeerRequest {}

    /**
     * Asks a replica to delay a cache's requests in one partition until it has stored a clear. The reply is the one that
     * a {@link Write} of the range tombstone would get, but nothing is stored.
     *
     * @param key the key of the range tombstone
     * @param version the version of the range tombstone
     */
    @Wire(36)
    record PrepareClear(long id, long epoch, long deadlineNanos, Key key, Version version) implements PeerRequest {}

    /** Reads a key's cell. */
    @Wire(31)
    record Read(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            boolean countsAsAccess,
            boolean needsChangeTime,
            VoteWait voteWait)
            implements Lookup {

        public Read(long id, long epoch, long deadlineNanos, Key key, boolean countsAsAccess, boolean needsChangeTime) {
            this(id, epoch, deadlineNanos, key, countsAsAccess, needsChangeTime, VoteWait.ALL);
        }

        /** Creates a read that {@linkplain ClientRequest.GetAll#countsAsAccess counts as an access}. */
        public Read(long id, long epoch, long deadlineNanos, Key key) {
            this(id, epoch, deadlineNanos, key, true, false);
        }
    }

    /**
     * Reads only a cell's digest, while another replica supplies the cell (Cassandra's digest read).
     *
     * @param lease asks for a read lease on the key; may be null
     */
    @Wire(32)
    record ReadDigest(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            boolean countsAsAccess,
            boolean needsChangeTime,
            VoteWait voteWait,
            LeaseMessage.@Nullable Ask lease)
            implements Lookup {

        public ReadDigest(
                long id, long epoch, long deadlineNanos, Key key, boolean countsAsAccess, boolean needsChangeTime) {
            this(id, epoch, deadlineNanos, key, countsAsAccess, needsChangeTime, VoteWait.ALL, null);
        }

        /** Creates a read that {@linkplain ClientRequest.GetAll#countsAsAccess counts as an access}. */
        public ReadDigest(long id, long epoch, long deadlineNanos, Key key) {
            this(id, epoch, deadlineNanos, key, true, false);
        }
    }

    /**
     * CASPaxos phase 1: asks the replica to promise durably to reject lower ballots, and to return its current cell.
     * The ballot is the version of the cell to be written.
     *
     * @param since also requests the ancestry of cells newer than this version, and the {@link
     *     PeerReply.AcknowledgedCells} if it is below the ballot; null for neither
     * @param operations the ids of operations, or the versions of proposals, for which the replica reports whether its
     *     cell includes them
     * @param priority asks the replica to reserve the key for the sender, which keeps losing conflicts; null for no
     *     reservation. It is the first ballot that lost.
     * @param age the first ballot of the sender's operation, or null if that is this ballot. It ranks the request, and its
     *     reservation, among the competitors for a locked key.
     */
    @Wire(34)
    record Prepare(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            Version ballot,
            @Nullable Version since,
            @Size(MAX_OPERATIONS) List<Version> operations,
            @Nullable Version priority,
            VoteWait voteWait,
            @Nullable Version age)
            implements PeerRequest {

        public Prepare(
                long id,
                long epoch,
                long deadlineNanos,
                Key key,
                Version ballot,
                @Nullable Version since,
                List<Version> operations,
                @Nullable Version priority) {
            this(id, epoch, deadlineNanos, key, ballot, since, operations, priority, VoteWait.ALL, null);
        }

        public Prepare with(VoteWait wait, @Nullable Version newAge) {
            return new Prepare(id, epoch, deadlineNanos, key, ballot, since, operations, priority, wait, newAge);
        }

        /**
         * Returns whether this request only asks for the ancestry. No ballot is below {@link Version#ZERO}, so any node
         * can promise it under any ring. The reply has no cell, and never counts towards a quorum.
         */
        public boolean isAncestryQuery() {
            return ballot.equals(Version.ZERO);
        }

        /** Creates a Prepare that queries no operations. */
        public Prepare(long id, long epoch, long deadlineNanos, Key key, Version ballot, @Nullable Version since) {
            this(id, epoch, deadlineNanos, key, ballot, since, List.of(), null);
        }
    }

    /** Maximum number of operations queried by one {@link Prepare} or applied in one cell. */
    int MAX_OPERATIONS = 1024;

    /**
     * CASPaxos phase 2: writes a cell durably, unless a ballot higher than its version has been promised.
     *
     * @param links the cell's ancestry as far as some replicas may lack it, newest first; 1 to
     *     {@link PeerReply#MAX_LINKS} entries
     * @param next a higher ballot to promise at the same time, so that the next operation can skip phase 1; may be null
     * @param condition null if a majority has promised the ballot. Otherwise only one other replica has, and this is
     *     the digest of its cell, or {@link Digest#ABSENT}. The request is then <i>conditional</i>: the replica first
     *     promises the ballot, and accepts only if it has no newer cell.
     * @param isBlind whether the proposal has only puts and deletes. The replica then uses the durability of the cache,
     *     and compares only the version of the condition, which may be an upper bound.
     * @param age see {@link Prepare#age}
     */
    @Wire(35)
    record Accept(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            Cell cell,
            List<PeerReply.AncestryLink> links,
            @Nullable Version next,
            @Nullable Digest condition,
            boolean isBlind,
            VoteWait voteWait,
            @Nullable Version age)
            implements Store {

        public Accept(
                long id,
                long epoch,
                long deadlineNanos,
                Key key,
                Cell cell,
                List<PeerReply.AncestryLink> links,
                @Nullable Version next,
                @Nullable Digest condition,
                boolean isBlind) {
            this(id, epoch, deadlineNanos, key, cell, links, next, condition, isBlind, VoteWait.ALL, null);
        }

        public Accept with(VoteWait wait, @Nullable Version newAge) {
            return new Accept(id, epoch, deadlineNanos, key, cell, links, next, condition, isBlind, wait, newAge);
        }

        /** Creates a request whose cell may depend on the previous value. */
        public Accept(
                long id,
                long epoch,
                long deadlineNanos,
                Key key,
                Cell cell,
                List<PeerReply.AncestryLink> links,
                @Nullable Version next,
                @Nullable Digest condition) {
            this(id, epoch, deadlineNanos, key, cell, links, next, condition, false);
        }

        /** Returns this request without its condition. */
        public Accept unconditional() {
            return condition == null
                    ? this
                    : new Accept(id, epoch, deadlineNanos, key, cell, links, next, null, isBlind, voteWait, age);
        }

        /** Returns this request with another cell. */
        public Accept withCell(Cell newCell) {
            return new Accept(id, epoch, deadlineNanos, key, newCell, links, next, condition, isBlind, voteWait, age);
        }

        /** Returns the highest ballot that the replica promises when it accepts this proposal. */
        public Version highestBallot() {
            return next == null ? cell.version() : next;
        }

        /** Returns whether the cell's value is a delta from the parent cell, which the first link names. */
        public boolean hasDelta() {
            return cell instanceof Cell.Live live && live.kind() == TypedValue.Kind.DELTA;
        }
    }

    /**
     * Reads a key for a transaction that has got its lock; see {@link TransactionMessage.Requests}. The reply is a
     * {@link PeerReply.Promised} without ancestry, although no ballot is promised.
     *
     * @param isBlind whether the transaction only overwrites the key, so that {@link PeerReply.Locked} suffices
     */
    @Wire(39)
    record Lock(long id, long epoch, long deadlineNanos, Key key, boolean isBlind) implements PeerRequest {}
}
