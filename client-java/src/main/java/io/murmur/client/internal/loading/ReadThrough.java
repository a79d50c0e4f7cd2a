package io.murmur.client.internal.loading;

import io.murmur.client.Codec;
import io.murmur.client.LoadingStats;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.WriteResult;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.connection.CallerExecutor;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.TypedValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The operations and state that the blocking and asynchronous views of a loading cache share. Passes misses to
 * {@link LeasedLoad} and old values to {@link Refresher}. With a null loader, nothing is loaded. Thread-safe.
 */
final class ReadThrough<K, V> {

    private final Codec<K> keyCodec;
    private final Function<? super K, ? extends Collection<String>> tags;
    private final EntryStore<V> store;
    private final Refresher<K, V> refresher;
    private final InFlightLoads<K, V> inFlight = new InFlightLoads<>();
    private final StatsCounter stats = new StatsCounter();

    ReadThrough(InternalCache<K, V> cache, DefaultLoadingOptions options) {
        this(cache.keyCodec(), new EntryStore<>(cache, options), key -> List.of());
    }

    private ReadThrough(
            Codec<K> keyCodec, EntryStore<V> store, Function<? super K, ? extends Collection<String>> tags) {
        this.keyCodec = keyCodec;
        this.store = store;
        this.tags = tags;
        this.refresher = new Refresher<>(store, stats);
    }

    ReadThrough<K, V> tagged(Function<? super K, ? extends Collection<String>> tagsOfKey) {
        Objects.requireNonNull(tagsOfKey, "tags");
        return new ReadThrough<>(
                keyCodec, store, key -> Objects.requireNonNull(tagsOfKey.apply(key), "the tag function returned null"));
    }

    Collection<String> tagsOf(K key) {
        return tags.apply(key);
    }

    EntryStore<V> store() {
        return store;
    }

    Refresher<K, V> refresher() {
        return refresher;
    }

    LoadingStats stats() {
        return stats.snapshot();
    }

    EncodedKey<K> encode(K key) {
        return new EncodedKey<>(key, keyCodec.encode(Objects.requireNonNull(key, "key")), tags);
    }

    /** Looks up a key, and blocks. A hit costs one request and no executor. */
    Found<V> find(K key, @Nullable Loader<K, V> loader) {
        EncodedKey<K> encoded = encode(key);
        store.entries().checkBlockingAllowed();
        ReadResult<TypedValue> read;
        try {
            read = store.read(encoded.bytes());
        } catch (MurmurException e) {
            return resolveBlocking(unreachable(encoded, e, loader), loader);
        }
        Found<V> found = inspect(encoded, read, loader);
        return found != null ? found : resolveBlocking(Miss.of(encoded, read), loader);
    }

    private Found<V> resolveBlocking(Miss<K> miss, @Nullable Loader<K, V> loader) {
        Map<EncodedKey<K>, Found<V>> results = new ConcurrentHashMap<>();
        CallerExecutor.run(executor -> resolve(List.of(miss), loader, executor, results));
        return results.getOrDefault(miss.key(), Found.nothing());
    }

    /** Looks up keys, and returns those that have a value. */
    CompletableFuture<Map<K, V>> getAll(
            Collection<? extends K> keys, @Nullable Loader<K, V> loader, Executor executor) {
        List<EncodedKey<K>> requested =
                Objects.requireNonNull(keys, "keys").stream().map(this::encode).toList();
        List<EncodedKey<K>> distinct = requested.stream().distinct().toList();
        Map<EncodedKey<K>, Found<V>> results = new ConcurrentHashMap<>();
        List<Miss<K>> misses = new ArrayList<>();
        List<CompletableFuture<ReadResult<TypedValue>>> reads =
                store.readAll(distinct.stream().map(EncodedKey::bytes).toList());
        return Steps.all(reads.stream())
                .handleAsync(
                        (ignored, anyFailure) -> {
                            for (int i = 0; i < distinct.size(); i++) {
                                EncodedKey<K> key = distinct.get(i);
                                try {
                                    ReadResult<TypedValue> read = reads.get(i).join();
                                    Found<V> found = inspect(key, read, loader);
                                    if (found == null) {
                                        misses.add(Miss.of(key, read));
                                    } else {
                                        results.put(key, found);
                                    }
                                } catch (CompletionException e) {
                                    misses.add(unreachable(key, e, loader));
                                }
                            }
                            return resolve(misses, loader, executor, results);
                        },
                        executor)
                .thenCompose(resolved -> resolved)
                .thenApply(ignored -> values(requested, results));
    }

