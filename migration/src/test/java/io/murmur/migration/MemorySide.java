package io.murmur.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Dataset;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.verify.Metadata;
import io.murmur.migration.verify.MigrationSide;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** One side of a migration in memory. Lists count as large values. Thread-safe. */
final class MemorySide implements Dataset, Metadata {
    private final Map<DatabaseKey, RedisKeyState> states = new ConcurrentHashMap<>();
    private final Map<String, String> libraries = new ConcurrentHashMap<>();
    private final List<DatabaseKey> reads = new CopyOnWriteArrayList<>();
    private volatile Runnable beforeScan = () -> {};
    private volatile Runnable afterScan = () -> {};
    private volatile KeyFilter filter = KeyFilter.ALL;
    private volatile long clockOffsetMillis;

    static DatabaseKey key(String name) {
        return new DatabaseKey(0, name.getBytes(UTF_8));
    }

    static RedisKeyState string(String name, String value) {
        return new RedisKeyState(key(name), new RedisValue.Text(value.getBytes(UTF_8)), RedisValue.Field.NEVER);
    }

    static RedisKeyState list(String name, int length) {
        return new RedisKeyState(
                key(name), new RedisValue.Elements(Collections.nCopies(length, new byte[1])), RedisValue.Field.NEVER);
    }

    MigrationSide named(String name) {
        return new MigrationSide(name, this, this);
    }

    /** Applies a filter to later scans. */
    Dataset filtered(KeyFilter newFilter) {
        filter = newFilter;
        return this;
    }

    void put(RedisKeyState state) {
        states.compute(state.key(), (key, old) -> state.value() == null ? null : state);
    }

    RedisKeyState get(DatabaseKey key) {
        return states.getOrDefault(key, RedisKeyState.absent(key));
    }

    /** Returns the keys whose values were read, in order. */
    List<DatabaseKey> reads() {
        return reads;
    }

    void beforeScan(Runnable action) {
        beforeScan = action;
    }

    void afterScan(Runnable action) {
        afterScan = action;
    }

    void setClockOffset(Duration offset) {
        clockOffsetMillis = offset.toMillis();
    }

    @Override
    public void scan(KeyHandler handler) throws IOException, InterruptedException {
        beforeScan.run();
        List<DatabaseKey> keys =
                states.keySet().stream().filter(filter::includes).toList();
        if (!keys.isEmpty()) {
            handler.accept(keys);
        }
        afterScan.run();
    }

    @Override
    public List<RedisKeyState> read(List<DatabaseKey> keys) {
        reads.addAll(keys);
        return keys.stream().map(this::get).toList();
    }

    @Override
    public void readInBatches(List<DatabaseKey> keys, Follower.Inspector handler)
            throws IOException, InterruptedException {
        handler.accept(read(keys));
    }

    @Override
    public void write(List<RedisKeyState> written) {
        written.forEach(this::put);
    }

    @Override
    public List<DatabaseKey> missing(List<DatabaseKey> keys) {
        return keys.stream().filter(key -> !states.containsKey(key)).toList();
    }

    @Override
    public Map<DatabaseKey, String> summarizeLarge(List<DatabaseKey> keys) {
        Map<DatabaseKey, String> summaries = new HashMap<>();
        for (DatabaseKey key : keys) {
            if (get(key).value() instanceof RedisValue.Elements list) {
                summaries.put(key, "list " + list.elements().size());
            }
        }
        return summaries;
    }

    /** Returns the modifiable libraries. */
    @Override
    public Map<String, String> libraries() {
        return libraries;
    }

    @Override
    public long clockOffsetMillis() {
        return clockOffsetMillis;
    }

    @Override
    public void close() {}
}
