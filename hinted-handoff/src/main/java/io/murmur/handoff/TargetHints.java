package io.murmur.handoff;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Admits, stores and expires the hints for one target node. */
final class TargetHints {

    /**
     * Cells of at least this size are not hinted for a live node. That node is probably overloaded, and a hint would
     * add load there and on the local disk. Anti-entropy repairs such cells later.
     */
    private static final int LARGE_CELL_BYTES = 64 << 10;

    /** Maximum number of expired hints dropped before yielding to the event loop. */
    private static final int MAX_EXPIRED_PER_TASK = 1_000;

    private final HintContext context;
    private final NodeId target;
    private final HintLog log;
    private final HintDelivery delivery;
    private final HintTokenBucket liveTargetLimit;

    /** When the target was first seen down, or null while it is alive. */
    private @Nullable Long downSinceNanos;

    /** The timer that continues dropping expired hints. */
    private @Nullable Timer expiryTimer;

    /** Write time of the oldest hint found at startup, or null if there was none. */
    private @Nullable Long oldestFoundMillis;

    TargetHints(HintContext context, NodeId target, HintDelivery.Redirection redirection) {
        HintSettings settings = context.settings();
        this.context = context;
        this.target = target;
        this.log = new HintLog(context, target);
        this.delivery = new HintDelivery(context, target, log, redirection);
        this.liveTargetLimit = new HintTokenBucket(
                settings.liveTargetHintsPerSecond(), settings.liveTargetBytesPerSecond(), context.nowNanos());
    }

    NodeId target() {
        return target;
    }

    HintLog log() {
        return log;
    }

    /**
     * Stores a hint, unless it exceeds a limit.
     *
     * @param isRedirected whether the hint was originally for another target; if so, this target's liveness is ignored
     */
    void store(Key key, Cell cell, boolean isRedirected, Consumer<Boolean> callback) {
        updateLiveness();
        long epoch = context.environment().ring().current().epoch();
        HintFormat.Payload payload = new HintFormat.Payload(key, cell, epoch, isRedirected);
        DropReason dropReason = dropReason(cell, isRedirected);
        if (dropReason != null) {
            drop(payload, dropReason, callback);
            return;
        }
        int cellHash = cell.hashCode();
        switch (log.queue().comparison(key, cell.version(), cellHash)) {
            case COVERED -> callback.accept(true);
            case AMBIGUOUS -> drop(payload, DropReason.AMBIGUOUS, callback);
            case NEWER -> append(payload, cellHash, callback);
        }
    }

    private @Nullable DropReason dropReason(Cell cell, boolean isRedirected) {
        if (!context.window().admits(cell.version(), context.wallMillis(), 0)) {
            return DropReason.EXPIRED;
        }
        Long downSince = downSinceNanos;
        if (isRedirected) {
            return null;
        }
        if (downSince == null) {
            return cell.weightBytes() >= LARGE_CELL_BYTES ? DropReason.TARGET_IS_ALIVE : null;
        }
        return context.window().isShorterThan(context.nowNanos() - downSince) ? DropReason.AWAY_TOO_LONG : null;
    }

    private void append(HintFormat.Payload payload, int cellHash, Consumer<Boolean> callback) {
        byte[] hint = payload.toBytes();
        int bytes = HintFormat.recordBytes(hint.length);
        DropReason dropReason =
                context.usage().checkLimits(context.settings().bounds(), log.bytes(), bytes, payload.isRedirected());
        if (dropReason == null
                && downSinceNanos == null
                && !payload.isRedirected()
                && !liveTargetLimit.tryAcquire(bytes, context.nowNanos())) {
            dropReason = DropReason.TARGET_IS_ALIVE;
        }
        if (dropReason != null) {
            drop(payload, dropReason, callback);
        } else {
            log.append(payload, cellHash, hint, callback);
        }
    }

    private void drop(HintFormat.Payload payload, DropReason reason, Consumer<Boolean> callback) {
        context.recordDrop(
                context.environment().ring().current().partitionOf(payload.key().slot()), reason);
        callback.accept(false);
    }

    /** Records whether the target is down, and since when. */
    private void updateLiveness() {
        if (context.environment().isAlive(target)) {
            downSinceNanos = null;
        } else if (downSinceNanos == null) {
            downSinceNanos = context.nowNanos();
        }
    }

    /** Registers a file found at startup. Called on the replay thread, before {@link #start}. */
    void recovered(String name, long size, List<HintFormat.ParsedRecord> hints, long durableBytes) {
        log.recovered(name, size, hints, durableBytes);
        for (HintFormat.ParsedRecord recovered : hints) {
            HintFormat.Payload payload = recovered.payload();
            if (payload != null) {
                long writtenMillis = payload.cell().version().wallMillis();
                oldestFoundMillis =
                        oldestFoundMillis == null ? writtenMillis : Math.min(oldestFoundMillis, writtenMillis);
            }
        }
    }

    /** Starts accepting hints. If the target is down, its downtime is estimated from the oldest replayed hint. */
    void start() {
        Long oldest = oldestFoundMillis;
        if (oldest != null && !context.environment().isAlive(target)) {
            long agoMillis = Math.max(0, context.wallMillis() - oldest);
            downSinceNanos =
                    context.nowNanos() - Math.min(agoMillis, context.window().millis()) * 1_000_000;
        }
        log.start();
    }

    /** Runs expiry, file cleanup and delivery. Called once per second. */
    void tick() {
        updateLiveness();
        dropExpired();
        log.refillQueue();
        log.deleteFilesIfEmpty();
        delivery.startIfNeeded();
    }

    /**
     * Drops expired hints from the front of the queue. This can miss requeued hints, but every hint is checked again
     * before it is sent.
     */
    private void dropExpired() {
        Timers.cancel(expiryTimer);
        HintQueue queue = log.queue();
        for (int dropped = 0; dropped < MAX_EXPIRED_PER_TASK; dropped++) {
            Hint first = queue.first();
            if (first == null || context.window().admits(first.version(), context.wallMillis(), 0)) {
                return;
            }
            queue.remove(first);
            context.recordDrop(
                    context.environment()
                            .ring()
                            .current()
                            .partitionOf(first.key().slot()),
                    DropReason.EXPIRED);
        }
        // Yield to the event loop before dropping more.
        expiryTimer = context.environment().timers().after(Duration.ZERO, this::dropExpired);
    }

    void ringChanged() {
        delivery.ringChanged();
    }

    /** Returns whether this object can be discarded without losing state. */
    boolean isUnused() {
        boolean mayReturn =
                downSinceNanos != null && context.environment().ring().current().member(target) != null;
        return !mayReturn && log.isIdle() && log.queue().isEmpty() && delivery.isIdle();
    }

    void stop(Runnable callback) {
        Timers.cancel(expiryTimer);
        delivery.stop();
        log.close(callback);
    }

    HintedNode report() {
        HintQueue queue = log.queue();
        Hint first = queue.first();
        return new HintedNode(
                target,
                downSinceNanos == null,
                log.size(),
                queue.bytes(),
                queue.inFlight(),
                first == null ? null : first.version().wallMillis(),
                !delivery.isIdle(),
                delivery.bytesPerSecond());
    }
}
