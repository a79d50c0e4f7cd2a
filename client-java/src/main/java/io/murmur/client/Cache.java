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
 * A named cache, asynchronously. Safe from any thread. Futures complete on the client's own thread: what is chained to them must not
 * block. They fail with a {@link MurmurException}, and nothing is thrown but by a future.
 */
public final class Cache<K, V> {

    /** Two values of one call have at most so many bytes, both together. */
    public static final int PAIR_BYTES = 15 << 20;

    private static final int KEYS_AT_ONCE = 1000;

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

    /** The same cache, with calls that wait. */
    public BlockingCache<K, V> blocking() {
        return new BlockingCache<>(this);
    }

    /** As {@link #loading(CacheLoader, LoadingOptions)}, with {@link LoadingOptions#DEFAULT}. */
    public LoadingCache<K, V> loading(CacheLoader<? super K, V> loader) {
        return loading(loader, LoadingOptions.DEFAULT);
    }

    /** A loading cache without a loader of its own: {@link LoadingCache#get(Object, CacheLoader)} brings one, and the other calls load nothing. */
    public LoadingCache<K, V> loading(LoadingOptions options) {
        return new LoadingCache<>(entries(Codec.bytes()), entries(keys), keys, values, null, options);
    }

    /** The same cache, with calls that load what it does not hold: once in the whole cluster for each miss. Make one and share it. */
    public LoadingCache<K, V> loading(CacheLoader<? super K, V> loader, LoadingOptions options) {
        return new LoadingCache<>(entries(Codec.bytes()), entries(keys), keys, values, loader, options);
    }

    /**
     * The same cache, with what was read lately held in this process as well. Make one and share it.
     *
     * @param maxBytes of all that is held here, about
     * @param maxStaleness no answer is older: all writes that were done so long before are seen
     */
    public NearCache<K, V> near(long maxBytes, Duration maxStaleness) {
        return new NearCache<>(new PlainSource<>(entries(keys), values), maxBytes, maxStaleness);
    }

    /** Takes leases on those of some hundred keys that hold nothing. Waits, and throws a {@link MurmurException} when the cluster does not answer. */
    public Reservation<K, V> reserve(Collection<? extends K> wanted) {
        return new Reservation<>(entries(Codec.bytes()), codec, wanted);
    }

    /** Follows all changes to this cache, from a second after the first call for them at the latest. */
    public ChangeFeed<K, V> changes() {
        return new ChangeFeed<>(this, ChangePosition.NOW);
    }

    /**
     * Follows the changes to this cache with the other members of a group, who share the keys. A new group is told of all entries first; one that was there before goes on where it was.
     *
     * @param group 1 to 64 of a-z A-Z 0-9 . _ -, or an {@link IllegalArgumentException}
     */
    public ChangeFeed<K, V> changes(String group) {
        return new ChangeFeed<>(this, new GroupMember(this, group));
    }

    /** Follows all changes after a {@link ChangeFeed#position}, or from {@link ChangeFeed#START}. Any other text is an {@link IllegalArgumentException}. */
    public ChangeFeed<K, V> changesAfter(String position) {
        return new ChangeFeed<>(this, ChangePosition.parse(position));
    }

