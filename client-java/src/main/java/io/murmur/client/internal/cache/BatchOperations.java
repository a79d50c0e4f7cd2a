package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.BatchException;
import io.murmur.client.BatchResult;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.client.WriteResult;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.result.DefaultBatchResult;
import io.murmur.model.FutureLists;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Implements the multi-key operations. Keys with the same first replica share a request. Thread-safe. */
public final class BatchOperations<K, V> {

    /** Approximate maximum size of the keys and values in one request. */
    private static final int MAX_BYTES = 1 << 20;

    /** Number of keys of one operation above which its requests take turns. A node would reject the excess. */
    private static final int MAX_KEYS_IN_FLIGHT = 8192;

    private static final CompletableFuture<?> NO_WAIT = CompletableFuture.completedFuture(null);

    private static final TypedValue NO_VALUE = TypedValue.string(new byte[0]);

    private final CacheRequests requests;
    private final CacheCodec<K, V> codec;

    public BatchOperations(CacheRequests requests, CacheCodec<K, V> codec) {
        this.requests = requests;
        this.codec = codec;
    }

    public CompletableFuture<BatchResult<K, V>> getAll(
            Collection<? extends K> requestedKeys, DefaultRequestOptions options) {
        return readAll(requestedKeys, options, true).thenApply(read -> {
            Map<K, V> found = new LinkedHashMap<>();
            read.succeeded().forEach((key, one) -> one.value().ifPresent(value -> found.put(key, value)));
            return new DefaultBatchResult<>(found, read.failed());
        });
    }

    /**
     * Reads keys with their versions.
     *
     * @param countsAsAccess whether the reads count as accesses for eviction. If false, as for the change feed, keys
     *     whose values do not fit into the first reply fail as overloaded, which bounds memory use.
     */
    public CompletableFuture<BatchResult<K, ReadResult<V>>> readAll(
            Collection<? extends K> requestedKeys, DefaultRequestOptions options, boolean countsAsAccess) {
        Map<K, MurmurException> invalid = new LinkedHashMap<>();
        List<Item<K>> items = new ArrayList<>();
        for (K key : requestedKeys) {
            item(key, () -> NO_VALUE, items, invalid);
        }
        return observed("getAll", merge(invalid, sendInChunks(items, (chunk, turn) -> {
            PendingCall call = requests.call(
                            chunk.get(0).wireKey(), request(chunk, options, countsAsAccess), READ.with(BATCH), options)
                    .after(turn);
            return countsAsAccess ? readCompletely(call, chunk, List.of(), options) : read(call, chunk);
        })));
    }

    private PendingCall.RequestFactory request(
            List<Item<K>> chunk, DefaultRequestOptions options, boolean countsAsAccess) {
        List<Key> keys = chunk.stream().map(Item::wireKey).toList();
        return (id, epoch, deadline, origin) ->
                new ClientRequest.GetAll(id, epoch, deadline, keys, requests.readLevel(options), countsAsAccess);
    }

    private CompletableFuture<BatchResult<K, ReadResult<V>>> read(PendingCall call, List<Item<K>> chunk) {
        return submit(call, chunk, (result, key, found) -> found.put(key, codec.read(key, result, null)));
    }

    /**
     * Reads the keys in {@code chunk}. Then sends further requests for the keys that did not fit into the reply, and
     * for the keys in {@code later}.
     */
    private CompletableFuture<BatchResult<K, ReadResult<V>>> readCompletely(
            PendingCall call, List<Item<K>> chunk, List<Item<K>> later, DefaultRequestOptions options) {
        return read(call, chunk).thenCompose(part -> {
            List<Item<K>> rest = omitted(call, chunk);
            // The node reads every requested value, so request only about as many keys as fit into one reply.
            int size = rest.isEmpty() ? 2 * chunk.size() : Math.max(1, chunk.size() - rest.size());
            rest.forEach(item -> part.failed().remove(item.key()));
            rest.addAll(later);
            if (rest.isEmpty()) {
                return CompletableFuture.completedFuture(part);
            }
            List<Item<K>> next = rest.subList(0, Math.min(size, rest.size()));
            return readCompletely(
                            call.continuation(request(next, options, true)),
                            next,
                            rest.subList(next.size(), rest.size()),
                            options)
                    .thenApply(more -> {
                        part.succeeded().putAll(more.succeeded());
                        part.failed().putAll(more.failed());
                        return part;
                    });
        });
    }

