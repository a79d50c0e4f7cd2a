package io.murmur.client.internal.loading;

import io.murmur.client.LoadingCache;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.client.internal.connection.CallerExecutor;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.loading.InFlightLoads.Load;
import io.murmur.client.internal.loading.InFlightLoads.LoadResult;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.model.Backoff;
import io.murmur.model.TypedValue;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the lease protocol for the missing keys of one request; a single key is a batch of one.
 *
 * <p>Each round acquires the free leases, calls the loader, stores its values, and only then polls the keys that other
 * processes have leased. Loads of other callers in this process are awaited last. A request therefore never waits while
 * it holds a lease, nor for a local load while it owns one, so overlapping requests cannot deadlock.
 *
 * <p>The loader and the codec run on the executor. Steps for different keys may run concurrently, but each phase ends
 * before the next one starts, so the state of a key needs no lock.
 */
final class LeasedLoad<K, V> {

    /** Maximum number of keys per load, which bounds the number of leases that must be renewed. */
    static final int MAX_KEYS = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(LoadingCache.class);

    private static final Backoff BACKOFF = Backoff.doubling(Duration.ofMillis(2), Duration.ofMillis(50));

    /** Ends the search in a chain of causes that has a cycle. */
    private static final int MAX_CAUSES = 32;

    private final EntryStore<V> store;
    private final InFlightLoads<K, V> inFlight;
    private final StatsCounter stats;
    private final Loader<K, V> loader;
    private final Executor executor;
    private final Map<EncodedKey<K>, Found<V>> results;
    private final long startTick;
    private int pauses;

    private enum State {
        /** The key seems to have no lease. */
        FREE,
        /** This request holds the lease. */
        LEASED,
        /** Another process holds the lease. */
        CONTENDED,
        /** The value is loaded but not cached, because the replicas did not respond or the entry must stay. */
        UNCACHED,
        DONE
    }

    /** Creates a load that adds each key's result to {@code results}, which must be thread-safe. */
    LeasedLoad(
            EntryStore<V> store,
            InFlightLoads<K, V> inFlight,
            StatsCounter stats,
            Loader<K, V> loader,
            Executor executor,
            Map<EncodedKey<K>, Found<V>> results) {
        this.store = store;
        this.inFlight = inFlight;
        this.stats = stats;
        this.loader = loader;
        this.executor = executor;
        this.results = results;
        this.startTick = inFlight.tick();
    }

    /** Loads up to {@link #MAX_KEYS} distinct keys. Must be called on the executor. */
    CompletableFuture<Void> run(List<Miss<K>> misses) {
        List<OwnedKey> owned = new ArrayList<>();
        Map<EncodedKey<K>, Load<V>> joined = new LinkedHashMap<>();
        Thread thread = executor instanceof CallerExecutor ? Thread.currentThread() : null;
        return Steps.done()
                .thenCompose(ignored -> {
                    for (Miss<K> miss : misses) {
                        Load<V> load = new Load<>(thread, new CompletableFuture<>());
                        Load<V> first = inFlight.register(miss.key(), load);
                        if (first == null) {
                            owned.add(new OwnedKey(miss, load));
                        } else {
                            joined.put(miss.key(), first);
                        }
                    }
                    return runRound(owned);
                })
                .whenComplete((ignored, failure) -> {
                    if (failure != null) {
                        abandon(owned);
                    }
                })
                .thenComposeAsync(ignored -> awaitLoads(joined), executor);
    }

    private CompletableFuture<Void> runRound(List<OwnedKey> keys) {
        return Steps.forEach(select(keys, State.FREE), executor, OwnedKey::acquire)
                .thenComposeAsync(ignored -> load(select(keys, State.LEASED, State.UNCACHED)), executor)
                .thenComposeAsync(ignored -> poll(select(keys, State.CONTENDED, State.FREE)), executor);
    }

    private List<OwnedKey> select(List<OwnedKey> keys, State... states) {
        List<State> wanted = List.of(states);
        return keys.stream().filter(key -> wanted.contains(key.state)).toList();
    }

