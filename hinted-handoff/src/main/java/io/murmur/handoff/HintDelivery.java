package io.murmur.handoff;

import io.murmur.handoff.HintDecisions.Action;
import io.murmur.handoff.HintDecisions.DeliveryResult;
import io.murmur.model.Cell;
import io.murmur.model.Countdown;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.legacy.TransactionIntent;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the hints for one target node. A pass reads the queued hints from disk in batches and sends them at a
 * limited rate. A hint is removed when the target acknowledges it, or for a {@link DropReason}. An overload or timeout
 * ends the pass, and the next starts after a backoff. A rejected hint moves to the back of the queue, so that it blocks
 * no others.
 *
 * <p>While the target is down, each ring change triggers a pass that redirects hints for partitions that it no longer
 * owns.
 */
final class HintDelivery {

    private static final Logger LOG = LoggerFactory.getLogger(HintDelivery.class);

    /** Maximum number of hints examined before yielding to the event loop. */
    private static final int MAX_CHECKS_PER_TASK = 1_000;

    private final HintContext context;
    private final NodeId target;
    private final HintLog log;
    private final HintQueue queue;
    private final Redirection redirection;
    private final HintSendRate rate;

    private Phase phase = Phase.IDLE;
    private @Nullable Timer timer;
    private boolean isStopped;
    private int failures;
    private long delivered;
    private boolean hasLoggedDrop;

    /** The newest ring epoch against which all hints have been checked. */
    private long checkedEpoch;

    private long passEpoch;
    private int remainingInPass;
    private boolean passFailed;

    private @Nullable Batch batch;

    private enum Phase {
        IDLE,
        /** The target is alive, and delivery starts after a random delay. */
        SCHEDULED,
        DELIVERING,
        /** Waiting to retry after an overload, timeout or rejection. */
        BACKING_OFF
    }

    /** Stores a hint for a different target. */
    @FunctionalInterface
    interface Redirection {
        void store(NodeId owner, Key key, Cell cell, Consumer<Boolean> callback);
    }

    /** Hints that are read and sent together. */
    private static final class Batch {
        /** The ring snapshot used to route this batch and to interpret its replies. */
        final Ring ring;

        final long sentAtNanos;
        final Map<Long, Hint> sent = new LinkedHashMap<>();
        long sentBytes;
        int pending;
        boolean wasOverloaded;
        boolean hasDeferred;
        int acknowledged;

        Batch(Ring ring, long sentAtNanos, int hints) {
            this.ring = ring;
            this.sentAtNanos = sentAtNanos;
            this.pending = hints;
        }
    }

    HintDelivery(HintContext context, NodeId target, HintLog log, Redirection redirection) {
        this.context = context;
        this.target = target;
        this.log = log;
        this.queue = log.queue();
        this.redirection = redirection;
        this.rate = new HintSendRate(context.settings().delivery(), context.nowNanos());
    }

    boolean isIdle() {
        return phase == Phase.IDLE;
    }

    long bytesPerSecond() {
        return rate.bytesPerSecond();
    }

    /** Starts a pass if there are hints to deliver or redirect. */
    void startIfNeeded() {
        if (phase != Phase.IDLE || isStopped || queue.isEmpty()) {
            return;
        }
        if (isAlive()) {
            long maxDelayNanos = context.settings().delivery().maxStartDelay().toNanos();
            schedulePass(
                    Phase.SCHEDULED,
                    Duration.ofNanos(context.environment().random().nextLong(maxDelayNanos + 1)));
        } else if (needsRingCheck()) {
            startPass();
        }
    }

    void ringChanged() {
        if (phase == Phase.BACKING_OFF && timer != null) {
            timer.cancel();
            startPass();
        } else {
            startIfNeeded();
        }
    }

    /** Stops delivery permanently. */
    void stop() {
        isStopped = true;
        Timers.cancel(timer);
        if (batch != null) {
            closeAll(batch);
        }
    }

    private void schedulePass(Phase waitPhase, Duration delay) {
        phase = waitPhase;
        timer = context.environment().timers().after(delay, this::startPass);
    }

    /** Returns whether any hint has not been checked against the current ring. */
    private boolean needsRingCheck() {
        checkedEpoch = Math.min(checkedEpoch, queue.takeMinEpoch());
        return ring().epoch() > checkedEpoch;
    }

    private void startPass() {
        if (!needsRingCheck() && !isAlive()) {
            phase = Phase.IDLE;
            return;
        }
        passEpoch = ring().epoch();
        checkedEpoch = 0;
        phase = Phase.DELIVERING;
        remainingInPass = queue.waiting();
        passFailed = false;
        next();
    }

