package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.ATOMIC;
import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.ReadResult;
import io.murmur.client.TtlResult;
import io.murmur.client.WriteResult;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.PendingCall.RequestFactory;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements plain reads and writes, clearing, and the listing of keys. Arguments are already validated. Thread-safe.
 */
public final class KeyOperations<K, V> {
    private static final int KEYS_PER_PAGE = 1000;

    private final CacheRequests requests;
    private final CacheCodec<K, V> codec;

    public KeyOperations(CacheRequests requests, CacheCodec<K, V> codec) {
        this.requests = requests;
        this.codec = codec;
    }

    public CompletableFuture<Optional<V>> get(K key, DefaultRequestOptions options) {
        return read(
                "get",
                key,
                options,
                (result, trace) -> codec.read(key, result, trace).value());
    }

    public CompletableFuture<ReadResult<V>> read(K key, DefaultRequestOptions options) {
        return read("get", key, options, (result, trace) -> codec.read(key, result, trace));
    }

    private <T> CompletableFuture<T> read(
            String operation, K key, DefaultRequestOptions options, CacheRequests.ResultMapper<T> mapper) {
        Supplier<PendingCall> call = () -> {
            Key wireKey = codec.key(key);
            RequestFactory get = (id, epoch, deadline, origin) -> new ClientRequest.Get(
                    id, epoch, deadline, wireKey, requests.readLevel(options), options.isTraced());
            return requests.call(wireKey, get, READ, options);
        };
        return requests.submit(operation, call, mapper);
    }

    public CompletableFuture<TtlResult> ttl(K key, DefaultRequestOptions options) {
        return read(
                "ttl",
                key,
                options,
                (result, trace) -> codec.ttl(result, requests.router().clusterMillis()));
    }

    public CompletableFuture<WriteResult> put(K key, V value, DefaultRequestOptions options) {
        Supplier<PendingCall> call = () -> {
            Key wireKey = codec.key(key);
            TypedValue stored = codec.value(value);
            CompletableFuture<List<TagGeneration>> tags = requests.acquireTags(options);
            RequestFactory put = (id, epoch, deadline, origin) -> new ClientRequest.Put(
                    id,
                    epoch,
                    deadline,
                    wireKey,
                    stored,
                    options.wireTtl(),
                    requests.writeLevel(options),
                    options.isSloppy(),
                    options.isTraced(),
                    origin,
                    tags.join());
            return requests.call(wireKey, put, WRITE, options).after(tags);
        };
        return requests.submit("put", call, codec::writeResult);
    }

    public CompletableFuture<WriteResult> delete(K key, DefaultRequestOptions options) {
        Supplier<PendingCall> call = () -> {
            Key wireKey = codec.key(key);
            RequestFactory delete = (id, epoch, deadline, origin) -> new ClientRequest.Delete(
                    id,
                    epoch,
                    deadline,
                    wireKey,
                    requests.writeLevel(options),
                    options.isSloppy(),
                    options.isTraced(),
                    origin);
            return requests.call(wireKey, delete, WRITE, options);
        };
        return requests.submit("delete", call, codec::writeResult);
    }

    public CompletableFuture<WriteResult> invalidateTag(String tag, DefaultRequestOptions options) {
        Key record = TagRecord.key(requests.cacheName(), tag);
        PendingCall call = requests.call(
                record,
                (id, epoch, deadline, origin) -> new ClientRequest.Delete(
                        id, epoch, deadline, record, requests.writeLevel(options), false, options.isTraced(), origin),
                WRITE.with(ATOMIC),
                options);
        return requests.submit("invalidateTag", () -> call, codec::writeResult);
    }

    public CompletableFuture<WriteResult> clear(DefaultRequestOptions options) {
        String cache = requests.cacheName();
        RequestFactory clear = (id, epoch, deadline, origin) ->
                new ClientRequest.Clear(id, epoch, deadline, cache, origin, requests.writeLevel(options));
        return requests.submit(
                "clear", () -> requests.call(Key.of(cache, ""), clear, WRITE.with(BATCH), options), codec::writeResult);
    }

    /** Counts the keys, one range after another, so that the timeout need not cover a scan of the whole cache. */
    public CompletableFuture<Long> size(DefaultRequestOptions options) {
        CompletableFuture<Long> total = CompletableFuture.completedFuture(0L);
        for (int range = 0; range < ClientRequest.PREFIX_RANGES; range++) {
            int next = range;
            total = total.thenCompose(sum -> count(next, options).thenApply(keys -> sum + keys));
        }
        CompletableFuture<Long> size =
                requests.router().observed("size", requests.cacheName(), new CompletableFuture<>());
        Futures.forward(total, size, Runnable::run);
        return size;
    }

    private CompletableFuture<Long> count(int range, DefaultRequestOptions options) {
        String cache = requests.cacheName();
        RequestFactory count = (id, epoch, deadline, origin) ->
                new ClientRequest.CountKeys(id, epoch, deadline, cache, range, requests.readLevel(options));
        return requests.send(requests.call(Key.of(cache, ""), count, READ.with(BATCH), options))
                .thenApply(CacheCodec::count);
    }

    /**
     * Fetches one page of the cache's keys.
     *
     * @param prefix null for all keys
     */
    public CompletableFuture<ClientReply.Keys> keys(
            int slot, @Nullable Key after, byte @Nullable [] prefix, DefaultRequestOptions options) {
        String cache = requests.cacheName();
        RequestFactory keys = (id, epoch, deadline, origin) -> new ClientRequest.GetKeys(
                id,
                epoch,
                deadline,
                cache,
                slot,
                after,
                KEYS_PER_PAGE,
                requests.readLevel(options),
                0,
                prefix,
                codec.hidesPlaceholders());
        return requests.submit(
                "keys",
                () -> requests.call(Key.of(cache, ""), keys, READ.with(BATCH), options),
                (result, trace) -> CacheCodec.keys(result));
    }
}
