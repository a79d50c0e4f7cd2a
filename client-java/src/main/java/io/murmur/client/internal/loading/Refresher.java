package io.murmur.client.internal.loading;

import io.murmur.client.LoadingCache;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.connection.CallerExecutor;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.TypedValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads old and stale values in the background, once across all clients. The lease is stored under a separate key, so
 * readers get the previous value in the meantime. Thread-safe.
 */
final class Refresher<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(LoadingCache.class);

    /** Limits asynchronous reloads, which no thread pool does. A later reader retries a skipped one. */
    private static final int MAX_ASYNC_RELOADS = 1000;

    private final EntryStore<V> store;
    private final DefaultLoadingOptions options;
    private final StatsCounter stats;
    private final Set<EncodedKey<K>> refreshing = ConcurrentHashMap.newKeySet();

    Refresher(EntryStore<V> store, StatsCounter stats) {
        this.store = store;
        this.options = store.options();
        this.stats = stats;
    }

    /** Returns whether the value is past its TTL and within the stale-while-revalidate period. */
    boolean isStale(ReadResult<TypedValue> read) {
        long staleMillis = options.staleWhileRevalidate().toMillis();
        return staleMillis > 0
                && read.expiresAt()
                        .filter(end -> end.toEpochMilli() - nowMillis() <= staleMillis)
                        .isPresent();
    }

    private boolean isOld(ReadResult<TypedValue> read) {
        Duration age = options.refreshAfterWrite();
        return age != null
                && read.version()
                        .filter(version -> nowMillis() - version.writtenAt().toEpochMilli() >= age.toMillis())
                        .isPresent();
    }

    private boolean isDue(ReadResult<TypedValue> read) {
        return (isStale(read) || isOld(read))
                && read.value().filter(entry -> !entry.isPlaceholder()).isPresent();
    }

    /** Starts a reload if the value needs one and none is in flight. */
    void refreshIfDue(EncodedKey<K> key, ReadResult<TypedValue> read, Loader<K, V> loader) {
        if (!isDue(read) || (!loader.isBlocking() && refreshing.size() >= MAX_ASYNC_RELOADS) || !refreshing.add(key)) {
            return;
        }
        TypedValue previous = read.value().orElseThrow();
        // A refresh keeps the entry's tags. If some are missing, delete the entry, so that the next load adds them.
        Function<Executor, CompletableFuture<Void>> refresh = executor -> read.tags()
                        .containsAll(key.tags())
                ? refresh(key, previous, loader, executor)
                : store.entries().compareAndDelete(key.bytes(), previous).thenRun(() -> {});
        CompletableFuture<Void> done = loader.isBlocking()
                ? Steps.done().thenRunAsync(() -> CallerExecutor.run(refresh), options.blockingExecutor())
                : Steps.done().thenCompose(ignored -> refresh.apply(options.asyncExecutor()));
        done.whenComplete((ignored, failure) -> {
            refreshing.remove(key);
            if (failure != null) {
                log(Futures.unwrap(failure));
            }
        });
    }

    private static void log(Throwable failure) {
        if (failure instanceof RejectedExecutionException) {
            LOG.debug("the executor has rejected a refresh; a later reader tries again", failure);
        } else {
            LOG.warn("refresh failed; serving the previous value until it expires: {}", failure.toString());
        }
    }

    private CompletableFuture<Void> refresh(
            EncodedKey<K> key, TypedValue previous, Loader<K, V> loader, Executor executor) {
        Key leaseKey = new Key(store.entries().name(), KeyKind.REFRESH_LEASE, key.bytes());
        LoadLease<Key> lease = new LoadLease<>(store.entries().stored(RawCodec.ALL), leaseKey, options);
        return lease.acquire(null, List.of()).thenCompose(result -> {
            if (!result.applied()) {
                return Steps.done();
            }
            // Another client may have just refreshed the value.
            return ifStillDue(key, previous, executor, () -> reload(key, previous, loader, executor))
                    // After a failure the lease must expire, so that readers do not retry the load immediately.
                    .whenComplete((ignored, failure) -> lease.stopRenewing())
                    .thenRun(lease::release);
        });
    }

    private CompletableFuture<Boolean> reload(
            EncodedKey<K> key, TypedValue previous, Loader<K, V> loader, Executor executor) {
        return loader.load(List.of(key.key()), stats)
                .thenComposeAsync(
                        values -> {
                            V value = values.get(key.key());
                            TypedValue entry = value == null ? null : store.encode(value);
                            // Compare-and-set alone would miss a concurrent write of identical bytes.
                            return ifStillDue(
                                    key,
                                    previous,
                                    executor,
                                    () -> store.replace(key.bytes(), previous, entry, options.writeOptions())
                                            .thenApply(Optional::isPresent));
                        },
                        executor);
    }

    private CompletableFuture<Boolean> ifStillDue(
            EncodedKey<K> key, TypedValue previous, Executor executor, Supplier<CompletableFuture<Boolean>> step) {
        return store.entries()
                .read(key.bytes(), store.entries().requests().withSerialLevel(RequestOptions.defaults()))
                .thenComposeAsync(
                        read -> read.value().equals(Optional.of(previous)) && isDue(read)
                                ? step.get()
                                : CompletableFuture.completedFuture(false),
                        executor);
    }

    private long nowMillis() {
        return store.entries().clock().wallMillis();
    }

    /** Lets a near cache renew the result of a read until it is stale or due for a reload. */
    Found<V> renewableUntilDue(Found<V> decoded, ReadResult<TypedValue> read) {
        Found<V> found = decoded.readAs(read);
        if (found.value().isEmpty()) {
            return found;
        }
        if (read.expiresAt().isPresent()) {
            found = found.dueAt(read.expiresAt().get().minus(store.options().staleWhileRevalidate()));
        }
        Duration refresh = store.options().refreshAfterWrite();
        return refresh == null
                ? found
                : found.dueAt(read.version().orElseThrow().writtenAt().plus(refresh));
    }
}
