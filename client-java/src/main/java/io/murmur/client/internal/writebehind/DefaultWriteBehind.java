package io.murmur.client.internal.writebehind;

import io.murmur.client.Cache;
import io.murmur.client.CacheWriter;
import io.murmur.client.RequestOptions;
import io.murmur.client.WriteBehind;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.codec.RememberingCodec;
import io.murmur.client.internal.feed.FeedRequests;
import io.murmur.client.internal.options.DefaultWriteBehindOptions;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import io.murmur.model.TypedValue;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/** Implements {@link WriteBehind}. */
public final class DefaultWriteBehind<K, V> implements WriteBehind<K, V> {

    private static final RequestOptions NO_EXPIRY = FeedRequests.QUORUM.noExpiry();

    private final CacheCodec<K, V> codec;
    private final Cache<Key, TypedValue> stored;
    private final SetAsideList failedWrites;
    private final WriteBehindWorker worker;

    public DefaultWriteBehind(InternalCache<K, V> cache, CacheWriter<K, V> writer, DefaultWriteBehindOptions options) {
        this.codec = cache.codec();
        this.stored = cache.stored(RawCodec.ALL).synchronous();
        this.failedWrites = new SetAsideList(cache);
        this.worker = new WriteBehindWorker(
                cache.stored(RawCodec.ALL), rows -> write(cache.codec(), rows, writer), failedWrites, options);
        worker.start();
    }

    private static <K, V> void write(CacheCodec<K, V> codec, List<UnwrittenRow> rows, CacheWriter<K, V> writer)
            throws Exception {
        Map<K, V> values = new LinkedHashMap<>();
        Set<K> deleted = new LinkedHashSet<>();
        for (UnwrittenRow row : rows) {
            TypedValue value = row.value();
            K key = completeKey(codec, row.key());
            if (value == null) {
                deleted.add(key);
            } else {
                values.put(key, codec.decoded(key, value));
            }
        }
        writer.writeAll(values, deleted);
    }

    /** Decodes a key, and throws if a property is lost, because the writer would then change another row. */
    private static <K> K completeKey(CacheCodec<K, ?> codec, Key stored) {
        K key = codec.exactKey(stored);
        if (RememberingCodec.hasLostProperties(key)) {
            throw CacheCodec.badRequest(
                    "the stored " + NameFormat.of(stored) + " has a property that this application does not know",
                    null);
        }
        return key;
    }

    @Override
    public void put(K key, V value) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        store(key, codec.value(value));
    }

    @Override
    public void delete(K key) {
        Objects.requireNonNull(key, "key");
        store(key, TypedValue.placeholder(TypedValue.Kind.PENDING_DELETION, UUID.randomUUID()));
    }

    private void store(K key, TypedValue entry) {
        worker.throwIfRejected();
        stored.put(codec.key(key), entry, NO_EXPIRY);
    }

    @Override
    public List<FailedWrite> failedWrites() {
        return failedWrites.read().stream()
                .<FailedWrite>map(item -> new DefaultFailedWrite(
                        new String(item.key().bytes(), StandardCharsets.UTF_8), item.attempts(), item.lastError()))
                .toList();
    }

    @Override
    public void retryFailedWrites() {
        failedWrites.makeDue();
    }

    @Override
    public void close() {
        worker.stop();
    }

    private record DefaultFailedWrite(String key, int attempts, String lastError) implements FailedWrite {}
}