    private void next() {
        if (isStopped) {
            return;
        }
        List<Hint> hints = selectBatch();
        if (!hints.isEmpty()) {
            long bytes = hints.stream().mapToLong(Hint::length).sum();
            Duration wait = rate.reserve(bytes, context.nowNanos());
            timer = context.environment().timers().after(wait, () -> log.read(hints, cells -> dispatch(hints, cells)));
        } else if (remainingInPass > 0 && queue.waiting() > 0) {
            timer = context.environment().timers().after(Duration.ZERO, this::next);
        } else {
            passEnded();
        }
    }

    private List<Hint> selectBatch() {
        HintDeliverySettings settings = context.settings().delivery();
        List<Hint> picked = new ArrayList<>();
        long bytes = 0;
        boolean isAlive = isAlive();
        Ring ring = ring();
        for (int checked = 0; checked < MAX_CHECKS_PER_TASK && remainingInPass > 0; checked++, remainingInPass--) {
            Hint hint = queue.first();
            if (hint == null || picked.size() == settings.maxBatchHints()) {
                break;
            }
            switch (nextAction(hint, ring, isAlive)) {
                case EXPIRE -> drop(hint, DropReason.EXPIRED);
                case WAIT -> queue.rotate();
                case DELIVER, REDIRECT -> {
                    if (!picked.isEmpty() && bytes + hint.length() > settings.maxBatchBytes()) {
                        return picked;
                    }
                    bytes += hint.length();
                    queue.markInFlight(hint);
                    picked.add(hint);
                }
            }
        }
        return picked;
    }

    private Action nextAction(Hint hint, Ring ring, boolean isAlive) {
        long timeoutMillis = context.settings().delivery().requestTimeout().toMillis();
        return HintDecisions.nextAction(
                ring,
                target,
                isAlive,
                context.partitionOf(hint.key()),
                hint.epoch(),
                context.window().admits(hint.version(), context.wallMillis(), timeoutMillis));
    }

    // ---- batches

    private void dispatch(List<Hint> hints, List<@Nullable Cell> cells) {
        if (isStopped) {
            return;
        }
        // The extra count keeps the batch from completing before this method has dispatched all hints.
        Batch current = new Batch(ring(), context.nowNanos(), hints.size() + 1);
        batch = current;
        boolean isAlive = isAlive();
        for (int i = 0; i < hints.size(); i++) {
            Hint hint = hints.get(i);
            Cell cell = cells.get(i);
            // Only a replica's start can convert an intent of format 7.
            if (cell == null || TransactionIntent.isIntent(cell)) {
                drop(hint, cell == null ? DropReason.DAMAGED : DropReason.EXPIRED);
                countDown(current);
                continue;
            }
            // Check again: the ring, liveness or time may have changed during the disk read.
            switch (nextAction(hint, current.ring, isAlive)) {
                case EXPIRE -> {
                    drop(hint, DropReason.EXPIRED);
                    countDown(current);
                }
                case WAIT -> {
                    queue.requeue(hint, false);
                    countDown(current);
                }
                case DELIVER -> send(current, hint, cell);
                case REDIRECT -> redirect(current, hint, cell);
            }
        }
        if (!current.sent.isEmpty()) {
            timer = context.environment()
                    .timers()
                    .after(context.settings().delivery().requestTimeout(), () -> timedOut(current));
        }
        countDown(current);
    }

    private void send(Batch current, Hint hint, Cell cell) {
        int partition = context.partitionOf(hint.key());
        long id = context.environment().calls().open((from, response) -> {
            if (from.equals(target) && response instanceof PeerReply reply) {
                context.environment().calls().close(reply.id());
                onReply(current, hint, cell, reply);
            }
        });
        context.counters().increment(HintCounter.IN_FLIGHT);
        long deadline = current.sentAtNanos
                + context.settings().delivery().requestTimeout().toNanos();
        current.sent.put(id, hint);
        current.sentBytes += hint.length();
        context.environment()
                .network()
                .send(
                        target,
                        new PeerRequest.Write(
                                id,
                                current.ring.ownershipEpoch(partition),
                                deadline,
                                hint.key(),
                                cell,
                                null,
                                PeerRequest.VoteWait.NONE));
    }

    private void onReply(Batch hintBatch, Hint hint, Cell cell, PeerReply reply) {
        hintBatch.sent.remove(reply.id());
        context.counters().add(HintCounter.IN_FLIGHT, -1);
        DeliveryResult result = HintDecisions.classify(reply, hintBatch.ring.epoch());
        if (result != DeliveryResult.DELIVERED) {
            context.counters().increment(HintCounter.REJECTIONS);
        }
        switch (result) {
            case DELIVERED -> {
                context.counters().increment(HintCounter.DELIVERED);
                delivered++;
                failures = 0;
                hintBatch.acknowledged++;
                queue.remove(hint);
                countDown(hintBatch);
            }
            case BUSY -> {
                hintBatch.wasOverloaded = true;
                queue.requeue(hint, true);
                countDown(hintBatch);
            }
            case RETRY_LATER -> {
                defer(hintBatch, hint);
                countDown(hintBatch);
            }
            case REJECTED -> {
                if (hint.countRejection() < context.settings().delivery().maxAttempts()) {
                    defer(hintBatch, hint);
                } else {
                    logDrop(reply);
                    drop(hint, DropReason.REFUSED);
                }
                countDown(hintBatch);
            }
            case NOT_A_REPLICA -> onNotAReplica(hintBatch, hint, cell);
        }
    }

