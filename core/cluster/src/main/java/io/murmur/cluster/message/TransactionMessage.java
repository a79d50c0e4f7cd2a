package io.murmur.cluster.message;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Message;
import java.util.List;

/**
 * A message between the coordinator of a transaction and a replica. All messages of one attempt have the same id. Each
 * shard of the replica handles its own keys, and replies separately.
 */
public sealed interface TransactionMessage extends PeerMessage {

    /** Maximum number of requests or replies in a message. */
    int MAX_PARTS = 256;

    /** A message takes no further requests or replies once their keys and cells have this size. */
    int FULL_BYTES = 1 << 20;

    /**
     * The requests of one phase for one replica. A {@link PeerRequest.Prepare} first waits for the lock on its key.
     *
     * @param owner identifies the attempt as the owner of locks
     * @param priority the transaction's age, which it keeps in all attempts; older transactions get locks first
     */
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
    record ChangeLocks(long id, long epoch, long deadlineNanos, Version owner, LockAction action, List<Integer> slots)
            implements TransactionMessage, Message.Request {}

    /** Answers some {@link Requests}. Without replies, it answers a renewal or reports contention. */
    record Replies(long id, long epoch, List<PeerReply> replies, Contention contention)
            implements TransactionMessage, Message.Reply {}

    /** An operation on the locks of an attempt. The ordinal is the wire code, so only append constants. */
    enum LockAction {
        /** Extends the lease. */
        RENEW,
        /**
         * Unlocks the keys without an intent, and withdraws their promises. Allowed only if a majority has accepted
         * each proposal of the attempt, or none was made.
         */
        UNLOCK_UNCHANGED,
        /** Unlocks all keys. */
        UNLOCK_ALL
    }

    /** How an attempt competes for locks on a replica. The ordinal is the wire code, so only append constants. */
    enum Contention {
        NONE,
        /** The requests that this message answers had to wait for their locks. */
        WAITED,
        /** Other requests wait for a lock of this attempt. */
        BLOCKING,
        /** An older transaction waits for a lock of this attempt, which must therefore not wait for others. */
        WOUNDED
    }
}
