package io.murmur.client;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Marker;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous API of a named cache. Thread-safe.
 *
 * <p>Futures complete on the client's event loop, so their callbacks must not block. Methods that return a future do
 * not throw: the future fails with a {@link MurmurException} instead.
 */
public final class Cache<K, V> {

    /** Maximum combined size, in bytes, of the expected and the new value in {@code compareAndSet}. */
    public static final int PAIR_BYTES = 15 << 20;

    private static final int KEYS_PER_PAGE = 1000;

    private final String name;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final CacheCodec<K, V> codec;
    private final BatchCalls<K, V> batches;
    private final Router router;
    private final Clock clock;
    private final Duration callTimeout;

    Cache(String name, Codec<K> keys, Codec<V> values, Router router, Clock clock, Duration callTimeout) {
        this(name, keys, values, false, router, clock, callTimeout);
    }

    private Cache(
            String name,
            Codec<K> keys,
            Codec<V> values,
            boolean seesMarkers,
            Router router,
            Clock clock,
            Duration callTimeout) {
        this.name = name;
        this.keys = keys;
        this.values = values;
        this.codec = new CacheCodec<>(name, keys, values, seesMarkers, router::leadMillis);
        this.router = router;
        this.clock = clock;
        this.callTimeout = callTimeout;
        this.batches = new BatchCalls<>(name, codec, router, this::call);
    }

    /** Returns a synchronous view of this cache. */
    public BlockingCache<K, V> blocking() {
        return new BlockingCache<>(this);
    }

    /** Calls {@link #loading(CacheLoader, LoadingOptions)} with {@link LoadingOptions#DEFAULT}. */
    public LoadingCache<K, V> loading(CacheLoader<? super K, V> loader) {
        return loading(loader, LoadingOptions.DEFAULT);
    }

    /**
     * Returns a loading view that has no default loader. Only {@link LoadingCache#get(Object, CacheLoader)} loads
     * values.
     */
    public LoadingCache<K, V> loading(LoadingOptions options) {
        return new LoadingCache<>(entries(Codec.bytes()), entries(keys), keys, values, null, options);
    }

    /**
     * Returns a read-through view of this cache, which loads each missing value once across all clients. Create one
     * instance and share it.
     */
    public LoadingCache<K, V> loading(CacheLoader<? super K, V> loader, LoadingOptions options) {
        return new LoadingCache<>(entries(Codec.bytes()), entries(keys), keys, values, loader, options);
    }

    /**
     * Returns a near cache, which also stores recently read values in this process. Create one instance and share it.
     *
     * @param maxBytes the approximate size limit of the local copies, at least 1
     * @param maxStaleness at least 1 ms; a read sees every write that completed at least this long ago
     */
    public NearCache<K, V> near(long maxBytes, Duration maxStaleness) {
        return new NearCache<>(new PlainNearCacheSource<>(entries(keys), values), maxBytes, maxStaleness);
    }

    /**
     * Acquires a load lease for each absent key, and blocks until that is done. Pass at most a few hundred keys.
     *
     * @throws MurmurException if the cluster does not respond
     */
    public Reservation<K, V> reserve(Collection<? extends K> wanted) {
        return new Reservation<>(entries(Codec.bytes()), codec, wanted);
    }

    /** Returns a feed of future changes to this cache. The feed starts at most one second after it is first polled. */
    public ChangeFeed<K, V> changes() {
        return new ChangeFeed<>(this, ChangePosition.NOW);
    }

    /**
     * Returns a change feed that joins a consumer group, whose members divide the keys among themselves. A new group
     * starts with a snapshot of all entries. An existing group resumes from its last committed position.
     *
     * @param group the group's name: 1 to 64 characters from {@code a-z A-Z 0-9 . _ -}
     * @throws IllegalArgumentException if the name is invalid
     */
    public ChangeFeed<K, V> changes(String group) {
        return new ChangeFeed<>(this, new ConsumerGroupMember(this, group));
    }

    /**
     * Returns a feed of all changes after a position.
     *
     * @param position a result of {@link ChangeFeed#position}, or {@link ChangeFeed#START}
     * @throws IllegalArgumentException if the position is malformed
     */
    public ChangeFeed<K, V> changesAfter(String position) {
        return new ChangeFeed<>(this, ChangePosition.parse(position));
    }

