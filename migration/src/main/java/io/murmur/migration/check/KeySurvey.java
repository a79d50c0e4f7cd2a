package io.murmur.migration.check;

import static io.murmur.migration.redis.RedisConnection.command;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.model.Database;
import io.murmur.model.Limits;
import io.murmur.model.Units;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds the types and sizes of the source's keys with {@code SCAN}, {@code TYPE} and {@code MEMORY USAGE}. */
final class KeySurvey {
    /** The maximum number of keys examined in each database of each server. */
    private static final int MAX_EXAMINED_KEYS = 50_000;

    private static final int SCAN_COUNT = 1_000;
    private static final Set<String> SUPPORTED_TYPES = Set.of("string", "list", "set", "zset", "hash", "stream");

    private final KeyFilter filter;
    private final Set<String> prefixCaches;
    private final Map<String, Long> keysByType = new TreeMap<>();
    private final Map<Integer, Long> keysByDatabase = new TreeMap<>();

    private final Map<Integer, LongSummaryStatistics> sizesByDatabase = new TreeMap<>();

    /** One example of each problem, by the problem's description. */
    private final Map<String, DatabaseKey> problems = new TreeMap<>();

    private boolean isSample;
    private long bytes;
    private long largestBytes;
    private @Nullable DatabaseKey largest;

    /**
     * Creates a survey.
     *
     * @param prefixCaches the other caches that the prefix of a key would select
     */
    KeySurvey(KeyFilter filter, Set<String> prefixCaches) {
        this.filter = filter;
        this.prefixCaches = prefixCaches;
    }

    /** Adds the keys of a server. Unless all their sizes are known, its memory use is taken as their size. */
    void examine(SourceServer server) throws IOException {
        long bytesBefore = bytes;
        boolean isComplete = true;
        for (Map.Entry<Integer, Long> database :
                RedisConnection.keyCounts(server.info()).entrySet()) {
            if (filter.includes(database.getKey())) {
                keysByDatabase.merge(database.getKey(), database.getValue(), Long::sum);
                isComplete &= scan(server.connection(), database.getKey());
            }
        }
        if (!isComplete) {
            bytes = Math.max(bytes, bytesBefore + (long) server.number("used_memory_dataset"));
        }
    }

    /** Returns whether the sizes of all keys were found. */
    private boolean scan(RedisConnection connection, int database) throws IOException {
        connection.call("SELECT", database);
        boolean hasSizes = true;
        String cursor = "0";
        for (long examined = 0; examined < MAX_EXAMINED_KEYS; ) {
            List<?> reply = RedisConnection.list(connection.call("SCAN", cursor, "COUNT", SCAN_COUNT));
            List<?> names = RedisConnection.list(reply.get(1));
            examined += names.size();
            hasSizes &= examine(
                    connection,
                    names.stream()
                            .map(name -> new DatabaseKey(database, (byte[]) name))
                            .filter(filter::includes)
                            .toList());
            cursor = RedisConnection.text(reply.getFirst());
            if (cursor.equals("0")) {
                return hasSizes;
            }
        }
        isSample = true;
        return false;
    }

    private boolean examine(RedisConnection connection, List<DatabaseKey> keys) throws IOException {
        List<byte[][]> commands = new ArrayList<>();
        for (DatabaseKey key : keys) {
            commands.add(command("TYPE", key.name()));
            commands.add(command("MEMORY", "USAGE", key.name()));
        }
        List<@Nullable Object> replies = connection.pipeline(commands);
        for (int i = 0; i < keys.size(); i++) {
            if (replies.get(2 * i) instanceof byte[] type) {
                add(keys.get(i), new String(type, UTF_8), replies.get(2 * i + 1) instanceof Long size ? size : 0);
            }
        }
        return replies.stream().noneMatch(ErrorReplyException.class::isInstance);
    }

    private void add(DatabaseKey key, String type, long size) {
        if (type.equals("none")) {
            return;
        }
        keysByType.merge(type, 1L, Long::sum);
        sizesByDatabase
                .computeIfAbsent(key.database(), first -> new LongSummaryStatistics())
                .accept(size);
        bytes += size;
        if (size > largestBytes) {
            largestBytes = size;
            largest = key;
        }
        if (!SUPPORTED_TYPES.contains(type)) {
            problems.putIfAbsent("Murmur does not support the type " + type, key);
        }
        if (key.name().length > Limits.KEY_CEILING_BYTES) {
            problems.putIfAbsent("Murmur limits keys to " + Units.bytes(Limits.KEY_CEILING_BYTES), key);
        }
        String name = new String(key.name(), ISO_8859_1);
        String prefix = name.substring(0, Math.max(0, name.indexOf(':')));
        if (key.database() == 0 && prefixCaches.contains(prefix)) {
            problems.putIfAbsent("resp.cache-by-prefix sends clients to cache '" + prefix + "' for some keys", key);
        }
    }

    void report(CheckReport report) {
        report.ok(keys() + " keys" + (keysByDatabase.isEmpty() ? "" : ": " + list(keysByDatabase, " in database ")));
        if (!keysByType.isEmpty()) {
            report.ok("types of " + (isSample ? "a sample" : "all keys") + ", by SCAN: " + list(keysByType, " "));
        }
        report.ok("size: about " + Units.bytes(bytes)
                + (largest == null
                        ? ""
                        : "; the largest key" + (isSample ? " of the sample" : "") + " is " + largest + " with "
                                + Units.bytes(largestBytes)));
        keysByDatabase.keySet().stream()
                .filter(database -> database >= Database.COUNT)
                .forEach(database -> report.blocker("Murmur has only the databases 0 to 15; move the keys of database "
                        + database + ", or add --skip-database " + database));
        problems.forEach((problem, key) ->
                report.blocker(problem + ", for example " + key + "; remove such keys, or add --skip-keys PATTERN"));
    }

    private static String list(Map<?, Long> counts, String separator) {
        return counts.entrySet().stream()
                .map(entry -> entry.getValue() + separator + entry.getKey())
                .collect(Collectors.joining(", "));
    }

    /** Returns the number of keys in the included databases, with those that a pattern skips. */
    long keys() {
        return keysByDatabase.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the number of keys to copy from a database. After a sample, it includes those that a pattern skips. */
    long keys(int database) {
        LongSummaryStatistics sizes = sizesByDatabase.get(database);
        return sizes == null ? 0 : isSample ? keysByDatabase.getOrDefault(database, 0L) : sizes.getCount();
    }

    /** Returns the estimated size of a database that has {@link #keys(int)}. */
    double bytes(int database) {
        return keys(database)
                * Objects.requireNonNull(sizesByDatabase.get(database)).getAverage();
    }

    /** Returns the estimated size of the keys and values in Redis' memory. */
    long bytes() {
        return bytes;
    }

    long largestBytes() {
        return largestBytes;
    }
}
