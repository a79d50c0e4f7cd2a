package io.murmur.client.internal.transaction;

import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.TransactionContext;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.CommitSessions;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.transaction.ConflictQueues.Signal;
import io.murmur.client.internal.transaction.ConflictQueues.Subject;
import io.murmur.client.internal.transaction.ConflictQueues.Ticket;
import io.murmur.client.internal.transaction.SharedCommit.Invitation;
import io.murmur.model.NameFormat;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.ClientRequest.Step;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The runs of one transaction. The first run commits on its own. If that conflicts, or would conflict with this
 * client's other transactions, the further runs lead or follow a {@link SharedCommit}, and end by the deadline. There
 * is no backoff, which would favour the clients that have just won. Confined to the calling thread.
 */
final class TransactionRuns<T extends @Nullable Object> {

    /** The number of runs before one that has locks. Locking earlier would keep more commits from sharing a batch. */
    private static final int OPTIMISTIC_RUNS = 3;

    /** No run starts in the last tenth of the timeout, where its commit would probably have an unknown outcome. */
    private static final int RESERVE_DIVISOR = 10;

    /** A leader that makes no progress for this fraction of a waiter's timeout loses its place. */
    private static final int STALL_DIVISOR = 3;

    private static final int MAX_FOLLOWERS = 255;
    private static final long MAX_GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final CacheRequests requests;
    private final TransactionRequests sender;
    private final ConflictQueues queues;
    private final CommitSessions sessions;
    private final Function<TransactionContext, T> function;
    private final long timeoutNanos;
    private final long deadlineNanos;

    private @Nullable Ticket ticket;
    private int conflicts;
    private int maxFollowers = MAX_FOLLOWERS;

    /** All runs use one session, because its completion record is among the locked keys. */
    private @Nullable CommitId lastCommit;

    /** The result of a run, or the exception that it has thrown. */
    private record Run<T extends @Nullable Object>(
            @Nullable T result, @Nullable Throwable thrown) {

        /** Rethrows even a checked exception as it is, because Kotlin's functions throw those. */
        @SuppressWarnings({"unchecked", "NullAway"}) // The result is null only if T allows it.
        <E extends Throwable> T get() throws E {
            if (thrown != null) {
                throw (E) thrown;
            }
            return result;
        }

        /** Returns whether a commit can include the run's steps, even if it has thrown an exception. */
        boolean canShare(List<Step> steps) {
            return thrown == null || !(thrown instanceof MurmurException || TransactionLog.hasWrites(steps));
        }
    }

    /**
     * Starts the timeout.
     *
     * @param options with a serial level
     */
    TransactionRuns(
            CacheRequests requests,
            DefaultRequestOptions options,
            ConflictQueues queues,
            CommitSessions sessions,
            Function<TransactionContext, T> function) {
        this.requests = requests;
        this.sender = new TransactionRequests(requests, options);
        this.queues = queues;
        this.sessions = sessions;
        this.function = function;
        this.timeoutNanos = requests.timeout(options).toNanos();
        this.deadlineNanos = sender.nowNanos() + timeoutNanos;
    }

    T runUntilCommitted() {
        TransactionLog log = new TransactionLog(sender);
        Run<T> first = run(log, sender);
        Subject busy = first.thrown() == null && TransactionLog.hasWrites(log.steps())
                ? queues.commitUnlessBusy(log.steps(), sender.level(), () -> commitAlone(first, log))
                : commitAlone(first, log);
        return (busy == null ? first : runInQueue(busy)).<RuntimeException>get();
    }

    private Run<T> runInQueue(Subject busy) {
        Ticket place = queues.join(busy, deadlineNanos);
        ticket = place;
        sender.setBusyKey(busy.key());
        while (true) {
            sender.setDeadline(deadlineNanos);
            Run<T> committed = switch (place.await(deadlineNanos - reserveNanos(), timeoutNanos / STALL_DIVISOR)) {
                case Signal.LEAD -> lead(place);
                case Signal.OUT_OF_TIME -> throw outOfTime(place);
                case Invitation invitation -> follow(invitation);
            };
            if (committed != null) {
                return committed;
            }
        }
    }

    private long reserveNanos() {
        return timeoutNanos / RESERVE_DIVISOR;
    }

    private RequestTimeoutException outOfTime(Ticket place) {
        return new RequestTimeoutException(
                "timeout: the transaction had no effect, because other writers kept changing "
                        + NameFormat.of(place.key()) + " (conflicts: " + conflicts
                        + "); shorten the function, use blind writes, or raise the timeout",
                0,
                0,
                Effect.NONE);
    }

    private Run<T> run(TransactionLog log, TransactionRequests reader) {
        DefaultTransactionContext context = new DefaultTransactionContext(requests.router(), reader, log);
        try {
            return new Run<>(function.apply(context), null);
        } catch (Exception | AssertionError e) {
            if (e instanceof MurmurException failure && failure.isTransient()) {
                throw failure;
            }
            return new Run<>(null, e);
        } finally {
            context.end();
        }
    }

