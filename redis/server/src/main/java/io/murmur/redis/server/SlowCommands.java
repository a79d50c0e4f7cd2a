package io.murmur.redis.server;

import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.SlowRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.spi.timing.RequestTimes;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a connection's commands wait for their start, and adds the slow ones to the {@link SlowLog}.
 * Confined to the connection's event loop.
 */
final class SlowCommands {

    private final SlowLog log;
    private final ClientSession session;
    private final LongSupplier nanoTime;

    /** Since when the commands that have been received, and have not started, count as queued. */
    private long arrivalNanos;

    private boolean shouldResetArrival = true;

    /** When the large request that is being received began to wait for memory, or null if it is not waiting. */
    private @Nullable Long memorySinceNanos;

    private long memoryWaitNanos;

    /** The arrival time of the last logged command that was slow only because it was queued, or null. */
    private @Nullable Long loggedArrivalNanos;

    SlowCommands(SlowLog log, ClientSession session, LongSupplier nanoTime) {
        this.log = log;
        this.session = session;
        this.nanoTime = nanoTime;
    }

    /**
     * Counts queueing from the next {@link #onIteration} on. Call it when input has arrived, and after a wait that the
     * client has caused.
     */
    void resetArrival() {
        shouldResetArrival = true;
    }

    /** Notes that the event loop starts processing the connection's input. */
    void onIteration(long nowNanos) {
        if (shouldResetArrival) {
            shouldResetArrival = false;
            arrivalNanos = nowNanos;
        }
    }

    /** Notes whether reading has stopped until a large request gets memory. */
    void setWaitingForMemory(boolean isWaiting) {
        if (isWaiting && memorySinceNanos == null) {
            memorySinceNanos = nanoTime.getAsLong();
        } else if (!isWaiting && memorySinceNanos != null) {
            memoryWaitNanos += nanoTime.getAsLong() - memorySinceNanos;
            memorySinceNanos = null;
        }
    }

    /** Sets the arrival time of a command that is about to start, or to join a batch. */
    void onAdded(PendingCommand command) {
        if (command.reservedBytes() > 0) {
            command.setArrivalNanos(arrivalNanos - memoryWaitNanos);
            memoryWaitNanos = 0;
        } else {
            command.setArrivalNanos(arrivalNanos);
        }
    }

    /** Returns whether parts of a reply will be read while it is sent. */
    static boolean isStreamed(Reply reply) {
        if (reply instanceof Reply.Array array) {
            for (Reply item : array.items()) {
                if (isStreamed(item)) {
                    return true;
                }
            }
        } else if (reply instanceof Reply.NestedPairs nested) {
            return nested.map().pairs().stream().map(Map.Entry::getValue).anyMatch(SlowCommands::isStreamed);
        }
        return reply instanceof Reply.Streamed;
    }

    /**
     * Logs a command if it was slow.
     *
     * @param durationNanos the time since its start, without the time for which it was blocked
     * @param isStreamed whether to decide only when its reply has been sent
     */
    void onCompleted(PendingCommand command, long durationNanos, boolean isStreamed) {
        if (isStreamed) {
            command.whenStreamed(streamNanos -> onCompleted(command, durationNanos + streamNanos, false));
            return;
        }
        ResolvedCommand resolved = command.resolved();
        if (resolved == null || !log.isSlow(command.queuedNanos() + durationNanos)) {
            return;
        }
        RequestTimes running = command.finish(durationNanos);
        RequestTimes times = running.afterQueueing(command.queuedNanos());
        if (running.nanos() < log.thresholdNanos() && times.nanos() >= log.thresholdNanos()) {
            // The rest of a pipeline would push the command that has delayed it out of the log.
            if (loggedArrivalNanos != null && loggedArrivalNanos == command.arrivalNanos()) {
                return;
            }
            loggedArrivalNanos = command.arrivalNanos();
        }
        log.add(SlowRequest.of(resolved, session), times);
    }
}
