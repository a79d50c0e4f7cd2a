package io.murmur.client.internal;

import io.murmur.client.AsyncCache;
import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.CacheLoader;
import io.murmur.client.CacheWriter;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ListView;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MapView;
import io.murmur.client.NearCache;
import io.murmur.client.QueueOptions;
import io.murmur.client.QueueView;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.ScriptResult;
import io.murmur.client.SetView;
import io.murmur.client.SortedSetView;
import io.murmur.client.TtlResult;
import io.murmur.client.WriteBehind;
import io.murmur.client.WriteBehindOptions;
import io.murmur.client.WriteResult;
import io.murmur.client.internal.cache.BatchedEntries;
import io.murmur.client.internal.cache.KeyIterator;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.connection.CallerExecutor;
import io.murmur.client.internal.feed.DefaultChangeFeed;
import io.murmur.client.internal.loading.DefaultLoadingCache;
import io.murmur.client.internal.near.DefaultNearCache;
import io.murmur.client.internal.near.PlainNearCacheSource;
import io.murmur.client.internal.options.CacheOperation;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.options.DefaultWriteBehindOptions;
import io.murmur.client.internal.options.Durations;
import io.murmur.client.internal.view.CheckedCodec;
import io.murmur.client.internal.view.DefaultListView;
import io.murmur.client.internal.view.DefaultMapView;
import io.murmur.client.internal.view.DefaultQueueView;
import io.murmur.client.internal.view.DefaultSetView;
import io.murmur.client.internal.view.DefaultSortedSetView;
import io.murmur.client.internal.view.ViewRequests;
import io.murmur.client.internal.writebehind.DefaultWriteBehind;
import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link Cache} by waiting for the asynchronous operations, and creates the views of a cache. */
final class DefaultCache<K, V> implements Cache<K, V> {
    private final DefaultAsyncCache<K, V> async;

    /** The same cache with requests that wait for capacity, for the views that handle their replies themselves. */
    private final DefaultAsyncCache<K, V> blocking;

    DefaultCache(DefaultAsyncCache<K, V> async) {
        this.async = async;
        this.blocking = async.with(async.requests().blocking(Runnable::run));
    }

    @Override
    public String name() {
        return async.name();
    }

    @Override
    public AsyncCache<K, V> async() {
        return async;
    }

    @Override
    public Cache<K, V> withTimeout(Duration timeout) {
        Duration checked = Durations.checkTimeout("timeout", timeout);
        return new DefaultCache<>(async.with(async.requests().withDefaultTimeout(checked)));
    }

    @Override
    public Optional<V> get(K key, RequestOptions options) {
        return await(cache -> cache.get(key, options));
    }

    @Override
    public ReadResult<V> read(K key, RequestOptions options) {
        return await(cache -> cache.read(key, options));
    }

    @Override
    public WriteResult put(K key, V value, RequestOptions options) {
        return await(cache -> cache.put(key, value, options));
    }

    @Override
    public WriteResult delete(K key, RequestOptions options) {
        return await(cache -> cache.delete(key, options));
    }

    @Override
    public WriteResult invalidateTag(String tag, RequestOptions options) {
        return await(cache -> cache.invalidateTag(tag, options));
    }

    @Override
    public WriteResult clear(RequestOptions options) {
        return await(cache -> cache.clear(options));
    }

    @Override
    public ConditionalResult<V> putIfAbsent(K key, V value, RequestOptions options) {
        return await(cache -> cache.putIfAbsent(key, value, options));
    }

    @Override
    public ConditionalResult<V> replace(K key, V value, RequestOptions options) {
        return await(cache -> cache.replace(key, value, options));
    }

    @Override
    public ConditionalResult<V> compareAndSet(K key, V expected, V value, RequestOptions options) {
        return await(cache -> cache.compareAndSet(key, expected, value, options));
    }