    /** Returns the keys whose values did not fit into the reply to a completed call. */
    private List<Item<K>> omitted(PendingCall call, List<Item<K>> chunk) {
        List<Item<K>> omitted = new ArrayList<>();
        if (!call.reply().isCompletedExceptionally() && call.reply().join() instanceof ClientReply.Many many) {
            for (int i = 0; i < Math.min(chunk.size(), many.results().size()); i++) {
                if (ClientReply.Failed.REPLY_FULL.equals(many.results().get(i))) {
                    omitted.add(chunk.get(i));
                }
            }
        }
        return omitted;
    }

    public CompletableFuture<BatchResult<K, WriteResult>> putAll(
            Map<? extends K, ? extends V> entries, DefaultRequestOptions options) {
        Map<K, MurmurException> invalid = new LinkedHashMap<>();
        List<Item<K>> items = new ArrayList<>();
        entries.forEach((key, value) -> item(key, () -> codec.value(value), items, invalid));
        CompletableFuture<List<TagGeneration>> tags = requests.acquireTags(options);
        return mergeWrites("putAll", invalid, sendInChunks(items, (chunk, turn) -> {
            List<ClientRequest.PutEntry> chunkEntries = chunk.stream()
                    .map(item -> new ClientRequest.PutEntry(item.wireKey(), item.value()))
                    .toList();
            PendingCall call = requests.call(
                            chunkEntries.get(0).key(),
                            (id, epoch, deadline, origin) -> new ClientRequest.PutAll(
                                    id,
                                    epoch,
                                    deadline,
                                    chunkEntries,
                                    options.wireTtl(),
                                    requests.writeLevel(options),
                                    options.isSloppy(),
                                    origin,
                                    tags.join()),
                            WRITE.with(BATCH),
                            options)
                    .after(CompletableFuture.allOf(tags, turn));
            return submit(call, chunk, (result, key, done) -> done.put(key, codec.writeResult(result, null)));
        }));
    }

    public CompletableFuture<BatchResult<K, WriteResult>> deleteAll(
            Collection<? extends K> keys, DefaultRequestOptions options) {
        Map<K, MurmurException> invalid = new LinkedHashMap<>();
        List<Item<K>> items = new ArrayList<>();
        keys.forEach(key -> item(key, () -> NO_VALUE, items, invalid));
        // Duplicates would be two writes of one key with the same version. Equal keys may be stored differently.
        Set<Item<K>> seen = new HashSet<>();
        items.removeIf(item -> !seen.add(item));
        return mergeWrites("deleteAll", invalid, sendInChunks(items, (chunk, turn) -> {
            List<Key> chunkKeys = chunk.stream().map(Item::wireKey).toList();
            PendingCall call = requests.call(
                            chunkKeys.get(0), deleteRequest(requests, chunkKeys, options), WRITE.with(BATCH), options)
                    .after(turn);
            return submit(call, chunk, (result, key, done) -> done.put(key, codec.writeResult(result, null)));
        }));
    }

    static PendingCall.RequestFactory deleteRequest(
            CacheRequests requests, List<Key> keys, DefaultRequestOptions options) {
        return (id, epoch, deadline, origin) -> new ClientRequest.DeleteAll(
                id, epoch, deadline, keys, requests.writeLevel(options), options.isSloppy(), origin);
    }

    private record Item<K>(K key, Key wireKey, TypedValue value) {}

    private void item(K key, Supplier<TypedValue> value, List<Item<K>> items, Map<K, MurmurException> invalid) {
        try {
            items.add(new Item<>(key, codec.key(key), value.get()));
        } catch (MurmurException e) {
            invalid.put(key, e);
        }
    }

    /** Adds one key's result to {@code done}, or throws a {@link MurmurException}. */
    private interface Collector<K, T> {
        void collect(Result result, K key, Map<K, T> done);
    }

