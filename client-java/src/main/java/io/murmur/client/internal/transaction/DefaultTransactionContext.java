package io.murmur.client.internal.transaction;

import static io.murmur.model.Checks.checkArgument;
import static io.murmur.model.Checks.checkState;

import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.CollectionView;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.client.TransactionContext;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.CacheOperation;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.options.Durations;
import io.murmur.client.internal.result.DataErrors;
import io.murmur.client.internal.view.InternalView;
import io.murmur.client.internal.view.ViewTransaction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link TransactionContext}: encodes each operation, and adds it to a {@link TransactionLog}. */
final class DefaultTransactionContext implements TransactionContext {

    /** Far fewer than the requests that a node admits, so that a large transaction does not overload it. */
    private static final int MAX_CONCURRENT_READS = 2048;

    /** Under locks, each key needs a request, which leaves less of the client's in-flight limit to other threads. */
    private static final int MAX_CONCURRENT_LOCKED_READS = 256;

    private final Router router;
    private final TransactionRequests requests;
    private final TransactionLog log;
    private volatile boolean hasEnded;

    DefaultTransactionContext(Router router, TransactionRequests requests, TransactionLog log) {
        this.router = router;
        this.requests = requests;
        this.log = log;
    }

    /** Makes all further operations fail, including those of the views. */
    void end() {
        hasEnded = true;
    }

    @Override
    public <K, V> Optional<V> get(Cache<K, V> cache, K key) {
        TypedValue value = log.read(keyOf(cache, key));
        // The application may modify the result, which is the array itself with Codec.bytes().
        return internal(cache)
                .codec()
                .visibleValue(
                        key,
                        value == null ? null : value.withBytes(value.bytes().clone()));
    }

    @Override
    public <K, V> Map<K, V> getAll(Cache<K, V> cache, Collection<? extends K> keys) {
        Stream<Key> encoded = Objects.requireNonNull(keys, "keys").stream().map(key -> keyOf(cache, key));
        List<Key> unused = encoded.distinct().filter(log::isUnused).toList();
        int step = requests.mayHoldLocks() ? MAX_CONCURRENT_LOCKED_READS : MAX_CONCURRENT_READS;
        for (int from = 0; from < unused.size(); from += step) {
            prefetch(internal(cache), unused.subList(from, Math.min(unused.size(), from + step)));
        }
        Map<K, V> found = new LinkedHashMap<>();
        keys.forEach(key -> get(cache, key).ifPresent(value -> found.put(key, value)));
        return Collections.unmodifiableMap(found);
    }

    private void prefetch(InternalCache<?, ?> cache, List<Key> keys) {
        if (requests.mayHoldLocks()) {
            Iterator<CompletableFuture<ClientReply.Result>> reads =
                    keys.stream().map(requests::get).toList().iterator();
            keys.forEach(key -> log.addRead(key, Futures.await(reads.next())));
            return;
        }
        BatchResult<Key, TypedValue> read =
                cache.stored(RawCodec.ALL).synchronous().getAll(keys, requests.readOptions());
        for (Key key : keys) {
            if (read.failed().containsKey(key)) {
                throw read.failed().get(key);
            }
            TypedValue value = read.succeeded().get(key);
            Cell.Live cell = value == null ? null : new Cell.Live(Version.ZERO, Cell.NEVER, value);
            log.addRead(key, new ClientReply.Value(cell, null, 0));
        }
    }

    @Override
    public <K, V> void put(Cache<K, V> cache, K key, V value, RequestOptions given) {
        Key wireKey = keyOf(cache, key);
        DefaultRequestOptions options = CacheOperation.PUT_IN_TRANSACTION.check(given);
        checkArgument(options.timeout() == null, "a timeout applies to the whole transaction; set it there");
        TypedValue encoded = encode(cache, wireKey, value);
        List<TagGeneration> tags = options.tagNames().isEmpty()
                ? List.of()
                : Futures.await(internal(cache)
                        .requests()
                        .blocking(Runnable::run)
                        .acquireTags(requests.withLevelAndTimeout(options)));
        log.write(new ClientRequest.Put(0, 0, 0, wireKey, encoded, options.wireTtl(), null, false, false, null, tags));
    }

