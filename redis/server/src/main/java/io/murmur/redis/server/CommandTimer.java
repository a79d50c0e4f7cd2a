package io.murmur.redis.server;

import io.murmur.model.sketch.HotKeySketch;
import io.murmur.redis.monitor.CommandObserver;
import io.murmur.redis.monitor.KeyAccesses;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ResolvedCommand;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Times a connection's commands. Consecutive executions of the same command that complete synchronously are timed as
 * one batch, which needs only one clock reading. Confined to the connection's event loop.
 */
final class CommandTimer {

    private final Statistics statistics;
    private final CommandObserver observer;
    private final ClientSession session;
    private final HotKeySketch hotKeys;

    private final SlowCommands slowCommands;
    private final LongSupplier nanoTime;
    private long lastNanos;
    /** The last command of the current batch, or null if the batch is empty. */
    private @Nullable PendingCommand lastInBatch;

    private int batchSize;
    private int batchFailures;
    /** Maximum batch size. It is bounded because command deadlines are measured from the start of the batch. */
    private int maxBatchSize = 1;

    private long tick;
    /** Whether {@code MONITOR} or {@code HOTKEYS} needs to see every command. */
    private boolean isMonitored;

    /** The size of the last request and its reply. Only updated while every command is recorded. */
    private long netBytes;

    private boolean isQueued;

    CommandTimer(Statistics statistics, ClientSession session, SlowCommands slowCommands, LongSupplier nanoTime) {
        this.slowCommands = slowCommands;
        this.nanoTime = nanoTime;
        this.lastNanos = nanoTime.getAsLong();
        this.statistics = statistics;
        this.observer = statistics.observer();
        this.session = session;
        this.hotKeys = session.connection().hotKeys();
    }

    /** Returns the most recent {@link System#nanoTime} reading. */
    long lastNanos() {
        return lastNanos;
    }

    /** Reads the clock and the monitoring settings when the event loop starts processing this connection. */
    void startIteration() {
        readClock();
        slowCommands.onIteration(lastNanos);
        isMonitored = observer.recordsAll();
        maxBatchSize = isMonitored ? 1 : observer.maxBatchSize();
        tick = observer.currentTick();
    }

    private void readClock() {
        lastNanos = nanoTime.getAsLong();
    }

    /** Records that a command is about to run or be queued, and returns its start time. */
    long onStarted(ResolvedCommand next) {
        if (lastInBatch != null
                && !next.command()
                        .equals(Objects.requireNonNull(lastInBatch.resolved()).command())) {
            endBatch();
        }
        KeyAccesses.count(next, hotKeys, lastNanos);
        isQueued = session.transaction().shouldQueue(next.command());
        if (isMonitored && !isQueued) {
            publishToMonitors(next, false);
        }
        return lastNanos;
    }

    /** Records the completion of a command. */
    void onCompleted(PendingCommand command, Reply reply) {
        int failures = 0;
        if (reply instanceof Reply.Failed failed) {
            failures = 1;
            statistics.failed(failed.text());
        }
        ResolvedCommand resolved = command.resolved();
        if (resolved == null) {
            return;
        }
        if (isMonitored) {
            netBytes = resolved.request().wireBytes() + ReplyWriter.wireBytesOf(reply);
        }
        boolean isStreamed = SlowCommands.isStreamed(reply);
        if (!command.isInHandler()) {
            record(command, 1, elapsedNanos(command), failures, isStreamed);
        } else if (!isQueued) {
            lastInBatch = command;
            batchSize++;
            batchFailures += failures;
            if (isStreamed || batchSize >= maxBatchSize || observer.currentTick() != tick) {
                endBatch(isStreamed);
            }
        }
    }

    /** Records a command whose client has disconnected, possibly because the command was slow. */
    void onCompletedAfterClose(PendingCommand command) {
        slowCommands.onCompleted(command, elapsedNanos(command), false);
    }

    /** Returns the duration of a command that has completed asynchronously, without the time for which it was blocked. */
    private long elapsedNanos(PendingCommand command) {
        readClock();
        long blockedNanos = session.takeWaitedNanos();
        if (blockedNanos > 0) {
            slowCommands.resetArrival();
        }
        return lastNanos - command.startNanos() - blockedNanos;
    }

    void endBatch() {
        endBatch(false);
    }

    private void endBatch(boolean isLastStreamed) {
        PendingCommand last = lastInBatch;
        if (last == null) {
            return;
        }
        long startNanos = lastNanos;
        readClock();
        record(last, batchSize, lastNanos - startNanos, batchFailures, isLastStreamed);
        lastInBatch = null;
        batchSize = 0;
        batchFailures = 0;
        tick = observer.currentTick();
    }

    private void record(PendingCommand pending, int calls, long durationNanos, int failures, boolean isStreamed) {
        ResolvedCommand last = Objects.requireNonNull(pending.resolved());
        statistics.of(last.command()).record(calls, durationNanos, failures);
        slowCommands.onCompleted(pending, durationNanos, isStreamed);
        if (isMonitored) {
            observer.hotKeys().add(last, durationNanos, netBytes);
            publishToMonitors(last, true);
        }
    }

    /**
     * Sends a command to monitors. As in Redis, {@code EXEC} appears after its queued commands, and other commands
     * appear before they run.
     */
    private void publishToMonitors(ResolvedCommand command, boolean hasEnded) {
        if (command.command().name().equals("exec") == hasEnded) {
            observer.monitors().publish(command, session.connection().address());
        }
    }
}