    private Map<K, V> values(List<EncodedKey<K>> keys, Map<EncodedKey<K>, Found<V>> results) {
        Map<K, V> values = new LinkedHashMap<>();
        for (EncodedKey<K> key : keys) {
            results.getOrDefault(key, Found.nothing()).value().ifPresent(value -> values.put(key.key(), value));
        }
        return Collections.unmodifiableMap(values);
    }

    /** Counts a lookup and returns its result, or null if it is a miss that must be {@linkplain #resolve resolved}. */
    private @Nullable Found<V> inspect(EncodedKey<K> key, ReadResult<TypedValue> read, @Nullable Loader<K, V> loader) {
        if (loader == null && (read.value().isEmpty() || refresher.isStale(read))) {
            stats.recordLookup(false);
            return read.value().isEmpty() ? Found.<V>nothing().readAs(read) : Found.nothing();
        }
        Found<V> found = store.decode(key.bytes(), read.value().orElse(null));
        stats.recordLookup(found != null);
        if (found != null && loader != null) {
            refresher.refreshIfDue(key, read, loader);
        }
        return found == null ? null : refresher.renewableUntilDue(found, read);
    }

    /** Turns a failed read into a miss, or rethrows the failure if the key must not be loaded without the cluster. */
    private Miss<K> unreachable(EncodedKey<K> key, RuntimeException failure, @Nullable Loader<K, V> loader) {
        if (loader == null || !store.allowsUncachedLoad(failure)) {
            throw failure;
        }
        return new Miss<>(key, null, false);
    }

    /** Loads the missing keys. Without a loader, an undecodable value stays, because other clients may decode it. */
    private CompletableFuture<Void> resolve(
            List<Miss<K>> misses,
            @Nullable Loader<K, V> loader,
            Executor executor,
            Map<EncodedKey<K>, Found<V>> results) {
        if (loader == null) {
            return Steps.done();
        }
        return Steps.forEachChunk(
                misses,
                LeasedLoad.MAX_KEYS,
                executor,
                chunk -> new LeasedLoad<>(store, inFlight, stats, loader, executor, results).run(chunk));
    }

    CompletableFuture<WriteResult> put(EncodedKey<K> key, TypedValue entry) {
        RequestOptions options = store.options().putOptions().tags(key.tags().toArray(String[]::new));
        return store.guarded(key.bytes(), () -> store.entries().put(key.bytes(), entry, options))
                .whenComplete((result, failure) -> inFlight.remove(key))
                .thenApply(result -> {
                    stats.recordPut();
                    return result;
                });
    }

    CompletableFuture<Void> delete(EncodedKey<K> key) {
        return store.guarded(
                        key.bytes(),
                        () -> store.entries()
                                .delete(key.bytes(), store.options().deleteOptions()))
                .whenComplete((result, failure) -> inFlight.remove(key))
                .thenRun(stats::recordDelete);
    }

    CompletableFuture<Void> clear() {
        return store.guarded(
                        new byte[0], () -> store.entries().clear(store.options().deleteOptions()))
                .thenRun(inFlight::clear);
    }

    CompletableFuture<Void> invalidateTag(String tag) {
        byte[] name = DefaultRequestOptions.checkTag(tag).getBytes(StandardCharsets.UTF_8);
        return store.guarded(
                        name,
                        () -> store.entries().invalidateTag(tag, store.options().deleteOptions()))
                .thenRun(() -> {});
    }
}
