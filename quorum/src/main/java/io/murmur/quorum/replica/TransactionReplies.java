package io.murmur.quorum.replica;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.ReplyBatch;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Attempt;
import io.murmur.cluster.message.TransactionMessage.Contention;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumEnvironment;
import java.util.List;
import java.util.function.Supplier;

/** Sends a replica's replies to a transaction, together with the state of its locks. */
final class TransactionReplies extends BatchServer {

    private final Attempt attempt;
    private final Contention contention;
    private final Supplier<List<Attempt>> waiters;

    TransactionReplies(
            QuorumEnvironment environment,
            NodeId coordinator,
            TransactionMessage.Requests requests,
            Contention contention,
            Supplier<List<Attempt>> waiters) {
        super(environment, coordinator, requests.requests().size());
        this.attempt = new Attempt(coordinator, requests.id());
        this.contention = contention;
        this.waiters = waiters;
    }

    Attempt attempt() {
        return attempt;
    }

    @Override
    Message wrap(List<PeerReply> parts) {
        return new TransactionMessage.Replies(
                attempt.id(), ReplyBatch.highestEpoch(parts), parts, contention, waiters.get());
    }

    /**
     * Returns a larger size than for other batches. As many small messages, the cells of a large transaction would fill
     * the send queue that other requests need.
     */
    @Override
    int fullBytes() {
        return TransactionMessage.FULL_BYTES;
    }
}
