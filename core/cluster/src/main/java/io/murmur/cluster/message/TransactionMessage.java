package io.murmur.cluster.message;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message between the coordinator of a transaction and a replica or another coordinator. All messages between one
 * attempt and its replicas have the same id. Each shard of a replica handles its own keys, and replies separately.
 */
public sealed interface TransactionMessage extends PeerMessage {

    /** A message takes no further requests or replies once their keys and cells have this size. */
    int FULL_BYTES = 1 << 20;

    /** Maximum number of waiting attempts in a message. */
    int MAX_WAITERS = 8;

    /**
     * The requests of one phase for one replica. A {@link PeerRequest.Prepare} first waits for the lock on its key.
     * A conditional {@link PeerRequest.Accept} takes the lock if it is free, and is rejected otherwise.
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
     * @param slots a slot of each partition in which the attempt has keys on this replica
     */
    @Wire(113)
    record ChangeLocks(
            long id,
            long epoch,
            long deadlineNanos,
            Version owner,
            LockAction action,
            @Size(Slots.COUNT) @Max(Slots.COUNT - 1) List<Integer> slots)
            implements TransactionMessage, Message.Request {}

    /**
     * Answers some {@link Requests}. Without replies, it answers a renewal or reports contention.
     *
     * @param waiters the attempts that wait on this replica for no locks but those of the recipient
     */
    @Wire(114)
    record Replies(
            long id,
            long epoch,
            List<PeerReply> replies,
            Contention contention,
            @Size(MAX_WAITERS) List<Attempt> waiters)
            implements TransactionMessage, Message.Reply {

        public Replies(long id, long epoch, List<PeerReply> replies, Contention contention) {
            this(id, epoch, replies, contention, List.of());
        }
    }

    /**
     * Passes an attempt whose functions have run to one that waits for its locks. The recipient runs its own functions
     * on the changes, and commits for both.
     *
     * @param id the id of the waiting attempt
     * @param senderId the id for the recipient's {@link Progress} messages
     * @param decisionKey the decision record that the recipient must use, with {@code transactionId}
     * @param waiters the attempts to which the recipient may pass everything on
     */
    @Wire(115)
    record Transfer(
            long id,
            long epoch,
            @Fixed long senderId,
            Version owner,
            Version priority,
            Consistency level,
            Key decisionKey,
            Version transactionId,
            @Size(MAX_PARTS) List<LockedKey> keys,
            @Size(MAX_WAITERS) List<Attempt> waiters)
            implements TransactionMessage, Message.Reply {}

    /**
     * Reports the state of a {@link Transfer} to its sender.
     *
     * @param holders the number of replicas that are known to have the commit decision
     */
    @Wire(116)
    record Progress(
            long id,
            long epoch,
            Status status,
            @Max(Integer.SIZE) int holders) implements TransactionMessage, Message.Reply {}

    /** The coordinator of an attempt, and the id of the attempt's messages. */
    record Attempt(NodeId node, long id) {}

    /**
     * A key for which a majority has promised a ballot, at which nothing has been proposed.
     *
     * @param epoch the epoch of the key's partition, for which the promise is valid
     * @param found the newest cell of that majority, or null if it has none
     * @param isSettled whether every later operation is certain to see that cell
     * @param change the uncommitted new cell, or null if the key has only been read
     */
    record LockedKey(
            Key key,
            long epoch,
            Version ballot,
            @Nullable Cell found,
            boolean isSettled,
            @Nullable Cell change) {}

    /** The state of a transferred attempt. The ordinal is the wire code, so only append constants. */
    enum Status {
        /** The recipient has not taken the attempt, and never will. */
        REJECTED,
        /** The recipient is alive, and does not know the outcome yet. */
        PENDING,
        /** The attempt will never commit. */
        ABORTED,
        COMMITTED,
        /** The attempt has committed, and no intent needs its decision record any longer. */
        RELEASED
    }

    /** An operation on the locks of an attempt. The ordinal is the wire code, so only append constants. */
    enum LockAction {
        /** Extends the lease. */
        RENEW,
        /**
         * Unlocks the keys without an intent, and withdraws their promises. Allowed only if the attempt has
         * proposed nothing: a replica that has missed a proposal must keep rejecting lower ballots.
         */
        UNLOCK_UNCHANGED,
        /** Unlocks all keys. */
        UNLOCK_ALL,
        /** Unlocks the keys without an intent, but keeps their promises. */
        UNLOCK_UNCHANGED_KEEPING_PROMISES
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
