package io.murmur.quorum.transaction;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Failure.Timeout.Cause;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.spi.Publisher;
import io.murmur.spi.Publisher.Reservation;
import io.murmur.spi.Requester;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.TransactionView;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One transaction request from arrival to completion. It may be part of several {@link Transaction}s before one
 * commits.
 *
 * @param <R> the result type of the function
 */
final class TransactionCall<R> implements WaitRecorder {

    static final Failure TOO_MANY_KEYS = new Failure.BadRequest("a transaction or script can access at most "
            + TransactionFunction.MAX_KEYS + " keys; it had no effect, so split it into smaller steps");

    static final Failure IN_DOUBT = Failure.Timeout.of(Cause.COMMIT).withEffect(Effect.UNKNOWN);

    /** The time after which even a request that makes progress fails. */
    private static final long MAX_NANOS = Duration.ofMinutes(1).toNanos();

    /** The interval at which a slow request checks whether it may continue. */
    private static final long CHECK_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

    private static final Logger LOG = LoggerFactory.getLogger(TransactionCall.class);

    private final CallContext context;
    private final AtomicRequest.Transaction<R> request;
    private final Consistency level;
    private final Version priority;
    private final Consumer<CasOutcome<R>> callback;
    private final Set<Key> declaredKeys;
    private Set<Key> discoveredKeys = Set.of();
    private @Nullable Transaction transaction;

    private Timer deadline;
    private final WaitRecorder waits;
    private final long submittedNanos;

    /** The request's age when it was last seen to make progress. */
    private long progressNanos;

    private @Nullable R result;
    private Runnable onCommit = () -> {};
    private @Nullable Failure rejection;
    private int wrongRuns;
    private int failedAttempts;

    private boolean isGrouped;
    private boolean hasReadBlindKey;
    private boolean isInDoubt;
    private boolean isAwaitingPartition;

    /** Whether a conflict has aborted an attempt. All waits of the later attempts are attributed to that conflict. */
    private volatile boolean isRepeated;

    /** Whether the request has completed. Also read by the thread that runs the function. */
    private volatile boolean isCompleted;

    /** The tasks that wait for the end of the current run; null between runs. */
    private @Nullable List<Runnable> afterRun;

    TransactionCall(
            CallContext context,
            AtomicRequest.Transaction<R> request,
            Consistency level,
            Version priority,
            Consumer<CasOutcome<R>> callback) {
        this.context = context;
        this.request = request;
        this.level = level;
        this.priority = priority;
        this.callback = callback;
        this.waits = request.requester().waits();
        this.submittedNanos = context.now();
        this.declaredKeys = ImmutableSet.copyOf(request.keys());
        long timeoutNanos = request.deadlineNanos() - request.sinceNanos();
        this.deadline = scheduleCheck(
                request.sinceNanos() + Math.min(timeoutNanos, Requester.MIN_CLIENT_TIMEOUT_NANOS) - submittedNanos);
        context.transactionStarted();
    }

    /** Returns the declared keys, and the others that the last run has used. */
    Set<Key> keys() {
        return discoveredKeys.isEmpty() ? declaredKeys : Sets.union(declaredKeys, discoveredKeys);
    }

    void setDiscoveredKeys(Set<Key> keys) {
        discoveredKeys = declaredKeys.containsAll(keys) ? Set.of() : keys;
    }

    Consistency level() {
        return level;
    }

    /** Returns the arrival time on the hybrid clock. */
    Version priority() {
        return priority;
    }

    boolean isInteractive() {
        return request.function().isInteractive();
    }

    /** Returns whether the request may be part of an {@linkplain LockPhase optimistic} attempt. */
    boolean mayBeOptimistic() {
        return !isRepeated && !request.function().needsMajorityLocks();
    }

    /** Returns whether the request's keys need not be read. */
    boolean isBlind() {
        return !hasReadBlindKey && request.function().isBlind();
    }

    /** Notes that a run has depended on a key that was not read. */
    void onBlindKeyRead() {
        hasReadBlindKey = true;
    }

    int wrongRuns() {
        return wrongRuns;
    }

    void countWrongRun() {
        wrongRuns++;
    }

    /**
     * Counts an attempt that has failed, as opposed to having yielded to an older transaction, and returns the number
     * of such attempts.
     */
    int countFailedAttempt() {
        return ++failedAttempts;
    }

    boolean hasFailedAttempt() {
        return failedAttempts > 0;
    }

    void setTransaction(@Nullable Transaction current) {
        if (isAwaitingPartition) {
            recordWait(WaitCause.REPLICA, context.now());
        }
        transaction = current;
        isAwaitingPartition = false;
    }

    /** Leaves the current transaction to wait until a partition responds. */
    void awaitPartition() {
        transaction = null;
        isAwaitingPartition = true;
    }

    /** Returns whether the request shares its transaction with requests for unrelated keys. */
    boolean isGrouped() {
        return isGrouped;
    }

    void setGrouped(boolean grouped) {
        isGrouped = grouped;
    }

    /** Sets whether the changes may take effect, which a failure must report. */
    void setInDoubt(boolean inDoubt) {
        isInDoubt = inDoubt;
    }

    // ---- waits

    /** Records a wait of the request's transaction, from the time at which the request was submitted. Thread-safe. */
    @Override
    public void addWait(WaitCause cause, long fromNanos, long toNanos) {
        waits.addWait(
                isRepeated ? WaitCause.CONFLICT : cause,
                fromNanos - submittedNanos > 0 ? fromNanos : submittedNanos,
                toNanos);
    }

    @Override
    public void addTrace(Supplier<Trace> trace) {
        waits.addTrace(trace);
    }

    /** Records the time since the request's last recorded wait, or else since it was submitted. */
    void recordWait(WaitCause cause, long nowNanos) {
        addWait(cause, submittedNanos, nowNanos);
    }

