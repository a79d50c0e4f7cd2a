package io.murmur.quorum.replica;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.WritesStored;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An owner's side of a {@code WriteBatch}: the {@link Replica} serves each write as if it had come alone, and the replies that say no more than that it is held become one bit
 * each. The bits leave with the last reply, or at the end of the thread's turn: no write waits for a slower one.
 */
public final class WriteAcknowledgements implements Consumer<PeerReply> {
    private final QuorumEnvironment environment;
    private final long id;
    private final Consumer<Message.Reply> send;
    private int unanswered;
    private long stored;
    private @Nullable Timer endOfTurn;

    private WriteAcknowledgements(QuorumEnvironment environment, StoreWrites request, Consumer<Message.Reply> send) {
        this.environment = environment;
        this.id = request.id();
        this.send = send;
        this.unanswered = request.writes().size();
    }

    /**
     * Serves writes, all of which are this shard's.
     *
     * @param send takes the replies for the coordinator
     */
    public static void serve(
            QuorumEnvironment environment,
            Replica replica,
            NodeId from,
            StoreWrites request,
            Consumer<Message.Reply> send) {
        WriteAcknowledgements replies = new WriteAcknowledgements(environment, request, send);
        long arrivedNanos = environment.clock().monotonicNanos();
        for (PeerRequest.Write write : request.writes()) {
            replica.handle(from, write, arrivedNanos, replies);
        }
    }

    @Override
    public void accept(PeerReply reply) {
        unanswered--;
        if (reply instanceof PeerReply.WriteReply written && written.superseding() == null) {
            stored |= 1L << PeerCalls.partOf(reply.id());
        } else {
            send.accept(reply);
        }
        if (unanswered == 0) {
            sendBits();
        } else if (stored != 0 && endOfTurn == null) {
            endOfTurn = environment.timers().after(Duration.ZERO, this::sendBits);
        }
    }

    private void sendBits() {
        if (endOfTurn != null) {
            endOfTurn.cancel();
            endOfTurn = null;
        }
        long bits = stored;
        stored = 0;
        if (bits != 0) {
            send.accept(new WritesStored(id, environment.ring().current().epoch(), bits));
        }
    }
}
