package io.murmur.antientropy;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One question to one source: asked when the throttle allows it, asked again when no answer comes in time, when the source is busy or has
 * yet to hear of a ring; given up when the source is believed dead, cannot answer, or does not. A source that is alive and busy is asked
 * for as long as it is: it will answer one day.
 */
final class SourceCall implements PeerCalls.Asker {

    /** So often a source may not answer, or refuse for its ring. */
    private static final int MAX_TRIES = 3;

    /** A source that takes long is looked after meanwhile. */
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    private static final int MAX_DOUBLINGS = 4;

    private final SyncContext context;
    private final NodeId source;
    private final int patience;
    private final long sentBytes;
    private final long expectedBytes;
    private final Question question;
    private final SyncCounters counters;
    private final Consumer<Answer> then;

    private int tries;
    private int timesBusy;
    private boolean isReserved;
    private long id;
    private long deadlineNanos;
    private @Nullable Timer timer;
    private boolean ended;

    /** What is asked, under whatever id. */
    interface Question {
        SyncRequest of(long id, long deadlineNanos);
    }

    sealed interface Answer {
        /** No refusal. */
        record Replied(SyncReply reply) implements Answer {}

        record GaveUp(String why) implements Answer {}
    }

    /**
     * @param patience how often the time allowed is doubled from the start
     * @param sentBytes about what the question itself moves, when it is more than a few
     * @param expectedBytes about what the answer will bring
     * @param then called once, unless cancelled
     */
    SourceCall(
            SyncContext context,
            NodeId source,
            int patience,
            long sentBytes,
            long expectedBytes,
            Question question,
            SyncCounters counters,
            Consumer<Answer> then) {
        this.context = context;
        this.source = source;
        this.patience = patience;
        this.sentBytes = sentBytes;
        this.expectedBytes = expectedBytes;
        this.question = question;
        this.counters = counters;
        this.then = then;
    }

    void begin() {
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
            leave();
        }
    }

    private void send() {
        if (!context.environment().liveness().isAlive(source)) {
            giveUp("is believed dead");
            return;
        }
        id = context.environment().calls().open(this);
        deadlineNanos = nowNanos()
                + (context.settings().requestTimeout().toNanos() << Math.min(patience + tries, MAX_DOUBLINGS));
        isReserved = false;
        context.environment().network().send(source, question.of(id, deadlineNanos));
        look();
    }

    private void look() {
        long left = deadlineNanos - nowNanos();
        if (!context.environment().liveness().isAlive(source)) {
            giveUp("is believed dead");
        } else if (left > 0) {
            timer = context.environment()
                    .timers()
                    .after(Duration.ofNanos(Math.min(left, LOOK_EVERY.toNanos())), this::look);
        } else {
            context.environment().calls().close(id);
            tryAgain("did not answer");
        }
    }

    /** Takes the answer to the question as it was last asked. */
    @Override
    public void answered(NodeId from, Message.Reply answer) {
        if (!from.equals(source) || !(answer instanceof SyncReply reply)) {
            return;
        }
        context.environment().calls().close(id);
        if (timer != null) {
            timer.cancel();
        }
        long bytes = WireBytes.of(reply);
        context.throttle().correct(bytes - expectedBytes);
        if (reply instanceof SyncReply.Refused refused) {
            refused(refused.failure());
            return;
        }
        counters.received(reply);
        ended = true;
        then.accept(new Answer.Replied(reply));
    }

    private void refused(Failure failure) {
        switch (failure) {
            case Failure.Overloaded ignored -> later(timesBusy++);
            case Failure.StaleRing ignored -> tryAgain(failure.message());
            case Failure.StorageFailed ignored -> giveUp(failure.message());
            case Failure.BadRequest ignored -> giveUp(failure.message());
            case Failure.Forbidden ignored -> giveUp(failure.message());
            case Failure.CacheFull ignored -> giveUp(failure.message());
            case Failure.Unavailable ignored -> giveUp(failure.message());
            case Failure.Timeout ignored -> giveUp(failure.message());
            case Failure.ClockDrift ignored -> giveUp(failure.message());
        }
    }

    private void tryAgain(String why) {
        if (++tries == MAX_TRIES) {
            giveUp(why + ", " + tries + " times");
        } else {
            later(tries);
        }
    }

    private void later(int failures) {
        timer = context.environment().timers().after(context.backoff().after(failures), this::begin);
    }

    private void giveUp(String why) {
        leave();
        then.accept(new Answer.GaveUp(why));
    }

    private void leave() {
        ended = true;
        context.environment().calls().close(id);
        if (timer != null) {
            timer.cancel();
        }
        if (isReserved) {
            // Nothing was asked for; what was, may come yet.
            context.throttle().correct(-sentBytes - expectedBytes);
            isReserved = false;
        }
    }

    private long nowNanos() {
        return context.environment().clock().monotonicNanos();
    }
}
