package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.READ;

import io.murmur.client.MurmurException;
import io.murmur.client.internal.cache.ComputeQueue.Update;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/**
 * Implements {@code compute} and {@code merge} with the {@link ComputeQueue}. The write expects the bytes that were
 * read, so the codec need not encode equal values identically. Thread-safe.
 */
public final class ComputeOperations<K, V> {

    private final CacheRequests requests;
    private final CacheCodec<K, V> codec;
    private final AtomicOperations<K, V> atomics;
    private final ComputeQueue queue;

    public ComputeOperations(
            CacheRequests requests, CacheCodec<K, V> codec, AtomicOperations<K, V> atomics, ComputeQueue queue) {
        this.requests = requests;
        this.codec = codec;
        this.atomics = atomics;
        this.queue = queue;
    }

    /**
     * Replaces a key's value with the result of a function.
     *
     * @param executor runs the function and the value codec
     */
    public CompletableFuture<Optional<V>> compute(
            String operation,
            K key,
            UnaryOperator<Optional<V>> function,
            DefaultRequestOptions options,
            Executor executor) {
        CompletableFuture<Optional<V>> future;
        try {
            Key wireKey = codec.key(key);
            future = queue.run(
                    new KeyTarget(wireKey, requests, atomics),
                    requests,
                    options,
                    stored -> update(key, stored, function),
                    executor);
        } catch (MurmurException e) {
            future = CompletableFuture.failedFuture(e);
        }
        return requests.router().observed(operation, requests.cacheName(), future);
    }

    private Update<Optional<V>> update(K key, Optional<TypedValue> stored, UnaryOperator<Optional<V>> function) {
        // The function may modify its argument, which is the array itself with Codec.bytes().
        Optional<V> before = stored.flatMap(
                value -> codec.visibleValue(key, value.withBytes(value.bytes().clone())));
        Optional<V> after = function.apply(before);
        return before.isEmpty() && after.isEmpty()
                ? new Update<>(after, false, stored)
                : new Update<>(after, true, after.map(value -> codec.replacement(value, stored.orElse(null))));
    }

    private record KeyTarget(Key id, CacheRequests requests, AtomicOperations<?, ?> atomics)
            implements ComputeQueue.Target {

        @Override
        public CompletableFuture<Optional<TypedValue>> read(DefaultRequestOptions options) {
            DefaultRequestOptions serial = requests.withSerialLevel(options);
            PendingCall.RequestFactory get = (requestId, epoch, deadline, _) ->
                    new ClientRequest.Get(requestId, epoch, deadline, id, serial.wireLevel(), options.isTraced());
            return requests.send(requests.call(id, get, READ, serial))
                    .thenApply(result ->
                            Optional.ofNullable(CacheCodec.cell(result)).map(Cell.Live::value));
        }

        @Override
        public CompletableFuture<Boolean> write(
                Optional<TypedValue> expected, Optional<TypedValue> value, DefaultRequestOptions options) {
            AtomicOperation write;
            if (expected.isPresent()) {
                write = value.isPresent()
                        ? AtomicOperations.checkedCompareAndSet(expected.get(), value.get(), options)
                        : new AtomicOperation.CompareAndRemove(expected.get());
            } else if (value.isPresent()) {
                write = new AtomicOperation.PutIfAbsent(value.get(), options.wireTtl());
            } else {
                // The batch has stored a value and removed it again, which is ordered at the read.
                return CompletableFuture.completedFuture(true);
            }
            return requests.send(atomics.call(id, write, options))
                    .thenApply(result -> CacheCodec.changed(result).applied());
        }
    }
}