    private <V> TypedValue encode(Cache<?, V> cache, Key key, V value) {
        return internal(cache).codec().replacement(Objects.requireNonNull(value, "value"), log.knownValue(key));
    }

    @Override
    public <K, V> Optional<V> compute(
            Cache<K, V> cache, K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
        Objects.requireNonNull(function, "function");
        Optional<V> before = get(cache, key);
        V after = function.apply(key, before.orElse(null));
        if (after != null) {
            TypedValue value = encode(cache, keyOf(cache, key), after);
            update(cache, key, new AtomicOperation.GetAndPut(value, AtomicOperation.TTL_KEEP));
        } else if (before.isPresent()) {
            delete(cache, key);
        }
        return Optional.ofNullable(after);
    }

    @Override
    public <K> void delete(Cache<K, ?> cache, K key) {
        log.write(new ClientRequest.Delete(0, 0, 0, keyOf(cache, key), null));
    }

    @Override
    public <K> void increment(Cache<K, ?> cache, K key, long delta) {
        update(cache, key, new AtomicOperation.Increment(delta, ClientRequest.TTL_CACHE_DEFAULT));
    }

    @Override
    public <K> void expire(Cache<K, ?> cache, K key, Duration ttl) {
        update(
                cache,
                key,
                new AtomicOperation.Expire(Durations.checkTtl("ttl", ttl).toMillis()));
    }

    @Override
    public <K> void persist(Cache<K, ?> cache, K key) {
        update(cache, key, new AtomicOperation.Expire(ClientRequest.TTL_NONE));
    }

    private <K> void update(Cache<K, ?> cache, K key, AtomicOperation operation) {
        log.write(new ClientRequest.AtomicUpdate(0, 0, 0, keyOf(cache, key), operation));
    }

    @Override
    public <C extends CollectionView> C view(C view) {
        checkArgument(
                !(view instanceof QueueView),
                "a transaction cannot view a queue; use its send and acknowledge methods");
        return redirect(view, new ViewTransaction() {
            @Override
            public Elements execute(ClientRequest.View request) {
                return observe(request);
            }

            @Override
            public byte @Nullable [] readValue(Key key, byte[] field) {
                return log.readValue(key, field);
            }
        });
    }

    @Override
    public <E> void send(QueueView<E> queue, E body, Duration delay) {
        redirect(queue, this::write).send(body, delay);
    }

    @Override
    public <E> boolean acknowledge(QueueView<E> queue, QueueMessage<E> message) {
        return redirect(queue, this::observe).acknowledge(message);
    }

    @SuppressWarnings("unchecked") // The result has the class of the given view.
    private <C extends CollectionView> C redirect(C view, ViewTransaction executor) {
        if (!(Objects.requireNonNull(view, "view") instanceof InternalView internal)) {
            throw new IllegalArgumentException("a transaction needs a view that a Cache has created, not " + view);
        }
        checkUsable(internal.requests().cache());
        return (C) internal.with(internal.requests().redirectTo(executor));
    }

    private Elements observe(ClientRequest.View request) {
        checkActive();
        ClientReply.Result result = log.observe(request);
        if (result instanceof ClientReply.Failed failed) {
            throw DataErrors.at(
                    request.key(), new InvalidRequestException(failed.failure().message(), Effect.NONE));
        }
        return (Elements) result;
    }

    private Elements write(ClientRequest.View request) {
        log.write(request);
        return Elements.of(0);
    }

    private <K> Key keyOf(Cache<K, ?> cache, K key) {
        return internal(cache).codec().key(Objects.requireNonNull(key, "key"));
    }

    private <K, V> InternalCache<K, V> internal(Cache<K, V> cache) {
        if (!(Objects.requireNonNull(cache, "cache").async() instanceof InternalCache<K, V> internal)) {
            throw new IllegalArgumentException("a transaction needs a cache from MurmurClient.cache, not " + cache);
        }
        checkUsable(internal.requests());
        return internal;
    }

    private void checkUsable(CacheRequests cache) {
        checkActive();
        if (!cache.router().equals(router)) {
            throw new IllegalArgumentException("this handle of cache '" + cache.cacheName()
                    + "' belongs to another client; get it from the client that runs the transaction");
        }
    }

    private void checkActive() {
        checkState(!hasEnded, "the transaction has ended; use its context and its views only inside its function");
    }
}