    /** As {@link #writeBehind(CacheWriter, WriteBehindOptions)}, with {@link WriteBehindOptions#of}. */
    public WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, Duration maxDelay, int batchSize) {
        return writeBehind(writer, WriteBehindOptions.of(maxDelay, batchSize));
    }

    /** Begins to write this cache's values to a database. Throws a {@link MurmurException} when the cache may evict them before, or the cluster does not answer. */
    public WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, WriteBehindOptions options) {
        return new WriteBehind<>(this, writer, options);
    }

    /** The same cache, with keys and values as the nodes hold them. */
    Cache<Key, byte[]> stored() {
        Codec<Key> asTheyAre = Codec.of(Key::bytes, bytes -> new Key(name, bytes));
        return new Cache<>(name, asTheyAre, Codec.stored(), router, clock, callTimeout);
    }

    /** What is stored, be it a value or a {@link Marker}. */
    private <Q> Cache<Q, byte[]> entries(Codec<Q> ofKeys) {
        return new Cache<>(name, ofKeys, Codec.bytes(), true, router, clock, callTimeout);
    }

    /** As {@link #getAll}, with versions and expiries. */
    CompletableFuture<Batch<K, Read<V>>> readAll(Collection<? extends K> wanted, CallOptions options) {
        return batches.readAll(wanted, options, true);
    }

    /** As {@link #readAll}, but the reads do not count as uses of the keys for eviction. */
    CompletableFuture<Batch<K, Read<V>>> peekAll(Collection<? extends K> wanted, CallOptions options) {
        return batches.readAll(wanted, options, false);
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

    /** As {@link #get}, with the version and the expiry. */
    public CompletableFuture<Read<V>> read(K key, CallOptions options) {
        return read(key, options, read -> read);
    }

    private <T> CompletableFuture<T> read(K key, CallOptions options, Function<Read<V>, T> wanted) {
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
                (result, trace) -> wanted.apply(codec.read(result, trace)));
    }

    public CompletableFuture<Receipt> put(K key, V value) {
        return put(key, value, CallOptions.DEFAULT);
    }

    /** Durable at the level's number of owners when the future completes. */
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

    /** Deletes, whether there is a value or not. */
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
     * Deletes all entries of the cache, as fast for millions as for ten: nothing that was written before is there any more when the future
     * completes, and what is written afterwards stays. Asks a majority of the owners of each key, and takes no level. When it fails, a part may
     * have been deleted.
     */
    public CompletableFuture<Receipt> clear(CallOptions options) {
        return submit(
                "clear",
                () -> {
                    if (options.wireLevel() != null || options.sloppy()) {
                        throw CacheCodec.badRequest(
                                "a cache is cleared at a majority: without a level, and no sloppy quorum", null);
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
     * Puts, when the key holds nothing; {@link Change#found} is what it holds otherwise. An atomic operation, as are those below.
     *
     * <p>Atomic operations on one key, by whichever clients at whichever nodes, happen one after another, each at a moment between its call
     * and its answer (they are linearizable), with a majority of the key's owners. So does a read at {@link Level#SERIAL}, which is the only
     * level they take; any other, and a sloppy quorum, is a bad request. Each takes effect once, though it may be sent several times.
     *
     * <p>An expected value matches if it has the stored bytes, or if it equals the stored value and both have the same
     * {@linkplain Codec#canonical canonical} bytes. The second case takes a second request, with a timeout of its own.
     */
    public CompletableFuture<Change<V>> putIfAbsent(K key, V value, CallOptions options) {
        return new PutIfAbsentCall(key, value, options).begin();
    }

    /** One {@code putIfAbsent}. A {@link Marker} counts as absent, so the value replaces it by compare-and-set. */
    private final class PutIfAbsentCall {

        private final K key;
        private final V value;
        private final CallOptions options;
        private final CompletableFuture<Change<V>> answer = new CompletableFuture<>();

        private record Told(Result result, @Nullable CallTrace trace) {}

        PutIfAbsentCall(K key, V value, CallOptions options) {
            this.key = key;
            this.value = value;
            this.options = options;
        }

        CompletableFuture<Change<V>> begin() {
            change(
                            "putIfAbsent",
                            key,
                            () -> new AtomicOperation.PutIfAbsent(codec.value(value), options.timeToLiveMillis()),
                            options,
                            Told::new)
                    .whenComplete(this::told);
            return answer;
        }

        private void told(@Nullable Told told, @Nullable Throwable failure) {
            if (told == null) {
                answer.completeExceptionally(failure);
                return;
            }
            try {
                byte[] marker = codec.hidden(told.result());
                if (marker == null) {
                    answer.complete(codec.change(told.result(), told.trace()));
                } else {
                    putOver(marker);
                }
            } catch (RuntimeException e) {
                answer.completeExceptionally(e);
            }
        }

        private void putOver(byte[] marker) {
            change(
                            "putIfAbsent",
                            key,
                            () -> new AtomicOperation.CompareAndSet(
                                    marker, codec.value(value), options.timeToLiveMillis()),
                            options,
                            codec::change)
                    .whenComplete((change, failure) -> {
                        if (change == null) {
                            answer.completeExceptionally(failure);
                        } else if (change.applied()) {
                            answer.complete(change);
                        } else {
                            // Something else is there by now, or nothing.
                            begin();
                        }
                    });
        }
    }

    public CompletableFuture<Change<V>> replace(K key, V value) {
        return replace(key, value, CallOptions.DEFAULT);
    }

    /** Puts, when the key holds anything. Atomic, as {@link #putIfAbsent(Object, Object, CallOptions)}. */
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
     * Puts, when the key holds what is expected; {@link Change#found} is what it holds otherwise. Atomic, as {@link #putIfAbsent(Object,
     * Object, CallOptions)}. Both values together have at most {@link #PAIR_BYTES} bytes.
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
                                "two values of one call have at most " + PAIR_BYTES + " bytes, these have "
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
     * Deletes, when the key holds what is expected; {@link Change#found} is what it holds otherwise. Atomic, as {@link #putIfAbsent(Object,
     * Object, CallOptions)}.
     */
    public CompletableFuture<Change<V>> remove(K key, V expected, CallOptions options) {
        return changeIfEqual("remove", key, expected, null, AtomicOperation.CompareAndRemove::new, options);
    }

    /**
     * Runs a conditional operation. Nodes compare bytes, so it is retried if it finds the expected value in another
     * encoding.
     *
     * @param stored the encoding that the previous attempt found; null in the first attempt
     */
    private CompletableFuture<Change<V>> changeIfEqual(
            String operation,
            K key,
            V expected,
            byte @Nullable [] stored,
            Function<byte[], AtomicOperation> expecting,
            CallOptions options) {
        Wanted<CompletableFuture<Change<V>>> retryIfEquivalent = (result, trace) -> {
            Change<V> change = codec.change(result, trace);
            return !change.applied()
                            && change.found()
                                    .filter(found -> codec.isEquivalent(found, expected))
                                    .isPresent()
                    ? changeIfEqual(
                            operation, key, expected, CacheCodec.changed(result).value(), expecting, options)
                    : CompletableFuture.completedFuture(change);
        };
        CompletableFuture<Change<V>> answer = new CompletableFuture<>();
        change(
                        operation,
                        key,
                        () -> expecting.apply(stored == null ? codec.value(expected) : stored),
                        options,
                        retryIfEquivalent)
                .thenCompose(next -> next)
                .whenComplete((change, wrappedFailure) -> {
                    if (wrappedFailure == null) {
                        answer.complete(change);
                    } else {
                        answer.completeExceptionally(wrappedFailure.getCause());
                    }
                });
        return answer;
    }

    public CompletableFuture<Optional<V>> getAndPut(K key, V value) {
        return getAndPut(key, value, CallOptions.DEFAULT);
    }

    /** Puts, and answers what the key held. Atomic, as {@link #putIfAbsent(Object, Object, CallOptions)}. */
    public CompletableFuture<Optional<V>> getAndPut(K key, V value, CallOptions options) {
        return change(
                "getAndPut",
                key,
                () -> new AtomicOperation.GetAndPut(codec.value(value), options.timeToLiveMillis()),
                options,
                codec::held);
    }

    public CompletableFuture<Optional<V>> getAndRemove(K key) {
        return getAndRemove(key, CallOptions.DEFAULT);
    }

    /** Deletes, and answers what the key held. Atomic, as {@link #putIfAbsent(Object, Object, CallOptions)}. */
    public CompletableFuture<Optional<V>> getAndRemove(K key, CallOptions options) {
        return change("getAndRemove", key, AtomicOperation.GetAndRemove::new, options, codec::held);
    }

    public CompletableFuture<Long> increment(K key, long delta) {
        return increment(key, delta, CallOptions.DEFAULT);
    }

    /**
     * Adds to a number, and answers the sum. Atomic, as {@link #putIfAbsent(Object, Object, CallOptions)}. Nothing counts as 0; a time to live
     * is that of a number that was not there, and one that was keeps its expiry.
     *
     * <p>Whatever the cache's codec, the number is decimal text, as Redis's INCR has it, so that Redis clients count on with it: {@link
     * Codec#decimal} is the codec of a cache of such numbers. Fails as a bad request, and leaves the value as it is, when that is no such
     * number or the sum is beyond the range of a long.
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
            String operation, K key, Supplier<AtomicOperation> change, CallOptions options, Wanted<T> wanted) {
        return submit(
                operation,
                () -> {
                    boolean isSerial =
                            options.wireLevel() == null || options.wireLevel().equals(Level.SERIAL);
                    if (!isSerial || options.sloppy()) {
                        throw CacheCodec.badRequest(
                                "an atomic operation takes no level but SERIAL, and no sloppy quorum", null);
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
                wanted);
    }

    public CompletableFuture<Batch<K, V>> getAll(Collection<? extends K> wanted) {
        return getAll(wanted, CallOptions.DEFAULT);
    }

    /**
     * Several gets in few messages; each key on its own, there is no snapshot over them. Never fails as a whole. Values that do not
     * fit into one reply (8 MiB) are fetched with further requests, all within the one timeout.
     */
    public CompletableFuture<Batch<K, V>> getAll(Collection<? extends K> wanted, CallOptions options) {
        return batches.getAll(wanted, options);
    }

    public CompletableFuture<Batch<K, Receipt>> putAll(Map<? extends K, ? extends V> entries) {
        return putAll(entries, CallOptions.DEFAULT);
    }

    /** Several puts in few messages; each on its own, some may succeed while others fail. Never fails as a whole. */
    public CompletableFuture<Batch<K, Receipt>> putAll(Map<? extends K, ? extends V> entries, CallOptions options) {
        return batches.putAll(entries, options);
    }

    PendingCall call(Key key, PendingCall.Shape shape, boolean isWrite, boolean isBatch, CallOptions options) {
        Duration timeout = options.timeout() == null ? callTimeout : options.timeout();
        long deadline = clock.monotonicNanos() + timeout.toNanos();
        PendingCall call = new PendingCall(key, shape, isWrite, isBatch, deadline);
        if (isWrite && options.level() != null && options.level().equals(ConsistencyLevel.SERIAL)) {
            call.markAtomic();
        }
        return call;
    }

    /** What the caller makes of a result, or throws as a {@link MurmurException}. */
    interface Wanted<T> {
        T of(Result result, @Nullable CallTrace trace);
    }

    <T> CompletableFuture<T> submit(String operation, Supplier<PendingCall> shaped, Wanted<T> wanted) {
        CompletableFuture<T> answer = router.observed(operation, name, new CompletableFuture<>());
        PendingCall call;
        try {
            call = shaped.get();
        } catch (MurmurException e) {
            answer.completeExceptionally(e);
            return answer;
        }
        call.reply().whenComplete((reply, failure) -> {
            if (failure == null) {
                try {
                    ClientReply.One one = CacheCodec.one(reply);
                    CallTrace trace = CallTrace.of(one.trace(), router.ring());
                    answer.complete(wanted.of(CacheCodec.succeeded(one.result(), trace, call), trace));
                } catch (RuntimeException | Error e) {
                    // A codec may throw what it likes: the caller must not wait for ever.
                    answer.completeExceptionally(e);
                }
            } else {
                answer.completeExceptionally(failure);
            }
        });
        router.submit(call);
        return answer;
    }

    /** Some of the cache's keys. */
    CompletableFuture<ClientReply.Keys> keys(int slot, @Nullable Key after, CallOptions options) {
        return submit(
                "keys",
                () -> call(
                        Key.of(name, ""),
                        (id, epoch, deadline, origin) -> new ClientRequest.GetKeys(
                                id, epoch, deadline, name, slot, after, KEYS_AT_ONCE, options.wireLevel()),
                        false,
                        true,
                        options),
                (result, trace) -> CacheCodec.keys(result));
    }

    /** Whether its client has been closed. */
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

    /** Throws on the client's own thread: it would wait for itself. */
    void mayBlock() {
        if (router.isOwnThread()) {
            throw new IllegalStateException(
                    "a blocking call on the client's own thread would wait for itself; chain the asynchronous call instead");
        }
    }
}
