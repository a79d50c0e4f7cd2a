package io.murmur.cluster.message;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Message;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message with which coordinators that contend for the same keys share one transaction. The <i>host</i> locks the
 * keys and commits. Each <i>guest</i> applies its own requests to the locked values, and returns the changes.
 */
public sealed interface TransactionMessage extends PeerMessage {

    /** Maximum number of keys in a message. */
    int MAX_KEYS = 1024;

    /**
     * Asks a host to include the sender in a transaction. The replies are an {@link Offer} and an {@link Outcome}.
     *
     * @param keys 1 to {@link #MAX_KEYS} sorted keys
     * @param isLocal whether the level is LOCAL_SERIAL instead of SERIAL
     * @param isCrossSlot whether to join a cross-slot transaction; if not, the keys belong to one cache and slot
     */
    record Join(long id, long epoch, long deadlineNanos, List<Key> keys, boolean isLocal, boolean isCrossSlot)
            implements TransactionMessage, Message.Request {}

    /**
     * Gives a guest the values of its keys, including the uncommitted changes of earlier guests.
     *
     * @param changesId the id with which the guest sends its {@link Changes}
     * @param decisionKey the key under which the host decides the transaction
     */
    record Offer(long id, long epoch, long changesId, Version transactionId, Key decisionKey, Map<Key, Cell> cells)
            implements TransactionMessage, Message.Reply {}

    /**
     * Returns the cells that the guest's requests have changed, with a tombstone for each deletion.
     *
     * @param guessed further keys that the requests have used, assuming that they are absent. If one is present, the host
     *     discards the changes and sends a larger offer.
     */
    record Changes(long id, long epoch, Map<Key, Cell> cells, List<Key> guessed)
            implements TransactionMessage, Message.Reply {}

    /**
     * Reports whether a guest's changes took effect. A host that cannot find out stops replying.
     *
     * @param transactionId the transaction of the {@link Offer}, or null if the host made none
     * @param holders the number of replicas that have acknowledged the commit
     */
    record Outcome(long id, long epoch, @Nullable Version transactionId, Verdict verdict, int holders)
            implements TransactionMessage, Message.Reply {}

    /** The result of a {@link Join}. The ordinal is the wire code, so only append constants. */
    enum Verdict {
        /** The changes took effect, and another node used one of the keys in the same transaction. */
        COMMITTED,
        /** The changes took effect, and no other node used the keys. */
        COMMITTED_UNCONTENDED,
        /** The changes will never take effect. The guest may join again. */
        ABORTED,
        /** The changes will never take effect. The guest should run its own transactions for a while. */
        DECLINED,
        /** The host is still working on the request, and the guest should keep waiting. */
        PENDING
    }
}
