package io.murmur.client.internal.topic;

import static io.murmur.client.internal.connection.CallOptions.ATOMIC;
import static io.murmur.client.internal.connection.CallOptions.WAIT_FOR_CAPACITY;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.ConnectionException;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.OverloadedException;
import io.murmur.client.UnauthorizedException;
import io.murmur.client.internal.connection.NodeAffinity;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.model.Clock;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.TopicMessage;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of one client in order, with one batch in flight. Messages are numbered, so receivers can drop the
 * duplicates that a retry on another node produces. Thread-safe.
 */
final class TopicPublisher {

    /** A batch ends with the message that reaches this size. */
    private static final int BATCH_BYTES = 1 << 20;

    /** A batch that a node did not accept is sent again while at least this fraction of the timeout is left. */
    private static final int RESEND_TIME_DIVISOR = 10;

    private record Waiting(TopicMessage message, long deadlineNanos, CompletableFuture<Void> result) {}

    private final Router router;
    private final Clock clock;
    private final long timeoutNanos;
    private final long secret = new SecureRandom().nextLong();

    /** Guarded by this object, like {@link #isSending}. */
    private final Queue<Waiting> queue = new ArrayDeque<>();

    /** The parts of a batch that was denied, which are sent before the {@link #queue}. Guarded by this object. */
    private final Queue<List<Waiting>> parts = new ArrayDeque<>();

    private boolean isSending;

    /** Used only by the thread that sends a batch or handles its result, like {@link #sequence}. */
    private final NodeAffinity affinity;

    private long sequence;

    TopicPublisher(Router router, Clock clock, Duration requestTimeout) {
        this.router = router;
        this.clock = clock;
        this.timeoutNanos = requestTimeout.toNanos();
        this.affinity = new NodeAffinity(router, clock);
    }

    /**
     * Queues a message, and completes {@code result} when a node has accepted it or it has failed.
     *
     * @param isBlocking whether the caller waits for the result, so that the message may exceed the queue's limit
     * @throws OverloadedException if the queue is full
     */
    void publish(TopicMessage message, boolean isBlocking, CompletableFuture<Void> result) {
        synchronized (this) {
            if (!isBlocking && queue.size() >= router.maxInFlight()) {
                throw new OverloadedException(
                        "overloaded: " + queue.size() + " messages of this client wait to be published (maxInFlight)",
                        Effect.NONE);
            }
            queue.add(new Waiting(message, clock.monotonicNanos() + timeoutNanos, result));
            if (isSending) {
                return;
            }
            isSending = true;
        }
        sendNext();
    }

    private void sendNext() {
        for (List<Waiting> batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
            if (router.isClosed()) {
                complete(batch, new ConnectionException("the client was closed", Effect.NONE));
            } else {
                send(batch, false);
                return;
            }
        }
    }

    /** Removes the next batch from the queue. If it is empty, the next message starts sending again. */
    private synchronized List<Waiting> nextBatch() {
        if (!parts.isEmpty()) {
            return parts.remove();
        }
        List<Waiting> batch = new ArrayList<>();
        long bytes = 0;
        while (!queue.isEmpty() && batch.size() < ClientRequest.MAX_BATCH && bytes < BATCH_BYTES) {
            bytes += queue.element().message().size();
            batch.add(queue.remove());
        }
        isSending = !batch.isEmpty();
        return batch;
    }

    /**
     * Sends a batch, with the deadline of its newest message.
     *
     * @param mayBePublished whether an earlier request for this batch may have taken effect
     */
    private void send(List<Waiting> batch, boolean mayBePublished) {
        long first = sequence;
        long deadlineNanos = batch.get(batch.size() - 1).deadlineNanos();
        List<TopicMessage> messages = batch.stream().map(Waiting::message).toList();
        PendingCall call = affinity.call(
                (id, epoch, deadline, origin) ->
                        new ClientRequest.Publish(id, epoch, deadline, secret, first, messages),
                // The next batch must follow on the node that has accepted this one, or it could overtake it.
                WRITE.with(ATOMIC).with(WAIT_FOR_CAPACITY),
                deadlineNanos);
        if (mayBePublished) {
            call.markPartlyApplied();
        }
        PubSubCalls.submit(router, call, ClientReply.Published.class, (result, failure) -> {
            if (failure instanceof UnauthorizedException denial && denial.effect() == Effect.NONE && split(batch)) {
                sendNext();
                return;
            }
            if (result == null) {
                affinity.leave();
                finish(batch, failure);
                return;
            }
            affinity.follow(call);
            if (result.isCutOff() && affinity.hasAlternative()) {
                affinity.leave();
            }
            if (result.isAccepted()) {
                finish(batch, null);
            } else if (deadlineNanos - clock.monotonicNanos() > timeoutNanos / RESEND_TIME_DIVISOR) {
                send(batch, call.effect() == Effect.UNKNOWN);
            } else {
                String reason = "overloaded: earlier messages still wait for a slow node; retry with backoff";
                finish(batch, new OverloadedException(reason, call.effect()));
            }
        });
    }

    /**
     * Splits a denied batch wherever its channel changes, so that only the messages of a forbidden channel fail. Returns
     * false if it has only one channel.
     */
    private synchronized boolean split(List<Waiting> batch) {
        int start = 0;
        for (int index = 1; index < batch.size(); index++) {
            if (!Arrays.equals(
                    batch.get(start).message().channel(),
                    batch.get(index).message().channel())) {
                parts.add(batch.subList(start, index));
                start = index;
            }
        }
        return start > 0 && parts.add(batch.subList(start, batch.size()));
    }

    private void finish(List<Waiting> batch, @Nullable Throwable failure) {
        // Numbers that no node has seen are used again, because a skipped number is reported to listeners as a gap.
        if (!(failure instanceof MurmurException known && known.effect() == Effect.NONE)) {
            sequence += batch.size();
        }
        complete(batch, failure);
        sendNext();
    }

    private static void complete(List<Waiting> batch, @Nullable Throwable failure) {
        for (Waiting waiting : batch) {
            if (failure == null) {
                waiting.result().complete(null);
            } else {
                waiting.result().completeExceptionally(failure);
            }
        }
    }
}