    /**
     * Commits a run, or only checks its results if it has thrown an exception. Returns the subject of its conflict, or
     * null if it had none.
     */
    private @Nullable Subject commitAlone(Run<T> run, TransactionLog log) {
        Throwable thrown = run.thrown();
        List<Step> steps = thrown == null ? log.steps() : log.observedSteps();
        OptionalInt conflict;
        try {
            conflict = send(steps, thrown == null);
        } catch (MurmurException e) {
            // An invalid request, such as one for an unknown cache, has probably caused both exceptions.
            if (!e.isTransient() && thrown instanceof MurmurException) {
                return null;
            }
            if (thrown != null) {
                e.addSuppressed(thrown);
            }
            throw e;
        }
        return conflict.isEmpty()
                ? null
                : Subject.of(steps.get(conflict.getAsInt()).request(), sender.level());
    }

    /** Runs the function as the first in a queue. Returns the run if it has taken effect, and otherwise null. */
    private @Nullable Run<T> lead(Ticket place) {
        long startNanos = sender.nowNanos();
        TransactionLog log = new TransactionLog(sender);
        Run<T> run = run(log, sender);
        if (deadlineNanos - sender.nowNanos() < reserveNanos() / 2) {
            throw outOfTime(place);
        }
        long gatherNanos = Math.min(MAX_GATHER_NANOS, reserveNanos() / 4);
        // If this function is slow, those of the followers would probably not end in time either.
        if (maxFollowers == 0 || sender.nowNanos() - startNanos > gatherNanos || !run.canShare(log.steps())) {
            return commitAlone(run, log) == null ? run : null;
        }
        SharedCommit shared = new SharedCommit(log, sender, deadlineNanos);
        try {
            shared.gather(
                    place.others(maxFollowers, other -> requests.canShareRequest(deadlineNanos, other)), gatherNanos);
            return commit(shared) ? run : null;
        } finally {
            shared.isCommitted().complete(false);
        }
    }

    private boolean commit(SharedCommit shared) {
        sender.setDeadline(shared.deadlineNanos());
        OptionalInt conflict;
        try {
            conflict = send(shared.steps(), true);
        } catch (MurmurException e) {
            if (e.effect() == Effect.NONE && shared.followers() > 0) {
                // Any of the transactions may be the cause, so bisect them.
                maxFollowers = shared.followers() / 2;
                return false;
            }
            shared.isCommitted().completeExceptionally(e);
            throw e;
        } catch (RuntimeException | Error e) {
            // The commit may have been sent, so no follower may run again.
            shared.isCommitted().completeExceptionally(e);
            throw e;
        }
        // New followers would bring keys that are not locked, and so could conflict forever.
        conflict.ifPresent(step -> maxFollowers = shared.followersBefore(step));
        shared.isCommitted().complete(conflict.isEmpty());
        return conflict.isEmpty();
    }

    /** Runs the function on a leader's log. Returns the run if it has taken effect, and otherwise null. */
    private @Nullable Run<T> follow(Invitation invitation) {
        TransactionLog log = invitation.log();
        try {
            if (invitation.steps().isDone()) {
                return null;
            }
            log.continueWith(invitation.requests());
            int start = log.steps().size();
            Run<T> run = run(log, invitation.requests());
            List<Step> added =
                    List.copyOf(log.steps().subList(start, log.steps().size()));
            boolean isIncluded = !log.isOverLimit()
                    && run.canShare(added)
                    && deadlineNanos - sender.nowNanos() >= reserveNanos() / 2
                    && invitation.steps().complete(added);
            invitation.steps().complete(null);
            return isIncluded && Futures.await(invitation.isCommitted()) ? run : null;
        } finally {
            invitation.steps().complete(null);
        }
    }

    /** Sends steps, and returns the index of the one that has conflicted, if any. */
    private OptionalInt send(List<Step> steps, boolean mayWrite) {
        if (steps.isEmpty()) {
            return OptionalInt.empty();
        }
        OptionalInt conflict = mayWrite && TransactionLog.hasWrites(steps) ? write(steps) : sender.commit(steps, null);
        if (conflict.isPresent() && ++conflicts == OPTIMISTIC_RUNS - 1) {
            sender.keepLocksAfterConflicts();
        }
        return conflict;
    }

    private OptionalInt write(List<Step> steps) {
        CommitId id = lastCommit == null ? sessions.acquire() : CommitSessions.after(lastCommit);
        // A failure discards the session.
        lastCommit = null;
        OptionalInt conflict = sender.commit(steps, id);
        lastCommit = id;
        return conflict;
    }

    /** Releases the locks, the place in a queue and the session. */
    void end() {
        sender.releaseLocks();
        if (ticket != null) {
            ticket.leave();
        }
        if (lastCommit != null) {
            sessions.release(lastCommit);
        }
    }
}
