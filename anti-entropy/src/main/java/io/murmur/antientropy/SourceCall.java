package io.murmur.antientropy;

import io.murmur.model.NodeId;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One throttled anti-entropy request to another replica. It is retried a few times after a timeout or a stale-ring
 * rejection, and indefinitely while the replica is overloaded. It fails if the replica is down or returns any other
 * error.
 */
final class SourceCall implements PeerCalls.ReplyHandler {

    /** Maximum number of attempts that end in a timeout or a stale-ring rejection. */
    private static final int MAX_TRIES = 3;

    /** Interval between liveness checks of the source while a request is in flight. */
    private static final Duration LIVENESS_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final int MAX_DOUBLINGS = 4;

    /** The slowest scan that does not make a request time out. Concurrent scans take turns ({@link PacedScans}). */
    private static final long MIN_SCAN_BYTES_PER_SECOND = 256 << 10;

    private final SyncContext context;
    private final NodeId source;
    private final int timeoutDoublings;
    private final long sentBytes;
    private final long expectedBytes;
    private final RequestFactory requestFactory;
    private final SyncCounters counters;
    private final Consumer<Result> callback;

    private Duration scanTime = Duration.ZERO;
    private int tries;
    private int overloadRetries;
    private boolean isReserved;
    private long id;
    private long deadlineNanos;
    private @Nullable Timer timer;
    private boolean ended;

    /** Creates the request for each attempt. */
    interface RequestFactory {
        SyncRequest of(long id, long deadlineNanos);
    }

    sealed interface Result {
        /** A successful reply. */
        record Replied(SyncReply reply) implements Result {}

        record Failed(String reason) implements Result {}
    }

    /**
     * Creates a request to the replica {@code source}, without sending it.
     *
     * @param timeoutDoublings number of times the timeout of the first attempt is doubled
     * @param sentBytes estimated request size, or 0 if negligible
     * @param expectedBytes estimated reply size
     * @param callback called once, unless the request is cancelled
     */
    SourceCall(
            SyncContext context,
            NodeId source,
            int timeoutDoublings,
            long sentBytes,
            long expectedBytes,
            RequestFactory requestFactory,
            SyncCounters counters,
            Consumer<Result> callback) {
        this.context = context;
        this.source = source;
        this.timeoutDoublings = timeoutDoublings;
        this.sentBytes = sentBytes;
        this.expectedBytes = expectedBytes;
        this.requestFactory = requestFactory;
        this.counters = counters;
        this.callback = callback;
    }

    /** Extends the timeout, because the source may have to scan {@code bytes} of its data before it can reply. */
    void allowScanOf(long bytes) {
        scanTime = Duration.ofSeconds(bytes / MIN_SCAN_BYTES_PER_SECOND);
    }

    void start() {
        Duration wait = context.throttle().reserve(sentBytes + expectedBytes, nowNanos());
        isReserved = true;
        if (wait.isZero()) {
            send();
        } else {
            timer = context.environment().timers().after(wait, this::send);
        }
    }

    void cancel() {
        if (!ended) {
            cleanUp();
        }
    }

    private void send() {
        if (!context.environment().liveness().isAlive(source)) {
            fail("node is down");
            return;
        }
        id = context.environment().calls().open(this);
        deadlineNanos = nowNanos()
                + scanTime.toNanos()
                + (context.settings().requestTimeout().toNanos() << Math.min(timeoutDoublings + tries, MAX_DOUBLINGS));
        isReserved = false;
        context.environment().network().send(source, requestFactory.of(id, deadlineNanos));
        checkTimeout();
    }

    private void checkTimeout() {
        long remainingNanos = deadlineNanos - nowNanos();
        if (!context.environment().liveness().isAlive(source)) {
            fail("node is down");
        } else if (remainingNanos > 0) {
            timer = context.environment()
                    .timers()
                    .after(
                            Duration.ofNanos(Math.min(remainingNanos, LIVENESS_CHECK_INTERVAL.toNanos())),
                            this::checkTimeout);
        } else {
            context.environment().calls().close(id);
            retry("request timed out");
        }
    }

    /** Handles the reply to the latest attempt. */
    @Override
    public void onReply(NodeId from, Message.Reply response) {
        if (!from.equals(source) || !(response instanceof SyncReply reply)) {
            return;
        }
        context.environment().calls().close(id);
        Timers.cancel(timer);
        long bytes = WireBytes.of(reply);
        context.throttle().correct(bytes - expectedBytes);
        if (reply instanceof SyncReply.Refused refused) {
            refused(refused.failure());
            return;
        }
        counters.received(reply);
        ended = true;
        callback.accept(new Result.Replied(reply));
    }

    private void refused(Failure failure) {
        switch (failure) {
            case Failure.Overloaded ignored -> scheduleRetry(overloadRetries++);
            case Failure.StaleRing ignored -> retry(failure.message());
            case Failure.StorageFailed ignored -> fail(failure.message());
            case Failure.BadRequest ignored -> fail(failure.message());
            case Failure.Forbidden ignored -> fail(failure.message());
            case Failure.CacheFull ignored -> fail(failure.message());
            case Failure.Superseded ignored -> fail(failure.message());
            case Failure.Unavailable ignored -> fail(failure.message());
            case Failure.Timeout ignored -> fail(failure.message());
            case Failure.ClockDrift ignored -> fail(failure.message());
        }
    }

    private void retry(String reason) {
        if (++tries == MAX_TRIES) {
            fail(reason + " (" + tries + " attempts)");
        } else {
            scheduleRetry(tries);
        }
    }

    private void scheduleRetry(int failures) {
        timer = context.environment().timers().after(context.backoff().after(failures), this::start);
    }

    private void fail(String reason) {
        cleanUp();
        callback.accept(new Result.Failed(reason));
    }

    private void cleanUp() {
        ended = true;
        context.environment().calls().close(id);
        Timers.cancel(timer);
        if (isReserved) {
            // Refund only if the request was never sent; otherwise its reply may still arrive.
            context.throttle().correct(-sentBytes - expectedBytes);
            isReserved = false;
        }
    }

    private long nowNanos() {
        return context.environment().clock().monotonicNanos();
    }
}
