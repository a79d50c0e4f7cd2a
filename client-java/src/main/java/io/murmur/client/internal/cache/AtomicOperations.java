package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.NAME_KEY_IN_ERRORS;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.Cache;
import io.murmur.client.ConditionalResult;
import io.murmur.client.MurmurException;
import io.murmur.client.internal.cache.CacheRequests.ResultMapper;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements the linearizable operations on one key. Arguments are already validated. Thread-safe. */
public final class AtomicOperations<K, V> {

    private final CacheRequests requests;
    private final CacheCodec<K, V> codec;

    public AtomicOperations(CacheRequests requests, CacheCodec<K, V> codec) {
        this.requests = requests;
        this.codec = codec;
    }

    /** Stores a value if the key has none. A placeholder, such as a load lease, counts as absent. */
    public CompletableFuture<ConditionalResult<V>> putIfAbsent(K key, V value, DefaultRequestOptions options) {
        Supplier<AtomicOperation> put = () -> new AtomicOperation.PutIfAbsent(codec.value(value), options.wireTtl());
        return flatten(update("putIfAbsent", key, put, options, (result, trace) -> {
            TypedValue placeholder = codec.blockingPlaceholder(result);
            return placeholder == null
                    ? CompletableFuture.completedFuture(codec.change(key, result, trace))
                    : replacePlaceholder(key, placeholder, value, options);
        }));
    }

    private CompletableFuture<ConditionalResult<V>> replacePlaceholder(
            K key, TypedValue placeholder, V value, DefaultRequestOptions options) {
        Supplier<AtomicOperation> replace =
                () -> new AtomicOperation.CompareAndSet(placeholder, codec.value(value), options.wireTtl());
        return flatten(update("putIfAbsent", key, replace, options, (result, trace) -> {
            ConditionalResult<V> change = codec.change(key, result, trace);
            // The placeholder may have been replaced or removed in the meantime.
            return change.applied() ? CompletableFuture.completedFuture(change) : putIfAbsent(key, value, options);
        }));
    }

    /**
     * Returns the outcome of the last of several requests, without the wrapper that dependent futures add to failures.
     */
    private static <T> CompletableFuture<T> flatten(CompletableFuture<CompletableFuture<T>> steps) {
        CompletableFuture<T> future = new CompletableFuture<>();
        Futures.forward(steps.thenCompose(next -> next), future, Runnable::run);
        return future;
    }

    public CompletableFuture<ConditionalResult<V>> replace(K key, V value, DefaultRequestOptions options) {
        return update(
                "replace",
                key,
                () -> new AtomicOperation.Replace(codec.value(value), options.wireUpdateTtl()),
                options,
                (result, trace) -> codec.change(key, result, trace));
    }

    public CompletableFuture<ConditionalResult<V>> compareAndSet(
            K key, V expected, V value, DefaultRequestOptions options) {
        return updateIfEqual(
                "compareAndSet",
                key,
                expected,
                null,
                (before, found) -> checkedCompareAndSet(before, codec.replacement(value, found), options),
                options);
    }

    /** Creates a compare-and-set, or throws an exception if its values are too large for one request. */
    static AtomicOperation checkedCompareAndSet(TypedValue before, TypedValue after, DefaultRequestOptions options) {
        if (before.length() + after.length() > Cache.MAX_COMPARE_AND_SET_BYTES) {
            throw CacheCodec.badRequest(
                    "the two values of compareAndSet may total " + Units.bytes(Cache.MAX_COMPARE_AND_SET_BYTES)
                            + ", but have " + Units.exactBytes(before.length() + after.length()),
                    null);
        }
        return new AtomicOperation.CompareAndSet(before, after, options.wireUpdateTtl());
    }

    public CompletableFuture<ConditionalResult<V>> compareAndDelete(K key, V expected, DefaultRequestOptions options) {
        return updateIfEqual(
                "compareAndDelete",
                key,
                expected,
                null,
                (before, found) -> new AtomicOperation.CompareAndRemove(before),
                options);
    }

