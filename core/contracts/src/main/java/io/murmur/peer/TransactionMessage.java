package io.murmur.peer;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply.Shard;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message of the transaction protocol (docs/design/transactions.md#commit-protocol). Each shard of a replica handles
 * its own keys, and replies separately. A list of slots has one slot of each partition, and selects the shards that get
 * the message.
 */
public sealed interface TransactionMessage extends PeerMessage {

    /** A message takes no further keys once their cells have this size. */
    int FULL_BYTES = 1 << 20;

    /** Maximum number of keys in a {@link Vote}. */
    int MAX_VOTED_KEYS = 2048;

    /**
     * {@link PeerRequest.Lock} requests, each of which first waits for the lock on its key.
     *
     * @param owner identifies the attempt as the owner of locks
     * @param priority the transaction's age, which it keeps in all attempts; older transactions get locks first
     */
    @Wire(112)
    record Requests(
            long id, long epoch, long deadlineNanos, Version owner, Version priority, List<PeerRequest> requests)
            implements TransactionMessage, Message.Request {

        @Override
        public List<Key> orderingKeys() {
            return requests.stream().map(PeerRequest::key).toList();
        }
    }

    /**
     * Renews or releases the locks of an attempt, including those for which it still waits.
     *
     * @param transactionId the id of the votes to renew too, or null if the attempt has requested none
     */
    @Wire(113)
    record ChangeLocks(
            long id,
            long epoch,
            long deadlineNanos,
            Version owner,
            @Nullable Version transactionId,
            LockAction action,
            @Size(Slots.COUNT) @Max(Slots.COUNT - 1) List<Integer> slots)
            implements TransactionMessage, Message.Request {}

    /**
     * Answers some {@link Requests}. Without replies, it answers a renewal or reports contention.
     *
     * @param clock a version above all ballots that the shard has promised
     */
    @Wire(114)
    record Replies(long id, long epoch, List<PeerReply> replies, Contention contention, Version clock)
            implements TransactionMessage, Message.Reply {}

    /**
     * Asks each shard whether its keys still have the cells that the transaction has read. If so, the shard logs the new
     * cells, and holds the keys until it knows the outcome.
     *
     * @param part distinguishes the messages of one attempt to one replica
     * @param owner the owner of the attempt's locks
     * @param ageMillis the time since the transaction's oldest request arrived, which determines the vote's lease
     * @param readMillis the cluster time at which the first function has run
     * @param isOptimistic whether only one replica has been read, so that this one must have the same cells, settled
     */
    @Wire(115)
    record Vote(
            long id,
            long epoch,
            long deadlineNanos,
            @Max(Integer.MAX_VALUE) int part,
            Version owner,
            long ageMillis,
            long readMillis,
            boolean isOptimistic,
            VoteHeader transaction,
            @Size(MAX_VOTED_KEYS) List<VotedKey> keys)
            implements TransactionMessage, Message.Request {

        @Override
        public List<Key> orderingKeys() {
            return keys.stream().map(VotedKey::key).toList();
        }
    }

    /**
     * Answers a {@link Vote} for all keys of one shard.
     *
     * @param conflict a ballot or version that the next attempt must exceed, or null
     * @param failure why the shard cannot vote yes, or null if that is due to a competitor
     */
    @Wire(116)
    record Voted(
            long id,
            long epoch,
            @Max(Integer.MAX_VALUE) int part,
            Shard shard,
            Verdict verdict,
            @Nullable Version conflict,
            @Nullable Failure failure)
            implements TransactionMessage, Message.Reply {}

    /**
     * Ends the votes of a transaction.
     *
     * @param owner the owner of the locks to release too, or null
     */
    @Wire(124)
    record Resolve(
            long id,
            long epoch,
            long deadlineNanos,
            Version transactionId,
            @Nullable Version owner,
            Outcome outcome,
            @Size(Slots.COUNT) @Max(Slots.COUNT - 1) List<Integer> slots)
            implements TransactionMessage, Message.Request {}

    /** Acknowledges {@link Resolve} messages with the same id, once their outcomes are durable on a shard. */
    @Wire(125)
    record Resolved(
            long id,
            long epoch,
            Shard shard,
            @Size(MAX_PARTS) List<Version> transactionIds) implements TransactionMessage, Message.Reply {}

    /** Lets all shards forget implicit commits, because a majority of the replicas has stored their cells. */
    @Wire(49)
    record Forget(
            long id,
            long epoch,
            long deadlineNanos,
            @Size(MAX_PARTS) List<Version> transactionIds) implements TransactionMessage, Message.Request {}

    /** Asks for the state of a transaction that may have committed implicitly. */
    @Wire(126)
    record Query(
            long id,
            long epoch,
            long deadlineNanos,
            Version transactionId,
            @Size(Slots.COUNT) @Max(Slots.COUNT - 1) List<Integer> slots)
            implements TransactionMessage, Message.Request {}

    /** Answers a {@link Query} with a shard's durable state. */
    @Wire(99)
    record Answer(long id, long epoch, Shard shard, VoteState state) implements TransactionMessage, Message.Reply {}

    /** The ordinal is the wire code, so only append constants. */
    enum Verdict {
        YES,
        /** The shard has not voted yes for this transaction, and never will, also not after a restart. */
        NO,
        /** The shard has no vote now. It may have had one, or may vote if it gets the request again. */
        FAILED,
        /** The shard lacks the parent of a delta, and needs the request again with whole values. */
        NEEDS_VALUES
    }

    /** The ordinal is the wire code, so only append constants. */
    enum Outcome {
        ABORTED,
        /** The decision record holds the commit. */
        COMMITTED,
        /** Only the votes show the commit, so each shard must remember it until {@link Forget}. */
        COMMITTED_IMPLICITLY
    }

    /** The ordinal is the wire code, so only append constants. */
    enum VoteState {
        /** The shard has no vote, and never votes yes for this transaction. */
        NONE,
        OPEN,
        COMMITTED
    }

    /** An operation on the locks of an attempt. The ordinal is the wire code, so only append constants. */
    enum LockAction {
        /** Extends the lease. */
        RENEW,
        UNLOCK
    }

    /** How an attempt competes for locks on a replica. The ordinal is the wire code, so only append constants. */
    enum Contention {
        NONE,
        /** The requests that this message answers had to wait for their locks. */
        WAITED,
        /** Other requests wait for a lock of this attempt. */
        BLOCKING,
        /** An older transaction waits for a lock of this attempt, which must therefore not wait for others. */
        WOUNDED,
        /** This attempt still waits for a lock. */
        QUEUED
    }
}
