package io.murmur.datatypes.operation;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.spi.Loop;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The function of a transaction that runs the commits with one {@link Commit#lockId}. After a conflict, it replies and
 * pauses with its keys locked. The client's next run reads the locked values, and its commit resumes the transaction.
 *
 * <p>The locks only prevent starvation, because each commit still checks its results. Use this class on the shard's
 * event loop; the runs, which may use another one, never overlap with a pause.
 */
final class InteractiveTransaction implements TransactionRun.Task<Result> {

    /** A client waits for the reply to an attempt for its timeout divided by this number, and then tries elsewhere. */
    private static final int ATTEMPT_TIME_DIVISOR = 3;

    private static final long MAX_PAUSE_NANOS = Duration.ofSeconds(5).toNanos();

    /** A commit that waits for its result. */
    record Call(Commit commit, CommitCoordinator.Task task, Consumer<Result> reply) {}

    private final Loop loop;
    private final Clock clock;
    private final AtomicExecutor executor;
    private final Map<Long, Pause> pauses;
    private final Set<Key> keys;
    private final long sinceNanos;
    private final long attemptNanos;
    private volatile long deadlineNanos;

    /** The commit that is being run. Null during a pause, and after a pause that has ended without a usable commit. */
    private @Nullable Call call;

    /**
     * Creates the function.
     *
     * @param pauses the shard's current pauses by lock id, which this object updates
     */
    InteractiveTransaction(
            Loop loop, Clock clock, AtomicExecutor executor, Map<Long, Pause> pauses, Call first, long sinceNanos) {
        this.loop = loop;
        this.clock = clock;
        this.executor = executor;
        this.pauses = pauses;
        this.keys = new LinkedHashSet<>(first.task().keys());
        this.sinceNanos = sinceNanos;
        this.deadlineNanos = first.commit().deadlineNanos();
        this.attemptNanos = (deadlineNanos - sinceNanos) / ATTEMPT_TIME_DIVISOR;
        this.call = first;
    }

    /** Returns the deadline of the latest commit. Thread-safe. */
    long deadlineNanos() {
        return deadlineNanos;
    }

    @Override
    public boolean isInteractive() {
        return true;
    }

    @Override
    public Result run(TransactionRun run) {
        Call current = call;
        if (current == null) {
            return new ClientReply.Committed(List.of());
        }
        Result result = current.task().run(run);
        // Do not pause if a retry has recorded the conflict, because pausing would discard that write. Do not pause
        // either if the client has probably moved to another node.
        if (!(result instanceof ClientReply.Conflict)
                || !run.writtenKeys().isEmpty()
                || clock.monotonicNanos() - sinceNanos > attemptNanos) {
            return result;
        }
        Map<Key, Cell> cells = keys.stream().collect(Collectors.toMap(key -> key, run::get));
        throw new RunResult.Pause(() -> pause(current, result, cells)).toException();
    }

    private CompletableFuture<List<Key>> pause(Call conflicted, Result conflict, Map<Key, Cell> cells) {
        call = null;
        executor.unpin();
        Pause pause = new Pause(conflicted.commit(), cells);
        pauses.put(conflicted.commit().lockId(), pause);
        conflicted.reply().accept(conflict);
        return pause.ended;
    }

    /** Passes the transaction's outcome to the commit that waits for it, if any. */
    void complete(Result result) {
        if (call != null) {
            call.reply().accept(result);
        }
    }

    /** The wait for the client's next commit. */
    final class Pause {
        private final CompletableFuture<List<Key>> ended = new CompletableFuture<>();
        private final Commit conflicted;
        private final Map<Key, Cell> cells;
        private final Timer expiry;

        private Pause(Commit conflicted, Map<Key, Cell> cells) {
            this.conflicted = conflicted;
            this.cells = cells;
            this.expiry = loop.timers().after(Duration.ofNanos(Math.min(attemptNanos, MAX_PAUSE_NANOS)), this::end);
        }

        /** Returns the value or tombstone of a key, or null if it is not locked. Thread-safe. */
        @Nullable
        Cell cell(Key key) {
            return cells.get(key);
        }

        /**
         * Resumes the transaction with the client's next commit. If that commit has another level or too many keys,
         * releases the locks instead and returns false.
         */
        boolean tryResume(Function<AtomicExecutor, Call> newCall) {
            Call next = newCall.apply(executor);
            keys.addAll(next.task().keys());
            boolean fits =
                    next.commit().level().equals(conflicted.level()) && keys.size() <= TransactionFunction.MAX_KEYS;
            if (fits) {
                call = next;
                deadlineNanos = next.commit().deadlineNanos();
            }
            end();
            return fits;
        }

        private void end() {
            expiry.cancel();
            pauses.remove(conflicted.lockId(), this);
            ended.complete(call == null ? List.of() : call.task().keys());
        }
    }
}