    private void logDrop(PeerReply reply) {
        String line = "dropped a hint after repeated rejections by {}: {}";

        if (hasLoggedDrop) {
            LOG.debug(line, context.environment().ring().nameOf(target), reply);
        } else {
            // Warn only once, because every hint may fail the same way.
            hasLoggedDrop = true;
            LOG.warn(line, context.environment().ring().nameOf(target), reply);
        }
    }

    /** Moves a hint to the back of the queue for a later retry. */
    private void defer(Batch hintBatch, Hint hint) {
        hintBatch.hasDeferred = true;
        passFailed = true;
        queue.requeue(hint, false);
    }

    private void timedOut(Batch hintBatch) {
        List<Hint> unanswered = new ArrayList<>(hintBatch.sent.values());
        if (unanswered.isEmpty()) {
            return;
        }
        closeAll(hintBatch);
        hintBatch.wasOverloaded = true;
        for (Hint hint : unanswered.reversed()) {
            // The hint may have arrived, but delivery is idempotent.
            context.counters().increment(HintCounter.TIMEOUTS);
            queue.requeue(hint, true);
        }
        unanswered.forEach(hint -> countDown(hintBatch));
    }

    private void closeAll(Batch hintBatch) {
        hintBatch.sent.keySet().forEach(context.environment().calls()::close);
        context.counters().add(HintCounter.IN_FLIGHT, -hintBatch.sent.size());
        hintBatch.sent.clear();
    }

    /** Counts one hint as processed, and completes the batch after the last one. */
    private void countDown(Batch hintBatch) {
        if (--hintBatch.pending > 0) {
            return;
        }
        batch = null;
        Timers.cancel(timer);
        if (isStopped) {
            return;
        }
        if (hintBatch.wasOverloaded) {
            rate.onOverload();
            backOff();
        } else if (hintBatch.hasDeferred && hintBatch.acknowledged == 0) {
            backOff();
        } else {
            if (hintBatch.sentBytes > 0) {
                rate.onAcknowledged(hintBatch.sentBytes, context.nowNanos() - hintBatch.sentAtNanos);
            }
            next();
        }
    }

    private void backOff() {
        schedulePass(Phase.BACKING_OFF, context.backoff().after(failures++));
    }

    // ---- redirection

    private void onNotAReplica(Batch hintBatch, Hint hint, Cell cell) {
        if (hint.isRedirected()) {
            // The other owners already have their own copy of this hint.
            queue.remove(hint);
            countDown(hintBatch);
        } else {
            redirect(hintBatch, hint, cell);
        }
    }

    /**
     * Stores the hint for every other current and next owner, and then removes the original. Duplicates are harmless.
     */
    private void redirect(Batch hintBatch, Hint hint, Cell cell) {
        int partition = context.partitionOf(hint.key());
        Set<NodeId> owners = new LinkedHashSet<>(ring().owners(partition));
        owners.addAll(ring().nextOwners(partition));
        owners.remove(target);
        AtomicBoolean hasFailed = new AtomicBoolean();
        Runnable onPartDone = Countdown.of(owners.size() + 1, () -> {
            if (hasFailed.get()) {
                defer(hintBatch, hint);
            } else {
                context.counters().increment(HintCounter.REDIRECTED);
                queue.remove(hint);
            }
            countDown(hintBatch);
        });
        for (NodeId owner : owners) {
            redirection.store(owner, hint.key(), cell, isStored -> {
                hasFailed.compareAndSet(false, !isStored);
                onPartDone.run();
            });
        }
        onPartDone.run();
    }

    // ---- the end of a pass

    private void passEnded() {
        if (passEpoch == ring().epoch() && !passFailed) {
            checkedEpoch = passEpoch;
        }
        if (queue.isEmpty() || !(isAlive() || passFailed)) {
            phase = Phase.IDLE;
            failures = 0;
            hasLoggedDrop = false;
            if (delivered > 0) {
                LOG.info(
                        "delivered {} hints to {}",
                        delivered,
                        context.environment().ring().nameOf(target));
                delivered = 0;
            }
        } else if (passFailed) {
            backOff();
        } else {
            schedulePass(Phase.DELIVERING, Duration.ZERO);
        }
    }

    private void drop(Hint hint, DropReason reason) {
        queue.remove(hint);
        context.recordDrop(context.partitionOf(hint.key()), reason);
    }

    private Ring ring() {
        return context.environment().ring().current();
    }

    private boolean isAlive() {
        return context.environment().isAlive(target);
    }
}
