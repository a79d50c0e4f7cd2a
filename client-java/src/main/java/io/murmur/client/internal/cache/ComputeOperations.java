package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.READ;

import io.murmur.client.MurmurException;
import io.murmur.client.internal.cache.ComputeQueue.Update;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code compute} and {@code merge} with the {@link ComputeQueue}. The write expects the bytes that were
 * read, so the codec need not encode equal values identically. Thread-safe.
 */
public record ComputeOperations<K, V>(
        CacheRequests requests, CacheCodec<K, V> codec, AtomicOperations<K, V> atomics, ComputeQueue queue) {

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
                    wireKey,
                    requests,
                    options,
                    remaining -> read(wireKey, remaining)
                            .thenApplyAsync(
                                    result -> update(key, wireKey, CacheCodec.cell(result), function, options),
                                    executor));
        } catch (MurmurException e) {
            future = CompletableFuture.failedFuture(e);
        }
        return requests.router().observed(operation, requests.cacheName(), future);
    }

    private CompletableFuture<Result> read(Key key, DefaultRequestOptions options) {
        DefaultRequestOptions serial = requests.withSerialLevel(options);
        return requests.send(requests.call(
                key,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.Get(id, epoch, deadline, key, serial.wireLevel(), options.isTraced()),
                READ,
                serial));
    }

    private Update<Optional<V>> update(
            K key,
            Key wireKey,
            Cell.@Nullable Live cell,
            UnaryOperator<Optional<V>> function,
            DefaultRequestOptions options) {
        TypedValue stored = cell == null ? null : cell.value();
        // The function may modify its argument, which is the array itself with Codec.bytes().
        Optional<V> before = codec.visibleValue(
                key, stored == null ? null : stored.withBytes(stored.bytes().clone()));
        Optional<V> after = function.apply(before);
        AtomicOperation write;
        if (after.isPresent()) {
            TypedValue value = codec.replacement(after.get(), stored);
            write = stored == null
                    ? new AtomicOperation.PutIfAbsent(value, options.wireTtl())
                    : AtomicOperations.checkedCompareAndSet(stored, value, options);
        } else if (stored != null && before.isPresent()) {
            write = new AtomicOperation.CompareAndRemove(stored);
        } else {
            return new Update<>(after, remaining -> CompletableFuture.completedFuture(true));
        }
        return new Update<>(
                after,
                remaining -> requests.send(atomics.call(wireKey, write, remaining))
                        .thenApply(result -> CacheCodec.changed(result).applied()));
    }
}
