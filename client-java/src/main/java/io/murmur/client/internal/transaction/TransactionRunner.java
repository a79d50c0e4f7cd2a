package io.murmur.client.internal.transaction;

import io.murmur.client.RequestOptions;
import io.murmur.client.TransactionContext;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.CommitSessions;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.CacheOperation;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the transactions of one client with optimistic concurrency control
 * (docs/design/transactions.md#java-transactions). The function fills a {@link TransactionLog}. A node then repeats the
 * logged operations in one atomic step, and stores their changes if they have the same results. Otherwise the function
 * runs again. After repeated conflicts, the node keeps the keys locked while it does. Thread-safe.
 */
public final class TransactionRunner {

    /** The cache name for the observer. A transaction can use any caches. */
    private static final String ALL_CACHES = "*";

    private final CacheRequests requests;
    private final ConflictQueues queues;

    private final CommitSessions sessions = new CommitSessions();

    public TransactionRunner(Router router, Clock clock, Duration defaultTimeout, Consistency serialLevel) {
        this.requests =
                new CacheRequests(ALL_CACHES, router, clock, defaultTimeout, serialLevel).blocking(Runnable::run);
        this.queues = new ConflictQueues(clock);
    }

    /** Implements {@link io.murmur.client.MurmurClient#transactionResult(RequestOptions, Function)}. */
    public <T extends @Nullable Object> T run(RequestOptions given, Function<TransactionContext, T> function) {
        DefaultRequestOptions options = requests.withSerialLevel(CacheOperation.TRANSACTION.check(given));
        requests.router().checkBlockingAllowed();
        CompletableFuture<Boolean> observed = new CompletableFuture<>();
        TransactionRuns<T> runs = new TransactionRuns<>(requests, options, queues, sessions, function);
        requests.router().transactionGuard().enter();
        try {
            requests.router().observed("transaction", ALL_CACHES, observed);
            T result = runs.runUntilCommitted();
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
}
