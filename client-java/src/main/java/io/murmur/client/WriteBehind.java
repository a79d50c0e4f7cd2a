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
 * Writes a cache's values to a database asynchronously, in batches. It writes the latest value of each key, and never
 * an older value after a newer one. The cache itself is the queue, so nothing is lost when nodes, this process or the
 * database are down. All processes that run write-behind for a cache share the work. Thread-safe; must not be called on
 * the client's event loop.
 *
 * <p>Values from every client are written. By default only {@link #delete} deletes database rows. {@link Cache#delete},
 * expiry and clearing only remove values from the cache, including values that have not been written yet.
 *
 * <pre>{@code
 * try (WriteBehind<String, Long> scores = cache.writeBehind(table, Duration.ofSeconds(1), 500)) {
 *     scores.put("ada", 42L);
 * }
 * }</pre>
 */
public final class WriteBehind<K, V> implements AutoCloseable {

    private static final CallOptions NO_EXPIRY = FeedCalls.QUORUM.withoutExpiry();

    private final CacheCodec<K, V> codec;
    private final BlockingCache<Key, byte[]> stored;
    private final SetAsideList setAside;
    private final WriteBehindWorker worker;

    /**
     * An entry that could not be written to the database. It is retried with an exponential backoff of up to one
     * minute, and whenever it changes.
     *
     * @param key the key's bytes as UTF-8 text
     * @param why a description of the last failure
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

    /**
     * Stores a value at QUORUM, without expiry. Once this returns, the database will receive this value or a newer one.
     *
     * @throws MurmurException if the write fails
     */
    public void put(K key, V value) {
        store(key, codec.value(value));
    }

    /**
     * Deletes a key from the cache now, and from the database later. A {@link LoadingCache} does not load the key in
     * between.
     *
     * @throws MurmurException if the write fails
     */
    public void delete(K key) {
        store(key, Marker.deletion(UUID.randomUUID()));
    }

    private void store(K key, byte[] entry) {
        worker.throwIfRejected();
        stored.put(codec.key(key), entry, NO_EXPIRY);
    }

    /**
     * Returns the entries that any process has set aside after a failed write. Use {@link Cache#delete} to abandon one.
     */
    public List<SetAside> setAside() {
        return setAside.read().stream()
                .map(item -> new SetAside(
                        new String(item.key().bytes(), StandardCharsets.UTF_8), item.attempts(), item.lastError()))
                .toList();
    }

    /** Schedules all set-aside entries for a retry with the next batch. */
    public void retrySetAside() {
        setAside.makeDue();
    }

    /**
     * Waits for the current batch and stops. Remaining changes are written by other processes, or after the next start.
     */
    @Override
    public void close() {
        worker.stop();
    }
}