    private CompletableFuture<Void> load(List<OwnedKey> keys) {
        if (keys.isEmpty()) {
            return Steps.done();
        }
        long tick = inFlight.tick();
        return loader.load(keys.stream().map(owned -> owned.key.key()).toList(), stats)
                .whenComplete((values, failure) -> {
                    // An interrupt concerns only this caller.
                    if (failure != null && !isInterrupt(failure)) {
                        keys.forEach(key -> key.fail(failure));
                    }
                })
                .thenCompose(values ->
                        Steps.forEach(keys, executor, owned -> owned.store(values.get(owned.key.key()), tick)));
    }

    /** Returns whether a loader has failed because its thread was interrupted. Call it on that thread. */
    private boolean isInterrupt(Throwable failure) {
        return (loader.isBlocking() && Thread.currentThread().isInterrupted())
                || Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .limit(MAX_CAUSES)
                        .anyMatch(cause -> cause instanceof InterruptedException
                                || cause instanceof ClosedByInterruptException
                                || cause.getClass() == InterruptedIOException.class);
    }

    /** Reads the keys again after a pause, and starts the next round. */
    private CompletableFuture<Void> poll(List<OwnedKey> keys) {
        if (keys.isEmpty()) {
            return Steps.done();
        }
        return Steps.timer(BACKOFF.after(pauses++), executor)
                .thenComposeAsync(ignored -> read(keys), executor)
                .thenCompose(ignored -> runRound(keys));
    }

    private CompletableFuture<Void> read(List<OwnedKey> keys) {
        long tick = inFlight.tick();
        List<CompletableFuture<ReadResult<TypedValue>>> reads =
                store.readAll(keys.stream().map(owned -> owned.key.bytes()).toList());
        return Steps.all(IntStream.range(0, keys.size())
                .mapToObj(i -> reads.get(i)
                        .thenAcceptAsync(read -> keys.get(i).observe(read, tick), executor)
                        .exceptionallyCompose(keys.get(i)::onRequestFailure)));
    }

    /** Waits for other callers' loads, and starts over for keys whose load timed out or may be outdated. */
    private CompletableFuture<Void> awaitLoads(Map<EncodedKey<K>, Load<V>> loads) {
        if (loads.isEmpty()) {
            return Steps.done();
        }
        CompletableFuture<Boolean> wait = Steps.timer(store.options().loadTimeout(), executor);
        Steps.all(loads.values().stream().map(Load::outcome)).whenComplete((ignored, failure) -> wait.complete(false));
        return wait.thenComposeAsync(
                ignored -> {
                    List<Miss<K>> remaining = new ArrayList<>();
                    loads.forEach((key, load) -> {
                        LoadResult<V> outcome = load.outcome().getNow(LoadResult.abandoned());
                        if (outcome.tick() > startTick) {
                            results.put(key, outcome.found());
                        } else {
                            inFlight.remove(key, load);
                            remaining.add(new Miss<>(key, null, true));
                        }
                    });
                    return remaining.isEmpty() ? Steps.done() : run(remaining);
                },
                executor);
    }

    /** Leaves the unfinished keys to other callers. Avoids the executor, which may be the cause of the failure. */
    private void abandon(List<OwnedKey> keys) {
        Steps.forEach(select(keys, State.LEASED), Runnable::run, key -> key.lease.release());
        for (OwnedKey key : keys) {
            key.lease.stopRenewing();
            key.publish(LoadResult.abandoned());
        }
    }

    /** A key that this request loads on behalf of all callers in this process. */
    private final class OwnedKey {
        private final EncodedKey<K> key;
        private final Load<V> load;
        private final LoadLease<byte[]> lease;
        private @Nullable ReadResult<TypedValue> undecodable;
        private State state;

