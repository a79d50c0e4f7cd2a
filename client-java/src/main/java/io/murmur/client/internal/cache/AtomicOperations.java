package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.NAME_KEY_IN_ERRORS;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.Cache;
import io.murmur.client.ConditionalResult;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestTrace;
import io.murmur.client.internal.cache.CacheRequests.ResultMapper;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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

    public CompletableFuture<ConditionalResult<V>> putIfAbsent(K key, V value, DefaultRequestOptions options) {
        return new PutIfAbsentCall(key, value, options).start();
    }

    /**
     * The state of one {@code putIfAbsent} operation. A placeholder, such as a load lease, counts as absent and is
     * replaced by compare-and-set.
     */
    private final class PutIfAbsentCall {

        private final K key;
        private final V value;
        private final DefaultRequestOptions options;
        private final CompletableFuture<ConditionalResult<V>> future = new CompletableFuture<>();

        private record TracedResult(Result result, @Nullable RequestTrace trace) {}

        PutIfAbsentCall(K key, V value, DefaultRequestOptions options) {
            this.key = key;
            this.value = value;
            this.options = options;
        }

        CompletableFuture<ConditionalResult<V>> start() {
            update(
                            "putIfAbsent",
                            key,
                            () -> new AtomicOperation.PutIfAbsent(codec.value(value), options.wireTtl()),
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
                TypedValue placeholder = codec.blockingPlaceholder(reply.result());
                if (placeholder == null) {
                    future.complete(codec.change(key, reply.result(), reply.trace()));
                } else {
                    replacePlaceholder(placeholder);
                }
            } catch (RuntimeException e) {
                future.completeExceptionally(e);
            }
        }

        private void replacePlaceholder(TypedValue placeholder) {
            update(
                            "putIfAbsent",
                            key,
                            () -> new AtomicOperation.CompareAndSet(placeholder, codec.value(value), options.wireTtl()),
                            options,
                            (result, trace) -> codec.change(key, result, trace))
                    .whenComplete((change, failure) -> {
                        if (change == null) {
                            future.completeExceptionally(failure);
                        } else if (change.applied()) {
                            future.complete(change);
                        } else {
                            // The placeholder was replaced or removed in the meantime.
                            start();
                        }
                    });
        }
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
                    "the two values of compareAndSet may total " + Cache.MAX_COMPARE_AND_SET_BYTES + " bytes, but have "
                            + (before.length() + after.length()),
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
        CompletableFuture<ConditionalResult<V>> future = new CompletableFuture<>();
        Supplier<AtomicOperation> change =
                () -> expecting.apply(stored == null ? codec.value(expected) : stored, stored);
        Futures.forward(
                update(operation, key, change, options, retryIfEquivalent).thenCompose(next -> next),
                future,
                Runnable::run);
        return future;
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
