package io.murmur.redis.keyspace;

import io.murmur.datatypes.page.RunResult;
import io.murmur.model.Units;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.CommandWorkerPool;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Selects the thread and the time limit for the scripts of one transaction, so that they delay no other commands.
 *
 * <p>Scripts start on the event loop, or in {@link CommandWorkerPool#SHORT_SCRIPTS} if other scripts have used up their
 * {@link LoopShare}. Both places have a short limit. A script that exceeds it, or needs a worker for another reason,
 * starts again in {@link CommandWorkerPool#SLOW_SCRIPTS}.
 *
 * <p>The runs of a transaction move between threads, but never overlap.
 */
public final class ScriptPlacement {

    private static final Duration SHORT_LIMIT = Duration.ofMillis(10);

    /** The limit of a slow script. Redis accepts {@code SCRIPT KILL} after the same time. */
    private static final Duration SLOW_LIMIT = Duration.ofSeconds(5);

    /** The time after which a transaction with many short scripts counts as slow. */
    private static final long MAX_SHORT_TOTAL_NANOS = Duration.ofMillis(200).toNanos();

    private static final ThreadLocal<LoopShare> LOOP_SHARES =
            ThreadLocal.withInitial(() -> new LoopShare(System.nanoTime()));

    private enum Place {
        NO_SCRIPT_YET,
        EVENT_LOOP,
        SHORT_SCRIPTS,
        SLOW_SCRIPTS
    }

    private final Supplier<LoopShare> loopShare;
    private Place place = Place.NO_SCRIPT_YET;
    private long startNanos;
    private long shortTotalNanos;

    ScriptPlacement() {
        this(LOOP_SHARES::get);
    }

    ScriptPlacement(Supplier<LoopShare> loopShare) {
        this.loopShare = loopShare;
    }

    /** Returns the pool for the transaction's next run on a worker. */
    CommandWorkerPool workers() {
        return switch (place) {
            case NO_SCRIPT_YET -> CommandWorkerPool.COMMANDS;
            case SHORT_SCRIPTS -> CommandWorkerPool.SHORT_SCRIPTS;
            case EVENT_LOOP, SLOW_SCRIPTS -> CommandWorkerPool.SLOW_SCRIPTS;
        };
    }

    /**
     * Admits a script to the calling thread, or throws an exception that restarts the transaction on another. Call
     * {@link #end} after the script.
     *
     * @return the script's limit of CPU time, in nanoseconds
     */
    public long start(boolean isOnWorker) {
        startNanos = System.nanoTime();
        if (!isOnWorker) {
            if (place == Place.SHORT_SCRIPTS || place == Place.SLOW_SCRIPTS) {
                throw moveTo(place);
            }
            if (!loopShare.get().isAvailable(startNanos)) {
                throw moveTo(Place.SHORT_SCRIPTS);
            }
            place = Place.EVENT_LOOP;
        } else if (place == Place.EVENT_LOOP) {
            place = Place.SLOW_SCRIPTS;
        } else if (place == Place.NO_SCRIPT_YET
                || (place == Place.SHORT_SCRIPTS && shortTotalNanos > MAX_SHORT_TOTAL_NANOS)) {
            throw moveTo(Place.SLOW_SCRIPTS);
        }
        return (place == Place.SLOW_SCRIPTS ? SLOW_LIMIT : SHORT_LIMIT).toNanos();
    }

    /** Records that the admitted script has ended, with any outcome. */
    public void end() {
        long endNanos = System.nanoTime();
        if (place == Place.EVENT_LOOP) {
            loopShare.get().add(startNanos, endNanos);
        } else {
            shortTotalNanos += endNanos - startNanos;
        }
    }

    /** Returns the exception to throw for a script that has exceeded its limit. Call it after {@link #end}. */
    public RuntimeException onLimitExceeded() {
        return place == Place.SLOW_SCRIPTS
                ? new CommandException("ERR the script exceeded the time limit of " + Units.duration(SLOW_LIMIT)
                        + "; split it into smaller steps")
                : moveTo(Place.SLOW_SCRIPTS);
    }

    private RuntimeException moveTo(Place next) {
        place = next;
        return new RunResult.NeedWorker().toException();
    }
}