    /**
     * Runs an operation that requires an expected value. Nodes compare bytes, so the operation is retried if it finds
     * an equal value with a different encoding.
     *
     * @param stored the value that the previous attempt found; null in the first attempt
     * @param expecting creates the operation from the bytes to expect and {@code stored}
     */
    private CompletableFuture<ConditionalResult<V>> updateIfEqual(
            String operation,
            K key,
            V expected,
            @Nullable TypedValue stored,
            BiFunction<TypedValue, @Nullable TypedValue, AtomicOperation> expecting,
            DefaultRequestOptions options) {
        ResultMapper<CompletableFuture<ConditionalResult<V>>> retryIfEquivalent = (result, trace) -> {
            ConditionalResult<V> change = codec.change(key, result, trace);
            return !change.applied()
                            && change.currentValue()
                                    .filter(found -> codec.isEquivalent(found, expected))
                                    .isPresent()
                    ? updateIfEqual(
                            operation, key, expected, CacheCodec.changed(result).value(), expecting, options)
                    : CompletableFuture.completedFuture(change);
        };
        Supplier<AtomicOperation> change =
                () -> expecting.apply(stored == null ? codec.value(expected) : stored, stored);
        return flatten(update(operation, key, change, options, retryIfEquivalent));
    }

    public CompletableFuture<Optional<V>> getAndPut(K key, V value, DefaultRequestOptions options) {
        return update(
                "getAndPut",
                key,
                () -> new AtomicOperation.GetAndPut(codec.value(value), options.wireUpdateTtl()),
                options,
                (result, trace) -> codec.previousValue(key, result));
    }

    public CompletableFuture<Optional<V>> getAndDelete(K key, DefaultRequestOptions options) {
        return update(
                "getAndDelete",
                key,
                AtomicOperation.GetAndRemove::new,
                options,
                (result, trace) -> codec.previousValue(key, result));
    }

    public CompletableFuture<Boolean> expire(K key, DefaultRequestOptions options) {
        return update(
                "expire",
                key,
                () -> new AtomicOperation.Expire(options.wireTtl()),
                options,
                (result, trace) -> CacheCodec.changed(result).applied());
    }

    public CompletableFuture<Optional<V>> getAndTouch(K key, DefaultRequestOptions options) {
        CompletableFuture<Optional<V>> future =
                requests.router().observed("getAndTouch", requests.cacheName(), new CompletableFuture<>());
        try {
            touch(key, call(codec.key(key), new AtomicOperation.GetAndTouch(options.wireTtl()), options), future);
        } catch (MurmurException e) {
            future.completeExceptionally(e);
        }
        return future;
    }

    private void touch(K key, PendingCall call, CompletableFuture<Optional<V>> future) {
        Futures.forwardFailure(
                requests.send(call).thenApply(CacheCodec::changed).thenAccept(changed -> {
                    if (changed.applied() && changed.value() == null) {
                        // An earlier attempt was applied, but its value was too large to record for retries.
                        touch(key, call.repetition(), future);
                    } else {
                        future.complete(codec.previousValue(key, changed));
                    }
                }),
                future);
    }

    public CompletableFuture<Long> increment(K key, long delta, DefaultRequestOptions options) {
        return update(
                "increment",
                key,
                () -> new AtomicOperation.Increment(delta, options.wireTtl()),
                options,
                (result, trace) -> CacheCodec.sum(result));
    }

    public CompletableFuture<OptionalLong> incrementWithin(
            K key, long delta, long min, long max, DefaultRequestOptions options) {
        return update(
                "incrementWithin",
                key,
                () -> new AtomicOperation.IncrementWithin(delta, min, max, options.wireTtl()),
                options,
                (result, _) -> CacheCodec.changed(result).applied()
                        ? OptionalLong.of(CacheCodec.sum(result))
                        : OptionalLong.empty());
    }

    private <T> CompletableFuture<T> update(
            String operation,
            K key,
            Supplier<AtomicOperation> change,
            DefaultRequestOptions options,
            ResultMapper<T> mapper) {
        return requests.submit(operation, () -> call(codec.key(key), change.get(), options), mapper);
    }

    PendingCall call(Key wireKey, AtomicOperation wireChange, DefaultRequestOptions given) {
        DefaultRequestOptions options = requests.withSerialLevel(given);
        Consistency level = Objects.requireNonNull(options.wireLevel());
        CompletableFuture<List<TagGeneration>> tags = requests.acquireTags(options);
        PendingCall call = requests.call(
                wireKey,
                (id, epoch, deadline, origin) -> new ClientRequest.AtomicUpdate(
                        id, epoch, deadline, wireKey, wireChange, options.isTraced(), origin, tags.join(), level),
                WRITE.with(NAME_KEY_IN_ERRORS),
                options);
        return call.after(tags);
    }
}