        OwnedKey(Miss<K> miss, Load<V> load) {
            this.key = miss.key();
            this.load = load;
            this.lease = new LoadLease<>(store.entries(), key.bytes(), store.options());
            this.undecodable = miss.undecodable();
            this.state = miss.isReachable() ? State.FREE : State.UNCACHED;
        }

        CompletableFuture<Void> acquire() {
            return (undecodable == null ? acquireLease() : replaceUnlessUnwritten(undecodable))
                    .exceptionallyCompose(this::onRequestFailure);
        }

        /** Keeps a value that may be newer than the database, and returns it if it can be decoded at all. */
        private CompletableFuture<Void> replaceUnlessUnwritten(ReadResult<TypedValue> read) {
            Found<V> incomplete = store.decodeIncomplete(read.value().orElseThrow());
            return store.mayBeUnwritten(read, incomplete != null).thenCompose(mayBeUnwritten -> {
                if (!mayBeUnwritten) {
                    return acquireLease();
                }
                if (incomplete == null) {
                    state = State.UNCACHED;
                } else {
                    // The read may precede the requests of other callers, so they must read the key themselves.
                    finish(incomplete, 0);
                }
                return Steps.done();
            });
        }

        private CompletableFuture<Void> acquireLease() {
            long tick = inFlight.tick();
            TypedValue previous =
                    undecodable == null ? null : undecodable.value().orElseThrow();
            return store.guardedAtomic(key.bytes(), () -> lease.acquire(previous, key.tags()))
                    .thenCompose(result -> {
                        if (result.applied()) {
                            state = State.LEASED;
                            return Steps.done();
                        }
                        return CompletableFuture.runAsync(
                                () -> observe(result.currentValue().orElse(null), tick), executor);
                    });
        }

        void observe(ReadResult<TypedValue> read, long tick) {
            undecodable = Miss.of(key, read).undecodable();
            observe(read.value().orElse(null), tick);
        }

        /** Handles the entry found by a request that was sent after {@code tick}. */
        private void observe(@Nullable TypedValue entry, long tick) {
            Found<V> found = store.decode(key.bytes(), entry);
            if (found != null) {
                finish(found, tick);
            } else state = entry != null && entry.kind() == TypedValue.Kind.LOAD_LEASE ? State.CONTENDED : State.FREE;
        }

        CompletableFuture<Void> onRequestFailure(Throwable failure) {
            if (store.allowsUncachedLoad(failure)) {
                state = State.UNCACHED;
                return Steps.done();
            }
            if (Futures.unwrap(failure) instanceof MurmurException) {
                fail(failure);
            }
            return CompletableFuture.failedFuture(failure);
        }

        /** Replaces the lease with the value of a loader that was called after {@code loadTick}. */
        CompletableFuture<Void> store(@Nullable V value, long loadTick) {
            TypedValue entry = value == null ? null : store.encode(value, undecodable);
            Found<V> found = new Found<>(Optional.ofNullable(value), entry == null ? 0 : entry.length());
            if (state == State.UNCACHED) {
                finish(found, loadTick);
                return Steps.done();
            }
            lease.stopRenewing();
            long storeTick = inFlight.tick();
            return store.replace(key.bytes(), lease.token(), entry, store.writeOptions(undecodable))
                    .exceptionally(failure -> {
                        LOG.warn(
                                "cannot cache a loaded value: {}",
                                Futures.unwrap(failure).getMessage());
                        lease.release();
                        return Optional.empty();
                    })
                    .thenAccept(stored -> stored.ifPresentOrElse(
                            version -> finish(found.writtenAs(version), storeTick), () -> finish(found, loadTick)));
        }

        private void finish(Found<V> found, long tick) {
            state = State.DONE;
            results.put(key, found);
            publish(new LoadResult<>(found, tick));
        }

        void publish(LoadResult<V> outcome) {
            inFlight.remove(key, load);
            load.outcome().complete(outcome);
        }

        void fail(Throwable failure) {
            inFlight.remove(key, load);
            load.outcome().completeExceptionally(failure);
        }
    }
}