    private <T> CompletableFuture<BatchResult<K, T>> submit(
            PendingCall call, List<Item<K>> chunk, Collector<K, T> collector) {
        requests.router().submit(call);
        return call.reply()
                .handleAsync(
                        (reply, failure) -> {
                            BatchResult<K, T> part =
                                    new DefaultBatchResult<>(new LinkedHashMap<>(), new LinkedHashMap<>());
                            for (int i = 0; i < chunk.size(); i++) {
                                K key = chunk.get(i).key();
                                try {
                                    collector.collect(
                                            CacheCodec.resultAt(i, reply, failure, call), key, part.succeeded());
                                } catch (MurmurException e) {
                                    part.failed().put(key, e);
                                }
                            }
                            return part;
                        },
                        requests.replies());
    }

    /** Merges the results of writes, and fails with a {@link BatchException} if any key has failed. */
    private CompletableFuture<BatchResult<K, WriteResult>> mergeWrites(
            String operation,
            Map<K, MurmurException> invalid,
            List<CompletableFuture<BatchResult<K, WriteResult>>> parts) {
        CompletableFuture<BatchResult<K, WriteResult>> checked = merge(invalid, parts)
                .thenApply(result -> {
                    if (!result.failed().isEmpty()) {
                        throw new BatchException(result);
                    }
                    return result;
                });
        CompletableFuture<BatchResult<K, WriteResult>> future = new CompletableFuture<>();
        Futures.forward(checked, future, Runnable::run);
        return observed(operation, future);
    }

    private <T> CompletableFuture<T> observed(String operation, CompletableFuture<T> future) {
        return requests.router().observed(operation, requests.cacheName(), future);
    }

    /**
     * Merges the results of all requests. They may complete on different threads, so each has its own maps until all
     * are complete.
     */
    private <T> CompletableFuture<BatchResult<K, T>> merge(
            Map<K, MurmurException> invalid, List<CompletableFuture<BatchResult<K, T>>> parts) {
        return FutureLists.allAsList(parts).thenApply(results -> {
            BatchResult<K, T> merged = new DefaultBatchResult<>(new LinkedHashMap<>(), new LinkedHashMap<>(invalid));
            for (BatchResult<K, T> part : results) {
                merged.succeeded().putAll(part.succeeded());
                merged.failed().putAll(part.failed());
            }
            return merged;
        });
    }

    /**
     * Starts a request for each chunk of the items.
     *
     * @param sender receives a chunk, and the future that its request must wait for
     */
    private <T> List<CompletableFuture<T>> sendInChunks(
            List<Item<K>> items, BiFunction<List<Item<K>>, CompletableFuture<?>, CompletableFuture<T>> sender) {
        List<List<Item<K>>> chunks = chunks(items);
        long maxRequests = Math.max(1, (long) chunks.size() * MAX_KEYS_IN_FLIGHT / Math.max(1, items.size()));
        List<CompletableFuture<T>> parts = new ArrayList<>();
        for (List<Item<K>> chunk : chunks) {
            parts.add(sender.apply(
                    chunk, parts.size() < maxRequests ? NO_WAIT : parts.get((int) (parts.size() - maxRequests))));
        }
        return parts;
    }

    /** Groups keys by their first replica, in chunks that each fit into one request. */
    private List<List<Item<K>>> chunks(List<Item<K>> items) {
        Ring ring = requests.router().ring();
        Map<Object, List<Item<K>>> open = new LinkedHashMap<>();
        Map<Object, Integer> bytes = new LinkedHashMap<>();
        List<List<Item<K>>> all = new ArrayList<>();
        for (Item<K> item : items) {
            Object owner = ring == null
                    ? ""
                    : ring.owners(ring.partitionOf(item.wireKey().slot())).get(0);
            int size = item.wireKey().bytes().length + item.value().length();
            List<Item<K>> chunk = open.get(owner);
            if (chunk == null
                    || chunk.size() == ClientRequest.MAX_BATCH
                    || bytes.getOrDefault(owner, 0) + size > MAX_BYTES) {
                chunk = new ArrayList<>();
                all.add(chunk);
                open.put(owner, chunk);
                bytes.put(owner, 0);
            }
            chunk.add(item);
            bytes.merge(owner, size, Integer::sum);
        }
        return all;
    }
}
