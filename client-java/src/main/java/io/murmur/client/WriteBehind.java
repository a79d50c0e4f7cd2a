package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.model.Marker;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Cache whose values reach a database a little later: in batches, of each key the last one, and never an older one after a newer one. The queue is the cache itself, so nothing is lost when nodes,
 * this process or the database are away. All processes that write the same cache behind share the work. Safe from any thread but the client's own.
 *
 * <p>Values are written whichever client has put them. Rows are deleted by {@link #delete} alone: {@link Cache#delete}, expiry and a clear only make the cache forget, also what has not been written
 * yet.
 *
 * <pre>{@code
 * try (WriteBehind<String, Long> scores = cache.writeBehind(table, Duration.ofSeconds(1), 500)) {
 *     scores.put("ada", 42L);
 * }
 * }</pre>
 */
public final class WriteBehind<K, V> implements AutoCloseable {

    private static final CallOptions LASTING = FeedCalls.QUORUM.withoutExpiry();

    private final CacheCodec<K, V> codec;
    private final BlockingCache<Key, byte[]> stored;
    private final SetAsideList setAside;
    private final WriteBehindWorker worker;

    /**
     * Entry that the database has not taken. It is tried again after growing pauses, of a minute at most, and when it changes.
     *
     * @param key its bytes as text
     * @param why the last failure
     */
    public record SetAside(String key, int tries, String why) {}

    WriteBehind(Cache<K, V> cache, CacheWriter<K, V> writer, WriteBehindOptions options) {
        this.codec = cache.codec();
        this.stored = cache.stored().blocking();
        this.setAside = new SetAsideList(cache);
        this.worker =
                new WriteBehindWorker(cache.stored(), rows -> write(cache.codec(), rows, writer), setAside, options);
        worker.start();
    }

    private static <K, V> void write(CacheCodec<K, V> codec, List<UnwrittenRow> rows, CacheWriter<K, V> writer)
            throws Exception {
        Map<K, V> values = new LinkedHashMap<>();
        Set<K> deleted = new LinkedHashSet<>();
        for (UnwrittenRow row : rows) {
            byte[] value = row.value();
            if (value == null) {
                deleted.add(codec.exactKey(row.key()));
            } else {
                values.put(codec.exactKey(row.key()), codec.decoded(value));
            }
        }
        writer.writeAll(values, deleted);
    }

    /** Puts a value at QUORUM and without expiry: once this returns, the database will get this value or a later one. Throws a {@link MurmurException}. */
    public void put(K key, V value) {
        store(key, codec.value(value));
    }

    /** Deletes a key from the cache at once, and from the database later. A {@link LoadingCache} does not load it meanwhile. Throws a {@link MurmurException}. */
    public void delete(K key) {
        store(key, Marker.deletion(UUID.randomUUID()));
    }

    private void store(K key, byte[] entry) {
        worker.throwIfRefused();
        stored.put(codec.key(key), entry, LASTING);
    }

    /** Returns the entries that any process has set aside. {@link Cache#delete} gives one up. */
    public List<SetAside> setAside() {
        return setAside.read().stream()
                .map(one -> new SetAside(new String(one.key().bytes(), StandardCharsets.UTF_8), one.tries(), one.why()))
                .toList();
    }

    /** Has all entries that are set aside tried again with the next batch. */
    public void retrySetAside() {
        setAside.makeDue();
    }

    /** Waits for the batch under way, and leaves the rest to other processes, or to the next start. */
    @Override
    public void close() {
        worker.stop();
    }
}
