package io.murmur.client.internal.transaction;

import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestOptions;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.TransactionContext;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.CacheOperation;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.NameFormat;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.ClientRequest.OneKey;
import io.murmur.protocol.ClientRequest.Step;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the transactions of one client with optimistic concurrency control (decision 0070). The function fills a
 * {@link TransactionLog}. A node then repeats the logged operations in one atomic step, and stores their changes if
 * they have the same results. Otherwise the function runs again. After repeated conflicts, the node keeps the keys
 * locked while it does. Thread-safe.
 */
public final class TransactionRunner {

    /** The cache name for the observer. A transaction can use any caches. */
    private static final String ALL_CACHES = "*";

    /** The number of runs before one that has locks. Locking earlier would keep more commits from sharing a batch. */
    private static final int OPTIMISTIC_RUNS = 3;

    private final CacheRequests requests;
    private final ConflictQueues queues = new ConflictQueues();

    /** The last commit of each session that is not in use. Reusing sessions limits the records that nodes keep. */
    private final Deque<CommitId> idleSessions = new ConcurrentLinkedDeque<>();

    public TransactionRunner(Router router, Clock clock, Duration defaultTimeout, Consistency serialLevel) {
        this.requests = new CacheRequests(ALL_CACHES, router, clock, defaultTimeout, serialLevel);
    }

    /** Implements {@link io.murmur.client.MurmurClient#transactionResult(RequestOptions, Function)}. */
    public <T extends @Nullable Object> T run(RequestOptions given, Function<TransactionContext, T> function) {
        DefaultRequestOptions options = requests.withSerialLevel(CacheOperation.TRANSACTION.check(given));
        requests.router().checkBlockingAllowed();
        CompletableFuture<Boolean> observed = new CompletableFuture<>();
        Runs runs = new Runs(options);
        requests.router().transactionGuard().enter();
        try {
            requests.router().observed("transaction", ALL_CACHES, observed);
            T result = runs.untilCommitted(function);
            observed.complete(true);
            return result;
        } catch (Throwable e) {
            observed.completeExceptionally(e);
            throw e;
        } finally {
            requests.router().transactionGuard().exit();
            runs.end();
        }
    }

    /** The runs of one transaction. */
    private final class Runs {
        private final long timeoutNanos;
        private final ConflictQueues.Ticket ticket;
        private final TransactionRequests sender;
        private int conflicts;

        /** All runs use one session, because its completion record is among the locked keys. */
        private @Nullable CommitId lastCommit;

        /** The start of the second run, from which further conflicts count against the timeout. */
        private long rerunStartNanos;

        Runs(DefaultRequestOptions options) {
            this.timeoutNanos = requests.timeout(options).toNanos();
            this.ticket = queues.newTicket(timeoutNanos);
            this.sender = new TransactionRequests(requests, options, ticket);
        }

        <T extends @Nullable Object> T untilCommitted(Function<TransactionContext, T> function) {
            while (true) {
                TransactionLog log = new TransactionLog(sender);
                DefaultTransactionContext context = new DefaultTransactionContext(requests.router(), sender, log);
                T result;
                try {
                    result = function.apply(context);
                } catch (Exception | AssertionError e) {
                    context.end();
                    if ((e instanceof MurmurException failure && failure.isTransient()) || isJustified(e, log)) {
                        throw e;
                    }
                    continue;
                } finally {
                    context.end();
                }
                if (log.hasWrites() ? commit(log) : validate(log)) {
                    return result;
                }
            }
        }

        void end() {
            sender.releaseLocks();
            ticket.leave();
            if (lastCommit != null) {
                idleSessions.addFirst(lastCommit);
            }
        }

        /** Returns whether a function has thrown an exception although it saw a consistent state. */
        private boolean isJustified(Throwable thrown, TransactionLog log) {
            try {
                return validate(log);
            } catch (MurmurException e) {
                // An invalid request, such as one for an unknown cache, has probably caused both exceptions.
                if (!e.isTransient() && thrown instanceof MurmurException) {
                    return true;
                }
                e.addSuppressed(thrown);
                throw e;
            }
        }

        private boolean validate(TransactionLog log) {
            List<Step> steps = log.observedSteps();
            return isAccepted(steps.isEmpty() ? null : sender.commit(steps, null));
        }

        private boolean commit(TransactionLog log) {
            CommitId last = lastCommit != null ? lastCommit : idleSessions.pollFirst();
            CommitId id = last == null
                    ? new CommitId(UUID.randomUUID(), 0)
                    : new CommitId(last.session(), last.sequence() + 1);
            // A failure discards the session, because another client's commit may block their shared completion record.
            lastCommit = null;
            OneKey conflict = sender.commit(log.steps(), id);
            lastCommit = id;
            return isAccepted(conflict);
        }

        /**
         * Returns true if there was no conflict. Otherwise waits until the function may run again. There is no backoff,
         * which would favour the clients that have just won.
         */
        private boolean isAccepted(@Nullable OneKey conflict) {
            ticket.onOutcome();
            if (conflict == null) {
                return true;
            }
            ticket.join(ConflictQueues.Subject.of(conflict));
            long now = requests.clock().monotonicNanos();
            if (++conflicts == 1) {
                rerunStartNanos = now;
            } else if (conflicts == OPTIMISTIC_RUNS - 1) {
                sender.keepLocksAfterConflicts();
            } else if (conflicts > OPTIMISTIC_RUNS && now - rerunStartNanos > timeoutNanos) {
                throw new RequestTimeoutException(
                        "timeout: the transaction had no effect, because other writers kept changing "
                                + NameFormat.of(conflict.key()) + " (conflicts: " + conflicts
                                + "); shorten the function, use blind writes, or raise the timeout",
                        0,
                        0,
                        Effect.NONE);
            }
            return false;
        }
    }
}