    /** Calls {@link #writeBehind(CacheWriter, WriteBehindOptions)} with {@link WriteBehindOptions#of}. */
    public WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, Duration maxDelay, int batchSize) {
        return writeBehind(writer, WriteBehindOptions.of(maxDelay, batchSize));
    }

    /**
     * Starts writing this cache's values to a database in the background.
     *
     * @throws MurmurException if the cache's settings allow it to evict unwritten values, or if the cluster does not
     *     respond
     */
    public WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, WriteBehindOptions options) {
        return new WriteBehind<>(this, writer, options);
    }

    /** Returns a view with raw keys and values, as the nodes store them. */
    Cache<Key, byte[]> stored() {
        Codec<Key> rawKeys = Codec.of(Key::bytes, bytes -> new Key(name, bytes));
        return new Cache<>(name, rawKeys, Codec.stored(), router, clock, callTimeout);
    }

    /**
     * Returns a view with undecoded values, which exposes load leases and other {@link Marker}s instead of treating
     * them as absent.
     */
    private <Q> Cache<Q, byte[]> entries(Codec<Q> keyCodec) {
        return new Cache<>(name, keyCodec, Codec.bytes(), true, router, clock, callTimeout);
    }

    /** Reads several keys like {@link #getAll}, and includes their versions and expiry times. */
    CompletableFuture<Batch<K, Read<V>>> readAll(Collection<? extends K> requestedKeys, CallOptions options) {
        return batches.readAll(requestedKeys, options, true);
    }

    /** Reads several keys like {@link #readAll}, without counting as an access for eviction. */
    CompletableFuture<Batch<K, Read<V>>> peekAll(Collection<? extends K> requestedKeys, CallOptions options) {
        return batches.readAll(requestedKeys, options, false);
    }

    public CompletableFuture<Optional<V>> get(K key) {
        return get(key, CallOptions.DEFAULT);
    }

    public CompletableFuture<Optional<V>> get(K key, CallOptions options) {
        return read(key, options, Read::value);
    }

    public CompletableFuture<Read<V>> read(K key) {
        return read(key, CallOptions.DEFAULT);
    }

    /** Reads the key's value together with its version and expiry time. */
    public CompletableFuture<Read<V>> read(K key, CallOptions options) {
        return read(key, options, read -> read);
    }

    private <T> CompletableFuture<T> read(K key, CallOptions options, Function<Read<V>, T> mapper) {
        return submit(
                "get",
                () -> {
                    Key wireKey = codec.key(key);
                    return call(
                            wireKey,
                            (id, epoch, deadline, origin) -> new ClientRequest.Get(
                                    id, epoch, deadline, wireKey, options.wireLevel(), options.traced()),
                            false,
                            false,
                            options);
                },
                (result, trace) -> mapper.apply(codec.read(result, trace)));
    }

    public CompletableFuture<Receipt> put(K key, V value) {
        return put(key, value, CallOptions.DEFAULT);
    }

    /**
     * Stores a value. The future completes once the write is durable on as many replicas as the consistency level
     * requires.
     */
    public CompletableFuture<Receipt> put(K key, V value, CallOptions options) {
        return submit(
                "put",
                () -> {
                    Key wireKey = codec.key(key);
                    byte[] bytes = codec.value(value);
                    return call(
                            wireKey,
                            (id, epoch, deadline, origin) -> new ClientRequest.Put(
                                    id,
                                    epoch,
                                    deadline,
                                    wireKey,
                                    bytes,
                                    options.timeToLiveMillis(),
                                    options.wireLevel(),
                                    options.sloppy(),
                                    options.traced(),
                                    origin),
                            true,
                            false,
                            options);
                },
                codec::receipt);
    }

    public CompletableFuture<Receipt> delete(K key) {
        return delete(key, CallOptions.DEFAULT);
    }

    /** Deletes a key. Succeeds even if the key has no value. */
    public CompletableFuture<Receipt> delete(K key, CallOptions options) {
        return submit(
                "delete",
                () -> {
                    Key wireKey = codec.key(key);
                    return call(
                            wireKey,
                            (id, epoch, deadline, origin) -> new ClientRequest.Delete(
                                    id,
                                    epoch,
                                    deadline,
                                    wireKey,
                                    options.wireLevel(),
                                    options.sloppy(),
                                    options.traced(),
                                    origin),
                            true,
                            false,
                            options);
                },
                codec::receipt);
    }

    public CompletableFuture<Receipt> clear() {
        return clear(CallOptions.DEFAULT);
    }

    /**
     * Deletes all entries, in a time that does not depend on their number. When the future completes, all earlier
     * writes are gone; later writes are unaffected. If it fails, some entries may have been deleted.
     *
     * @param options must not set a consistency level or a sloppy quorum: a clear always uses a majority of each key's
     *     replicas
     */
    public CompletableFuture<Receipt> clear(CallOptions options) {
        return submit(
                "clear",
                () -> {
                    if (options.wireLevel() != null || options.sloppy()) {
                        throw CacheCodec.badRequest(
                                "clear always uses a majority; do not set a level or a sloppy quorum", null);
                    }
                    return call(
                            Key.of(name, ""),
                            (id, epoch, deadline, origin) -> new ClientRequest.Clear(id, epoch, deadline, name, origin),
                            true,
                            true,
                            options);
                },
                codec::receipt);
    }

    public CompletableFuture<Change<V>> putIfAbsent(K key, V value) {
        return putIfAbsent(key, value, CallOptions.DEFAULT);
    }

    /**
     * Atomically stores a value if the key has none. Otherwise {@link Change#found} is the current value.
     *
     * <p>All atomic operations on a key are linearizable, across all clients and nodes, as are reads at
     * {@link ConsistencyLevel#SERIAL}. They need a majority of the key's replicas. Any level other than {@code SERIAL},
     * or a sloppy quorum, fails with {@link MurmurException.BadRequest}. An operation takes effect at most once, even
     * if the client retries it.
     *
     * <p>An expected value matches if it has the stored bytes, or if it equals the stored value and both have the same
     * {@linkplain Codec#canonical canonical} bytes. The second case takes a second request, with its own timeout.
     */
    public CompletableFuture<Change<V>> putIfAbsent(K key, V value, CallOptions options) {
        return new PutIfAbsentCall(key, value, options).start();
    }

    /**
     * The state of one {@code putIfAbsent} operation. A {@link Marker}, such as a load lease, counts as absent and is
     * replaced by compare-and-set.
     */
    private final class PutIfAbsentCall {

        private final K key;
        private final V value;
        private final CallOptions options;
        private final CompletableFuture<Change<V>> future = new CompletableFuture<>();

        private record TracedResult(Result result, @Nullable CallTrace trace) {}

        PutIfAbsentCall(K key, V value, CallOptions options) {
            this.key = key;
            this.value = value;
            this.options = options;
        }

        CompletableFuture<Change<V>> start() {
            change(
                            "putIfAbsent",
                            key,
                            () -> new AtomicOperation.PutIfAbsent(codec.value(value), options.timeToLiveMillis()),
                            options,
                            TracedResult::new)
                    .whenComplete(this::onResult);
            return future;
        }

        private void onResult(@Nullable TracedResult reply, @Nullable Throwable failure) {
            if (reply == null) {
                future.completeExceptionally(failure);
                return;
            }
            try {
                byte[] marker = codec.blockingMarker(reply.result());
                if (marker == null) {
                    future.complete(codec.change(reply.result(), reply.trace()));
                } else {
                    replaceMarker(marker);
                }
            } catch (RuntimeException e) {
                future.completeExceptionally(e);
            }
        }

        private void replaceMarker(byte[] marker) {
            change(
                            "putIfAbsent",
                            key,
                            () -> new AtomicOperation.CompareAndSet(
                                    marker, codec.value(value), options.timeToLiveMillis()),
                            options,
                            codec::change)
                    .whenComplete((change, failure) -> {
                        if (change == null) {
                            future.completeExceptionally(failure);
                        } else if (change.applied()) {
                            future.complete(change);
                        } else {
                            // The marker was replaced or removed in the meantime.
                            start();
                        }
                    });
        }
    }

    public CompletableFuture<Change<V>> replace(K key, V value) {
        return replace(key, value, CallOptions.DEFAULT);
    }

    /**
     * Atomically stores a value if the key already has one. See {@link #putIfAbsent(Object, Object, CallOptions)} for
     * the guarantees.
     */
    public CompletableFuture<Change<V>> replace(K key, V value, CallOptions options) {
        return change(
                "replace",
                key,
                () -> new AtomicOperation.Replace(codec.value(value), options.timeToLiveMillis()),
                options,
                codec::change);
    }

    public CompletableFuture<Change<V>> compareAndSet(K key, V expected, V value) {
        return compareAndSet(key, expected, value, CallOptions.DEFAULT);
    }

    /**
     * Atomically stores a value if the key has the expected value. Otherwise {@link Change#found} is the current value.
     * The two values together must not exceed {@link #PAIR_BYTES} bytes. See
     * {@link #putIfAbsent(Object, Object, CallOptions)} for the guarantees.
     */
    public CompletableFuture<Change<V>> compareAndSet(K key, V expected, V value, CallOptions options) {
        return changeIfEqual(
                "compareAndSet",
                key,
                expected,
                null,
                before -> {
                    byte[] after = codec.value(value);
                    if (before.length + after.length > PAIR_BYTES) {
                        throw CacheCodec.badRequest(
                                "the two values of compareAndSet may total " + PAIR_BYTES + " bytes, but have "
                                        + (before.length + after.length),
                                null);
                    }
                    return new AtomicOperation.CompareAndSet(before, after, options.timeToLiveMillis());
                },
                options);
    }

    public CompletableFuture<Change<V>> remove(K key, V expected) {
        return remove(key, expected, CallOptions.DEFAULT);
    }

    /**
     * Atomically deletes a key if it has the expected value. Otherwise {@link Change#found} is the current value. See
     * {@link #putIfAbsent(Object, Object, CallOptions)} for the guarantees.
     */
    public CompletableFuture<Change<V>> remove(K key, V expected, CallOptions options) {
        return changeIfEqual("remove", key, expected, null, AtomicOperation.CompareAndRemove::new, options);
    }

    /**
     * Runs an operation that requires an expected value. Nodes compare bytes, so the operation is retried if it finds
     * an equal value with a different encoding.
     *
     * @param stored the bytes that the previous attempt found; null in the first attempt
     */
    private CompletableFuture<Change<V>> changeIfEqual(
            String operation,
            K key,
            V expected,
            byte @Nullable [] stored,
            Function<byte[], AtomicOperation> expecting,
            CallOptions options) {
        ResultMapper<CompletableFuture<Change<V>>> retryIfEquivalent = (result, trace) -> {
            Change<V> change = codec.change(result, trace);
            return !change.applied()
                            && change.found()
                                    .filter(found -> codec.isEquivalent(found, expected))
                                    .isPresent()
                    ? changeIfEqual(
                            operation, key, expected, CacheCodec.changed(result).value(), expecting, options)
                    : CompletableFuture.completedFuture(change);
        };
        CompletableFuture<Change<V>> future = new CompletableFuture<>();
        change(
                        operation,
                        key,
                        () -> expecting.apply(stored == null ? codec.value(expected) : stored),
                        options,
                        retryIfEquivalent)
                .thenCompose(next -> next)
                .whenComplete((change, wrappedFailure) -> {
                    if (wrappedFailure == null) {
                        future.complete(change);
                    } else {
                        future.completeExceptionally(wrappedFailure.getCause());
                    }
                });
        return future;
    }

    public CompletableFuture<Optional<V>> getAndPut(K key, V value) {
        return getAndPut(key, value, CallOptions.DEFAULT);
    }

    /**
     * Atomically stores a value and returns the previous one. See {@link #putIfAbsent(Object, Object, CallOptions)} for
     * the guarantees.
     */
    public CompletableFuture<Optional<V>> getAndPut(K key, V value, CallOptions options) {
        return change(
                "getAndPut",
                key,
                () -> new AtomicOperation.GetAndPut(codec.value(value), options.timeToLiveMillis()),
                options,
                codec::previousValue);
    }

    public CompletableFuture<Optional<V>> getAndRemove(K key) {
        return getAndRemove(key, CallOptions.DEFAULT);
    }

    /**
     * Atomically deletes a key and returns its previous value. See {@link #putIfAbsent(Object, Object, CallOptions)}
     * for the guarantees.
     */
    public CompletableFuture<Optional<V>> getAndRemove(K key, CallOptions options) {
        return change("getAndRemove", key, AtomicOperation.GetAndRemove::new, options, codec::previousValue);
    }

    public CompletableFuture<Long> increment(K key, long delta) {
        return increment(key, delta, CallOptions.DEFAULT);
    }

    /**
     * Atomically adds {@code delta} to a counter and returns the new value. An absent key counts as 0. The TTL applies
     * only to a new counter; an existing one keeps its expiry time. See
     * {@link #putIfAbsent(Object, Object, CallOptions)} for the guarantees.
     *
     * <p>Regardless of the cache's codec, the counter is stored as decimal text, compatible with Redis' {@code INCR}.
     * Read it with {@link Codec#decimal}. If the current value is not such a number, or the sum overflows a
     * {@code long}, the operation fails with {@link MurmurException.BadRequest} and changes nothing.
     */
    public CompletableFuture<Long> increment(K key, long delta, CallOptions options) {
        return change(
                "increment",
                key,
                () -> new AtomicOperation.Increment(delta, options.timeToLiveMillis()),
                options,
                (result, trace) -> CacheCodec.sum(result));
    }

    private <T> CompletableFuture<T> change(
            String operation, K key, Supplier<AtomicOperation> change, CallOptions options, ResultMapper<T> mapper) {
        return submit(
                operation,
                () -> {
                    boolean isSerial =
                            options.wireLevel() == null || options.wireLevel().equals(Level.SERIAL);
                    if (!isSerial || options.sloppy()) {
                        throw CacheCodec.badRequest(
                                "atomic operations support only level SERIAL, without a sloppy quorum", null);
                    }
                    Key wireKey = codec.key(key);
                    AtomicOperation wireChange = change.get();
                    PendingCall call = call(
                            wireKey,
                            (id, epoch, deadline, origin) -> new ClientRequest.Change(
                                    id, epoch, deadline, wireKey, wireChange, options.traced(), origin),
                            true,
                            false,
                            options);
                    call.markAtomic();
                    return call;
                },
                mapper);
    }

    public CompletableFuture<Batch<K, V>> getAll(Collection<? extends K> wanted) {
        return getAll(wanted, CallOptions.DEFAULT);
    }

    /**
     * Reads several keys in batches. Each key is read independently, so the result is not a snapshot. The future never
     * fails: see {@link Batch#failed}. Values that do not fit into one reply (8 MiB) are fetched with further requests,
     * all within the same timeout.
     */
    public CompletableFuture<Batch<K, V>> getAll(Collection<? extends K> wanted, CallOptions options) {
        return batches.getAll(wanted, options);
    }

    public CompletableFuture<Batch<K, Receipt>> putAll(Map<? extends K, ? extends V> entries) {
        return putAll(entries, CallOptions.DEFAULT);
    }

    /**
     * Stores several entries in batches. Each entry succeeds or fails independently. The future never fails: see
     * {@link Batch#failed}.
     */
    public CompletableFuture<Batch<K, Receipt>> putAll(Map<? extends K, ? extends V> entries, CallOptions options) {
        return batches.putAll(entries, options);
    }

    PendingCall call(
            Key key, PendingCall.RequestFactory requestFactory, boolean isWrite, boolean isBatch, CallOptions options) {
        Duration timeout = options.timeout() == null ? callTimeout : options.timeout();
        long deadline = clock.monotonicNanos() + timeout.toNanos();
        PendingCall call = new PendingCall(key, requestFactory, isWrite, isBatch, deadline);
        if (isWrite && options.level() != null && options.level().equals(ConsistencyLevel.SERIAL)) {
            call.markAtomic();
        }
        return call;
    }

    /** Converts a wire result to the caller's result, or throws a {@link MurmurException}. */
    interface ResultMapper<T> {
        T of(Result result, @Nullable CallTrace trace);
    }

    <T> CompletableFuture<T> submit(String operation, Supplier<PendingCall> callFactory, ResultMapper<T> mapper) {
        CompletableFuture<T> future = router.observed(operation, name, new CompletableFuture<>());
        PendingCall call;
        try {
            call = callFactory.get();
        } catch (MurmurException e) {
            future.completeExceptionally(e);
            return future;
        }
        call.reply().whenComplete((reply, failure) -> {
            if (failure == null) {
                try {
                    ClientReply.One one = CacheCodec.one(reply);
                    CallTrace trace = CallTrace.of(one.trace(), router.ring());
                    future.complete(mapper.of(CacheCodec.succeeded(one.result(), trace, call), trace));
                } catch (RuntimeException | Error e) {
                    // A codec may throw anything, and the future must still complete.
                    future.completeExceptionally(e);
                }
            } else {
                future.completeExceptionally(failure);
            }
        });
        router.submit(call);
        return future;
    }

    /** Fetches one page of the cache's keys. */
    CompletableFuture<ClientReply.Keys> keys(int slot, @Nullable Key after, CallOptions options) {
        return submit(
                "keys",
                () -> call(
                        Key.of(name, ""),
                        (id, epoch, deadline, origin) -> new ClientRequest.GetKeys(
                                id, epoch, deadline, name, slot, after, KEYS_PER_PAGE, options.wireLevel()),
                        false,
                        true,
                        options),
                (result, trace) -> CacheCodec.keys(result));
    }

    /** Returns whether the client has been closed. */
    boolean isClosed() {
        return router.isClosed();
    }

    String name() {
        return name;
    }

    CacheCodec<K, V> codec() {
        return codec;
    }

    Clock clock() {
        return clock;
    }

    /** Throws {@link IllegalStateException} on the client's event loop, where blocking would deadlock. */
    void checkBlockingAllowed() {
        if (router.inEventLoop()) {
            throw new IllegalStateException(
                    "a blocking call on the client's event loop would deadlock; use the asynchronous API instead");
        }
    }
}
