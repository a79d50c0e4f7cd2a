package io.murmur.quorum.replica;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.model.NodeId;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Collects a replica's replies to a transaction, and sends those of one event-loop iteration in one message. */
final class TransactionReplies implements Consumer<PeerReply> {

    private final QuorumEnvironment environment;
    private final NodeId coordinator;
    private final TransactionMessage.Requests requests;
    private final TransactionMessage.Contention contention;
    private final Supplier<List<TransactionMessage.Attempt>> waiters;
    private List<PeerReply> replies = new ArrayList<>();
    private int outstanding;
    private long bytes;
    private @Nullable Timer flushTimer;

    TransactionReplies(
            QuorumEnvironment environment,
            NodeId coordinator,
            TransactionMessage.Requests requests,
            TransactionMessage.Contention contention,
            Supplier<List<TransactionMessage.Attempt>> waiters) {
        this.environment = environment;
        this.coordinator = coordinator;
        this.requests = requests;
        this.contention = contention;
        this.waiters = waiters;
        this.outstanding = requests.requests().size();
    }

    TransactionMessage.Attempt attempt() {
        return new TransactionMessage.Attempt(coordinator, requests.id());
    }

    @Override
    public void accept(PeerReply reply) {
        replies.add(reply);
        bytes += reply instanceof PeerReply.Promised it && it.cell() != null
                ? it.cell().weightBytes()
                : 0;
        if (--outstanding == 0 || bytes >= TransactionMessage.FULL_BYTES) {
            flush();
        } else if (flushTimer == null) {
            flushTimer = environment.timers().after(Duration.ZERO, this::flush);
        }
    }

    private void flush() {
        if (flushTimer != null) {
            flushTimer.cancel();
            flushTimer = null;
        }
        long epoch = environment.ring().current().epoch();
        environment
                .network()
                .send(
                        coordinator,
                        new TransactionMessage.Replies(requests.id(), epoch, replies, contention, waiters.get()));
        replies = new ArrayList<>();
        bytes = 0;
    }
}
