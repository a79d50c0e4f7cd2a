package io.murmur.quorum.replica;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.WritesStored;
import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves a {@code WriteBatch} on the replica side. The {@link Replica} handles each write individually, and each plain
 * acknowledgement is reduced to one bit. The bit mask is sent with the last reply or at the end of the event-loop
 * iteration, so no write waits for a slower one.
 */
public final class WriteAcknowledgements implements Consumer<PeerReply> {
    private final QuorumEnvironment environment;
    private final long id;
    private final Consumer<Message.Reply> send;
    private int outstanding;
    private long stored;
    private @Nullable Timer flushTimer;

    private WriteAcknowledgements(QuorumEnvironment environment, StoreWrites request, Consumer<Message.Reply> send) {
        this.environment = environment;
        this.id = request.id();
        this.send = send;
        this.outstanding = request.writes().size();
    }

    /**
     * Serves a batch of writes. All its keys must belong to this shard.
     *
     * @param send sends a reply to the coordinator
     */
    public static void serve(
            QuorumEnvironment environment,
            Replica replica,
            NodeId from,
            StoreWrites request,
            Consumer<Message.Reply> send) {
        WriteAcknowledgements replies = new WriteAcknowledgements(environment, request, send);
        long arrivedNanos = environment.clock().monotonicNanos();
        for (PeerRequest.Store write : request.writes()) {
            replica.handle(from, write, arrivedNanos, replies);
        }
    }

    @Override
    public void accept(PeerReply reply) {
        Invariants.checkNotNegative(--outstanding, "unanswered writes in a batch");
        if (reply instanceof PeerReply.Accepted
                || (reply instanceof PeerReply.WriteReply written && written.superseding() == null)) {
            stored |= 1L << PeerCalls.partOf(reply.id());
        } else {
            send.accept(reply);
        }
        if (outstanding == 0) {
            flush();
        } else if (stored != 0 && flushTimer == null) {
            flushTimer = environment.timers().after(Duration.ZERO, this::flush);
        }
    }

    private void flush() {
        if (flushTimer != null) {
            flushTimer.cancel();
            flushTimer = null;
        }
        long bits = stored;
        stored = 0;
        if (bits != 0) {
            send.accept(new WritesStored(id, environment.ring().current().epoch(), bits));
        }
    }
}