    @Override
    public ConditionalResult<V> compareAndDelete(K key, V expected, RequestOptions options) {
        return await(cache -> cache.compareAndDelete(key, expected, options));
    }

    @Override
    public Optional<V> getAndPut(K key, V value, RequestOptions options) {
        return await(cache -> cache.getAndPut(key, value, options));
    }

    @Override
    public Optional<V> getAndDelete(K key, RequestOptions options) {
        return await(cache -> cache.getAndDelete(key, options));
    }

    @Override
    public long increment(K key, long delta, RequestOptions options) {
        return await(cache -> cache.increment(key, delta, options));
    }

    @Override
    public OptionalLong incrementWithin(K key, long delta, long min, long max, RequestOptions options) {
        return await(cache -> cache.incrementWithin(key, delta, min, max, options));
    }

    @Override
    public ScriptResult eval(String script, List<? extends K> keys, List<?> arguments, RequestOptions options) {
        return await(cache -> cache.eval(script, keys, arguments, options));
    }

    @Override
    public ScriptResult evalReadOnly(String script, List<? extends K> keys, List<?> arguments, RequestOptions options) {
        return await(cache -> cache.evalReadOnly(script, keys, arguments, options));
    }

    @Override
    public TtlResult ttl(K key, RequestOptions options) {
        return await(cache -> cache.ttl(key, options));
    }

    @Override
    public boolean expire(K key, RequestOptions options) {
        return await(cache -> cache.expire(key, options));
    }

    @Override
    public Optional<V> getAndTouch(K key, RequestOptions options) {
        return await(cache -> cache.getAndTouch(key, options));
    }

    @Override
    public Optional<V> compute(
            K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function, RequestOptions options) {
        async.checkBlockingAllowed();
        return CallerExecutor.run(executor -> blocking.compute(key, function, options, executor));
    }

    @Override
    public Optional<V> merge(
            K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function, RequestOptions options) {
        async.checkBlockingAllowed();
        return CallerExecutor.run(executor -> blocking.merge(key, value, function, options, executor));
    }

    @Override
    public BatchResult<K, WriteResult> deleteAll(Collection<? extends K> keys, RequestOptions options) {
        return await(cache -> cache.deleteAll(keys, options));
    }

    @Override
    public long deleteByPrefix(K prefix, RequestOptions options) {
        return await(cache -> cache.deleteByPrefix(prefix, options));
    }

    @Override
    public BatchResult<K, V> getAll(Collection<? extends K> keys, RequestOptions options) {
        return await(cache -> cache.getAll(keys, options));
    }

    @Override
    public BatchResult<K, WriteResult> putAll(Map<? extends K, ? extends V> entries, RequestOptions options) {
        return await(cache -> cache.putAll(entries, options));
    }

    @Override
    public LoadingCache<K, V> loading(LoadingOptions options) {
        return new DefaultLoadingCache<>(blocking, null, DefaultLoadingOptions.of(options));
    }

    @Override
    public LoadingCache<K, V> loading(CacheLoader<? super K, V> loader, LoadingOptions options) {
        Objects.requireNonNull(loader, "loader");
        return new DefaultLoadingCache<>(blocking, loader, DefaultLoadingOptions.of(options));
    }

    @Override
    public NearCache<K, V> near(long maxBytes, Duration maxStaleness) {
        Objects.requireNonNull(maxStaleness, "maxStaleness");
        return new DefaultNearCache<>(new PlainNearCacheSource<>(blocking), maxBytes, maxStaleness);
    }

    @Override
    public <F, T> MapView<F, T> mapView(K key, Codec<F> fieldCodec, Codec<T> valueCodec) {
        ViewRequests requests = viewRequests(key);
        return new DefaultMapView<>(
                requests,
                CheckedCodec.ofNames(requests.key(), "field", fieldCodec),
                CheckedCodec.ofValues(requests.key(), "value", valueCodec));
    }