    void markRepeated() {
        isRepeated = true;
    }

    boolean isRepeated() {
        return isRepeated;
    }

    // ---- running the function

    /** Runs the function, and then {@code onDone} on this shard, possibly before returning. */
    void run(TransactionView view, TransactionRouter router, Runnable onDone) {
        Invariants.check(afterRun == null, "two runs of a transaction function overlap");
        List<Runnable> tasks = new ArrayList<>(List.of(onDone));
        afterRun = tasks;
        CompletableFuture<R> future = start(view);
        Runnable end = () -> {
            result = future.state() == Future.State.SUCCESS ? future.resultNow() : null;
            rejection = result == null
                    ? new Failure.BadRequest("internal error in a transaction; see the node's log")
                    : null;
            if (future.state() == Future.State.FAILED && !(future.exceptionNow() instanceof CancellationException)) {
                LOG.error("the function of a transaction failed; failing only its request", future.exceptionNow());
            }
            afterRun = null;
            tasks.forEach(Runnable::run);
        };
        if (future.isDone()) {
            end.run();
        } else {
            var _ = future.whenComplete((value, thrown) -> router.execute(end));
        }
    }

    private CompletableFuture<R> start(TransactionView view) {
        try {
            return request.function().run(view);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Runs a task now, or when the function has returned. */
    void whenIdle(Runnable task) {
        if (afterRun == null) {
            task.run();
        } else {
            afterRun.add(task);
        }
    }

    /** Makes the last run end with a failure instead of its result. */
    void reject(Failure failure) {
        rejection = failure;
    }

    boolean isRejected() {
        return rejection != null;
    }

    /**
     * Gives the writes of the last run a new message stamp, if the run publishes pub/sub messages. On entry, each cell
     * must have the stamp of the cell that it replaces.
     */
    void stampMessages(Map<Key, Cell> writes) {
        onCommit = () -> {};
        Key first = Iterables.getFirst(writes.keySet(), null);
        Publisher publisher = first == null ? null : request.requester().publisher(first);
        if (publisher != null) {
            LongStream replaced = writes.values().stream().mapToLong(Cell::messageStamp);
            Reservation messages = publisher.reserve(context.firstStamp(), replaced);
            writes.replaceAll((key, cell) -> cell.withMessageStamp(messages.stamp()));
            onCommit = messages.onCommit();
        }
    }

    // ---- completion

    private Timer scheduleCheck(long delayNanos) {
        return context.timers().after(delayNanos, () -> {
            if (isPending()) {
                deadline = scheduleCheck(CHECK_INTERVAL_NANOS);
            }
        });
    }

    /**
     * Returns whether the request may still take effect, and fails it otherwise. A large transaction outlives its
     * deadline while its client waits. It may then stall for a quarter of the time for which it has made progress, so
     * that a short pause does not waste its work.
     */
    boolean isPending() {
        if (isCompleted) {
            return false;
        }
        long now = context.now();
        long elapsedNanos = now - request.sinceNanos();
        boolean isInTime = request.deadlineNanos() - now > 0;
        if (isInTime && elapsedNanos < Requester.MIN_CLIENT_TIMEOUT_NANOS) {
            return true;
        }
        progressNanos = transaction == null || transaction.isStalled() ? progressNanos : elapsedNanos;
        boolean mayWait = isInTime
                || (elapsedNanos - progressNanos <= progressNanos / 4
                        && elapsedNanos < MAX_NANOS
                        && request.requester().isClientWaiting());
        // The check of mayStart guards only new versions, and a transaction whose decision is in flight needs none.
        if (!mayWait || (!isInDoubt && !context.times().mayStart(request.sinceNanos(), now, request.requester()))) {
            fail(Failure.Timeout.of(timeoutCause()));
        }
        return !isCompleted;
    }

    private Cause timeoutCause() {
        if (transaction == null) {
            return isAwaitingPartition ? Cause.MAJORITY : Cause.LOCKS;
        }
        if (transaction.isStalled()) {
            return Cause.MAJORITY;
        }
        return transaction.isWaitingForLocks() || failedAttempts > 0 ? Cause.LOCKS : Cause.EXECUTION;
    }

    boolean isCompleted() {
        return isCompleted;
    }

    /** Reports the outcome of the last run, whose transaction has committed. */
    void complete(Version version, int holders) {
        isInDoubt = false;
        if (rejection != null) {
            fail(rejection);
        } else if (!isCompleted) {
            onCommit.run();
            end(new CasOutcome.Done<>(Objects.requireNonNull(result), version, holders));
        }
    }

    /** Fails the request, reporting an unknown effect if it is in doubt and no effect otherwise. */
    void fail(Failure failure) {
        end(new CasOutcome.Failed<>(
                isInDoubt
                        ? QuorumFailures.withUnknownEffect(failure, IN_DOUBT)
                        : QuorumFailures.withoutEffect(failure)));
    }

    private void end(CasOutcome<R> outcome) {
        if (isCompleted) {
            return;
        }
        isCompleted = true;
        deadline.cancel();
        if (isAwaitingPartition) {
            recordWait(WaitCause.REPLICA, context.now());
        } else if (transaction != null && outcome instanceof CasOutcome.Failed<R>) {
            transaction.recordCurrentWait(this);
        }
        context.counters()
                .increment(
                        outcome instanceof CasOutcome.Done<R>
                                ? QuorumCounter.TRANSACTIONS
                                : QuorumCounter.TRANSACTIONS_FAILED);
        whenIdle(() -> {
            context.transactionEnded();
            try {
                callback.accept(outcome);
            } catch (RuntimeException e) {
                LOG.error("the callback of a transaction threw an exception", e);
            }
        });
    }
}