    @Override
    public <E> SetView<E> setView(K key, Codec<E> memberCodec) {
        ViewRequests requests = viewRequests(key);
        return new DefaultSetView<>(requests, CheckedCodec.ofNames(requests.key(), "member", memberCodec));
    }

    @Override
    public <E> SortedSetView<E> sortedSetView(K key, Codec<E> memberCodec) {
        ViewRequests requests = viewRequests(key);
        return new DefaultSortedSetView<>(requests, CheckedCodec.ofNames(requests.key(), "member", memberCodec));
    }

    @Override
    public <E> ListView<E> listView(K key, Codec<E> elementCodec) {
        ViewRequests requests = viewRequests(key);
        return new DefaultListView<>(requests, CheckedCodec.ofElements(requests.key(), elementCodec));
    }

    @Override
    public <E> QueueView<E> queueView(K key, Codec<E> bodyCodec, QueueOptions options) {
        ViewRequests requests = viewRequests(key);
        return new DefaultQueueView<>(requests, CheckedCodec.ofValues(requests.key(), "body", bodyCodec), options);
    }

    private ViewRequests viewRequests(K key) {
        return new ViewRequests(
                async.scope(),
                blocking.requests(),
                async.codec().key(Objects.requireNonNull(key, "key")),
                RequestOptions.defaults());
    }

    @Override
    public ChangeFeed<K, V> changes() {
        return new DefaultChangeFeed<>(blocking, ChangePosition.NOW);
    }

    @Override
    public ChangeFeed<K, V> changes(String group) {
        Objects.requireNonNull(group, "group");
        return new DefaultChangeFeed<>(blocking, group);
    }

    @Override
    public ChangeFeed<K, V> changesAfter(String position) {
        Objects.requireNonNull(position, "position");
        return new DefaultChangeFeed<>(blocking, ChangePosition.parse(position));
    }

    @Override
    public WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, WriteBehindOptions options) {
        Objects.requireNonNull(writer, "writer");
        return new DefaultWriteBehind<>(blocking, writer, DefaultWriteBehindOptions.of(options));
    }

    @Override
    public Iterable<K> keys(RequestOptions options) {
        return listKeys(null, CacheOperation.KEYS.check(options), async.codec()::decodedKey);
    }

    @Override
    public Iterable<K> keys(K prefix, RequestOptions options) {
        return listKeys(async.codec().prefix(prefix), CacheOperation.KEYS.check(options), async.codec()::decodedKey);
    }

    @Override
    public Iterable<Map.Entry<K, V>> entries(RequestOptions options) {
        return listEntries(null, CacheOperation.ENTRIES.check(options));
    }

    @Override
    public Iterable<Map.Entry<K, V>> entries(K prefix, RequestOptions options) {
        return listEntries(async.codec().prefix(prefix), CacheOperation.ENTRIES.check(options));
    }

    private <T> Iterable<T> listKeys(byte @Nullable [] prefix, DefaultRequestOptions options, Function<Key, T> decode) {
        return () ->
                new KeyIterator<>(decode, (slot, after) -> await(cache -> cache.keys(slot, after, prefix, options)));
    }

    private Iterable<Map.Entry<K, V>> listEntries(byte @Nullable [] prefix, DefaultRequestOptions options) {
        Iterable<Key> keys = listKeys(prefix, options, Function.identity());

        return () -> new BatchedEntries<>(
                async.codec(),
                keys.iterator(),
                batch -> await(cache -> cache.stored(RawCodec.ALL).peekAll(batch, options)));
    }

    @Override
    public long size(RequestOptions options) {
        return await(cache -> cache.size(options));
    }

    /** Runs an operation, and its codecs, on the calling thread. */
    private <T> T await(Function<DefaultAsyncCache<K, V>, CompletableFuture<T>> operation) {
        async.checkBlockingAllowed();
        return CallerExecutor.run(
                caller -> operation.apply(async.with(async.requests().blocking(caller))));
    }
}
