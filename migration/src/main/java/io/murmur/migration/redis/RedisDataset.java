package io.murmur.migration.redis;

import static io.murmur.migration.redis.RedisConnection.command;
import static io.murmur.migration.redis.RedisConnection.fields;
import static io.murmur.migration.redis.RedisConnection.list;
import static io.murmur.migration.redis.RedisConnection.number;
import static io.murmur.migration.redis.RedisConnection.text;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Dataset;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.data.SizedBatches;
import io.murmur.migration.redis.RedisSource.Shard;
import io.murmur.model.Database;
import io.murmur.model.Slots;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RdbDialect;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * The keys of a Redis or Valkey deployment, which are read with {@code DUMP} and written with {@code RESTORE}. Reads
 * work while writes are paused. Not thread-safe.
 */
public final class RedisDataset implements Dataset {
    /** Allows for the {@code DUMP} of a very large collection. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final int MAX_BATCH_KEYS = 1_000;

    /** Limits the time for which a transaction delays the server's other clients. */
    private static final int MAX_TRANSACTION_KEYS = 100;

    /** Stays far below the default {@code proto-max-bulk-len}, which limits the payload of {@code RESTORE}. */
    private static final long MAX_RESTORE_BYTES = 128 << 20;

    private static final int MAX_REDIRECTS = 5;
    private static final int MAX_CLOCK_ATTEMPTS = 10;

    /** This and the next constant are replies to {@code PEXPIRETIME}. */
    private static final long NO_EXPIRY = -1;

    private static final long NO_KEY = -2;

    private final RedisSource source;
    private final KeyFilter filter;
    private final ServerConnections connections;
    private final long maxRestoreBytes;

    /**
     * Whether the source has rejected a transaction across slots although it is no Cluster, as a proxy of shards does.
     */
    private boolean hasHiddenShards;

    /** The states that keys had when their master was at an offset of its replication stream. */
    public record Reading(String replicationId, long offset, List<RedisKeyState> states) {}

    /**
     * A database on a server.
     *
     * @param isAsking whether the server is importing the keys, so that requests need {@code ASKING}
     */
    private record Route(HostAndPort server, int database, boolean isAsking) {}

    /** Processes keys on one route, and returns the error replies for those that have failed. */
    private interface RoutedRequest {
        Map<DatabaseKey, ErrorReplyException> run(Route route, List<DatabaseKey> keys) throws IOException;
    }

    public RedisDataset(RedisSource source, KeyFilter filter) {
        this(source, filter, MAX_RESTORE_BYTES);
    }

    /** Creates a dataset that writes larger collections than {@code maxRestoreBytes} in steps. */
    public RedisDataset(RedisSource source, KeyFilter filter, long maxRestoreBytes) {
        this.maxRestoreBytes = maxRestoreBytes;
        this.source = source;
        this.filter = filter;
        this.connections = new ServerConnections(source.login(), TIMEOUT);
    }

    // ---- scanning

    @Override
    public void scan(KeyHandler handler) throws IOException, InterruptedException {
        List<Shard> shards = source.shards();
        if (!source.isCluster()) {
            scanServer(shards.getFirst().master(), handler);
            if (!shards.equals(source.shards())) {
                throw new IOException("the master of " + source + " has changed during a scan");
            }
            return;
        }
        BitSet scanned = new BitSet();
        for (Shard shard : shards) {
            BitSet stable = source.stableSlots(shard.master());
            scanServer(shard.master(), handler);
            stable.and(source.stableSlots(shard.master()));
            scanned.or(stable);
        }
        for (int slot = scanned.nextClearBit(0); slot < Slots.COUNT; slot = scanned.nextClearBit(slot + 1)) {
            scanMovingSlot(slot, handler);
        }
    }

    private void scanServer(HostAndPort server, KeyHandler handler) throws IOException, InterruptedException {
        for (int database : keyCounts(server).keySet()) {
            // A cursor is invalid after a restart, so the scan must fail with its connection.
            try (RedisConnection connection = source.connect(server)) {
                select(connection, database);
                String cursor = "0";
                do {
                    List<?> reply = list(connection.call("SCAN", cursor, "COUNT", MAX_BATCH_KEYS));
                    cursor = text(reply.get(0));
                    passIncluded(database, list(reply.get(1)), handler);
                } while (!cursor.equals("0"));
            } catch (ErrorReplyException e) {
                throw e.explain(server);
            }
        }
    }

    /** Lists a slot whose keys may have moved to a master that was already scanned. Keys only move away from owners. */
    private void scanMovingSlot(int slot, KeyHandler handler) throws IOException, InterruptedException {
        List<Shard> ownerFirst = new ArrayList<>(source.shards());
        ownerFirst.sort(Comparator.comparing(shard -> !shard.slots().get(slot)));
        for (Shard shard : ownerFirst) {
            for (int database : keyCounts(shard.master()).keySet()) {
                List<byte[][]> request =
                        List.<byte[][]>of(command("CLUSTER", "GETKEYSINSLOT", slot, Integer.MAX_VALUE));
                List<?> names = connections.run(
                        shard.master(),
                        connection ->
                                list(pipeline(connection, database, request).getFirst()));
                passIncluded(database, names, handler);
            }
        }
    }

    private void passIncluded(int database, List<?> names, KeyHandler handler)
            throws IOException, InterruptedException {
        List<DatabaseKey> keys = names.stream()
                .map(name -> new DatabaseKey(database, (byte[]) name))
                .filter(filter::includes)
                .toList();
        for (List<DatabaseKey> part : Lists.partition(keys, MAX_BATCH_KEYS)) {
            handler.accept(part);
        }
    }

    /** Returns the number of keys in all databases that are not skipped, including keys that are. */
    public long estimateSize() throws IOException {
        long size = 0;
        for (HostAndPort master : source.masters()) {
            for (long count : keyCounts(master).values()) {
                size += count;
            }
        }
        return size;
    }

    /** Returns the number of keys in each database that has any and is not skipped. */
    private SortedMap<Integer, Long> keyCounts(HostAndPort server) throws IOException {
        SortedMap<Integer, Long> counts = RedisConnection.keyCounts(info(server, "keyspace"));
        counts.keySet().removeIf(database -> !filter.includes(database));
        for (int database : counts.keySet()) {
            checkSupported(database);
        }
        return counts;
    }

    private Map<String, String> info(HostAndPort server, String section) throws IOException {
        return connections.run(server, connection -> connection.info(section));
    }

    private static void checkSupported(int database) throws MigrationException {
        if (database >= Database.COUNT) {
            throw new MigrationException(
                    "the source has keys in database " + database + ", but Murmur has only the" + " databases 0 to "
                            + (Database.COUNT - 1) + ". Move the keys, or add --skip-database " + database);
        }
    }

    /**
     * Passes keys to a handler, in order, in batches whose values fit in memory together. Limits only the number of
     * keys if the server forbids {@code MEMORY USAGE}.
     */
    public void inBatches(List<DatabaseKey> keys, KeyHandler handler) throws IOException, InterruptedException {
        for (List<DatabaseKey> part : Lists.partition(keys, MAX_BATCH_KEYS)) {
            Map<DatabaseKey, Long> sizes = sizes(part);
            for (List<DatabaseKey> batch : SizedBatches.of(part, key -> sizes.getOrDefault(key, 0L))) {
                handler.accept(batch);
            }
        }
    }

    private Map<DatabaseKey, Long> sizes(List<DatabaseKey> keys) throws IOException {
        Map<DatabaseKey, Long> sizes = new HashMap<>();
        route(keys, (route, routed) -> {
            List<@Nullable Object> replies =
                    runEach(route, Lists.transform(routed, key -> command("MEMORY", "USAGE", key.name())));
            for (int i = 0; i < routed.size(); i++) {
                if (replies.get(i) instanceof Long size) {
                    sizes.put(routed.get(i), size);
                }
            }
            return Map.of();
        });
        return sizes;
    }

    // ---- reading

    /** Returns whether a read has found the source to be a proxy of several shards. */
    public boolean hasHiddenShards() {
        return hasHiddenShards;
    }

    /** Holds all values in memory. {@link #inBatches} divides keys whose values may be large. */
    @Override
    public List<RedisKeyState> read(List<DatabaseKey> keys) throws IOException {
        Map<DatabaseKey, RedisKeyState> states = new HashMap<>();
        route(keys, (route, routed) -> {
            Map<DatabaseKey, ErrorReplyException> errors = new HashMap<>();
            for (Dump dump : dump(route, routed)) {
                if (dump.reply() instanceof ErrorReplyException error) {
                    dump.keys().forEach(key -> errors.put(key, error));
                } else {
                    dump.states().forEach(state -> states.put(state.key(), state));
                }
            }
            return errors;
        });
        return keys.stream()
                .map(key -> Objects.requireNonNullElseGet(states.get(key), () -> RedisKeyState.absent(key)))
                .toList();
    }

    @Override
    public void readInBatches(List<DatabaseKey> keys, Follower.Inspector handler)
            throws IOException, InterruptedException {
        inBatches(keys, batch -> handler.accept(read(batch)));
    }

    /**
     * Reads keys from one master together with its replication offset. Omits keys that belong to another master or
     * whose slot is moving. A key that has expired is absent even if its deletion comes later in the stream.
     *
     * @return readings with distinct offsets, in ascending order
     * @throws IOException if the server is not a master
     */
    public List<Reading> readAtOffsets(HostAndPort master, List<DatabaseKey> keys) throws IOException {
        SortedMap<Long, Reading> readings = new TreeMap<>();
        for (List<DatabaseKey> ofDatabase : group(keys, DatabaseKey::database).values()) {
            Route route = new Route(master, ofDatabase.getFirst().database(), false);
            for (Dump dump : dump(route, ofDatabase, MAX_TRANSACTION_KEYS, true)) {
                if (dump.reply() instanceof ErrorReplyException error) {
                    if (error.hasCode("MOVED", "ASK", "TRYAGAIN")) {
                        continue;
                    }
                    if (!error.isMissingDatabase()) {
                        throw error.explain(master);
                    }
                    add(
                            readings,
                            master,
                            info(master, "replication"),
                            Lists.transform(dump.keys(), RedisKeyState::absent));
                } else {
                    add(readings, master, fields(list(dump.reply()).getFirst()), dump.states());
                }
            }
        }
        if (readings.isEmpty()) {
            // A replica in a Cluster redirects all keys.
            checkMaster(master, info(master, "replication"));
        }
        return List.copyOf(readings.values());
    }

    private static void add(
            Map<Long, Reading> readings, HostAndPort master, Map<String, String> info, List<RedisKeyState> states)
            throws IOException {
        checkMaster(master, info);
        String id = Objects.requireNonNull(info.get("master_replid"));
        long offset = Long.parseLong(Objects.requireNonNull(info.get("master_repl_offset")));
        Reading reading = readings.computeIfAbsent(offset, ignored -> new Reading(id, offset, new ArrayList<>()));
        if (!reading.replicationId().equals(id)) {
            throw new IOException("the replication ID of " + master + " has changed");
        }
        reading.states().addAll(states);
    }

    private static void checkMaster(HostAndPort server, Map<String, String> info) throws IOException {
        if (!RedisSource.isMaster(info)) {
            throw new IOException(server + " is no longer a master");
        }
    }

    /** The first error of a transaction, or else its replies, which end with a payload and a time for each key. */
    private record Dump(List<DatabaseKey> keys, @Nullable Object reply) {
        List<RedisKeyState> states() throws IOException {
            List<?> replies = list(reply);
            List<RedisKeyState> states = new ArrayList<>(keys.size());
            int next = replies.size() - 2 * keys.size();
            for (DatabaseKey key : keys) {
                states.add(state(key, (byte[]) replies.get(next), number(replies.get(next + 1))));
                next += 2;
            }
            return states;
        }

        private static RedisKeyState state(DatabaseKey key, byte @Nullable [] payload, long expiresAtMillis)
                throws MigrationException {
            if (payload == null || expiresAtMillis == NO_KEY) {
                return RedisKeyState.absent(key);
            }
            checkSupported(key.database());
            try {
                RedisValue value = DumpPayload.readTrusted(payload);
                if (value.isEmptyCollection()) {
                    return RedisKeyState.absent(key);
                }
                return new RedisKeyState(
                        key,
                        value,
                        expiresAtMillis == NO_EXPIRY
                                ? RedisValue.Field.NEVER
                                : RedisValue.Field.expiryAt(expiresAtMillis));
            } catch (DumpException e) {
                throw MigrationException.forKey(key, String.valueOf(e.getMessage()));
            }
        }
    }

    private List<Dump> dump(Route route, List<DatabaseKey> keys) throws IOException {
        if (source.isBeforeVersion7()) {
            return dumpWithRelativeExpiry(route, keys, MAX_CLOCK_ATTEMPTS);
        }
        // A transaction with several keys fails while only some of them have moved.
        boolean isSharded = source.isCluster() || hasHiddenShards;
        List<Dump> dumps = dump(route, keys, isSharded ? 1 : MAX_TRANSACTION_KEYS, false);
        if (!isSharded
                && dumps.stream()
                        .anyMatch(dump ->
                                dump.reply() instanceof ErrorReplyException error && error.hasCode("CROSSSLOT"))) {
            hasHiddenShards = true;
            return dump(route, keys);
        }
        return dumps;
    }

    /** Reads each key's TTL between two readings of the clock. If they show the same millisecond, the sum is exact. */
    private List<Dump> dumpWithRelativeExpiry(Route route, List<DatabaseKey> keys, int attempts) throws IOException {
        List<byte[][]> commands = new ArrayList<>();
        for (DatabaseKey key : keys) {
            if (route.isAsking()) {
                commands.add(command("ASKING"));
            }
            commands.addAll(List.of(
                    command("MULTI"),
                    command("DUMP", key.name()),
                    command("TIME"),
                    command("PTTL", key.name()),
                    command("TIME"),
                    command("EXEC")));
        }
        List<List<@Nullable Object>> transactions =
                Lists.partition(run(route, commands), commands.size() / keys.size());
        List<Dump> dumps = new ArrayList<>();
        List<DatabaseKey> inexact = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            Object outcome = outcome(transactions.get(i));
            if (outcome instanceof List<?> replies) {
                long ttl = number(replies.get(2));
                long now = millis(replies.get(1));
                if (ttl >= 0 && now != millis(replies.get(3))) {
                    inexact.add(keys.get(i));
                    continue;
                }
                outcome = Arrays.asList(replies.getFirst(), ttl < 0 ? ttl : now + ttl);
            }
            dumps.add(new Dump(List.of(keys.get(i)), outcome));
        }
        if (!inexact.isEmpty()) {
            if (attempts == 1) {
                throw new IOException(
                        route.server() + " is too slow to report the exact expiry of " + inexact.getFirst());
            }
            dumps.addAll(dumpWithRelativeExpiry(route, inexact, attempts - 1));
        }
        return dumps;
    }

    private static long millis(@Nullable Object time) throws IOException {
        List<?> parts = list(time);
        return Long.parseLong(text(parts.get(0))) * 1000 + Long.parseLong(text(parts.get(1))) / 1000;
    }

    /** Reads keys in pipelined transactions. In a Cluster, each transaction has keys of only one slot. */
    private List<Dump> dump(Route route, List<DatabaseKey> keys, int keysPerTransaction, boolean hasOffset)
            throws IOException {
        Collection<List<DatabaseKey>> groups =
                source.isCluster() ? group(keys, DatabaseKey::slot).values() : List.of(keys);
        List<List<DatabaseKey>> transactions = new ArrayList<>();
        groups.forEach(group -> transactions.addAll(Lists.partition(group, keysPerTransaction)));
        List<byte[][]> commands = new ArrayList<>();
        List<Integer> ends = new ArrayList<>();
        for (List<DatabaseKey> transaction : transactions) {
            if (route.isAsking()) {
                commands.add(command("ASKING"));
            }
            commands.add(command("MULTI"));
            if (hasOffset) {
                commands.add(command("INFO", "replication"));
            }
            for (DatabaseKey key : transaction) {
                commands.add(command("DUMP", key.name()));
                commands.add(command("PEXPIRETIME", key.name()));
            }
            commands.add(command("EXEC"));
            ends.add(commands.size());
        }
        List<@Nullable Object> replies = run(route, commands);
        List<Dump> dumps = new ArrayList<>();
        for (int i = 0; i < transactions.size(); i++) {
            dumps.add(new Dump(
                    transactions.get(i), outcome(replies.subList(i == 0 ? 0 : ends.get(i - 1), ends.get(i)))));
        }
        return dumps;
    }

    /** Returns the first error in the replies to a transaction, or else the reply to {@code EXEC}. */
    static @Nullable Object outcome(List<?> replies) {
        for (Object reply : replies) {
            if ((reply instanceof List<?> results ? outcome(results) : reply) instanceof ErrorReplyException error) {
                return error;
            }
        }
        return replies.getLast();
    }

    // ---- writing

    /** Deleting a key in a database that does not exist has no effect. */
    @Override
    public void write(List<RedisKeyState> states) throws IOException {
        Map<DatabaseKey, RedisKeyState> byKey = Maps.uniqueIndex(states, RedisKeyState::key);
        route(byKey.keySet(), (route, keys) -> {
            RdbDialect dialect = RdbDialect.of(info(route.server(), "server"));
            Map<DatabaseKey, ErrorReplyException> errors = new HashMap<>();
            Map<DatabaseKey, byte[][]> commands = new LinkedHashMap<>();
            for (DatabaseKey key : keys) {
                RedisKeyState state = Objects.requireNonNull(byKey.get(key));
                if (state.estimateBytes() > maxRestoreBytes && StepwiseRestore.supports(state, dialect)) {
                    writeInSteps(route, state, dialect);
                } else {
                    commands.put(key, writeCommand(state, dialect));
                }
            }
            List<DatabaseKey> sent = List.copyOf(commands.keySet());
            List<@Nullable Object> replies = runEach(route, commands.values());
            for (int i = 0; i < sent.size(); i++) {
                if (replies.get(i) instanceof ErrorReplyException error) {
                    checkStorable(Objects.requireNonNull(byKey.get(sent.get(i))), route, error);
                    errors.put(sent.get(i), error);
                }
            }
            return errors;
        });
    }

    private static byte[][] writeCommand(RedisKeyState state, RdbDialect dialect) throws MigrationException {
        RedisValue value = state.value();
        if (value == null) {
            return command("DEL", state.key().name());
        }
        long expiry = state.expiresAtMillis() == RedisValue.Field.NEVER ? 0 : Math.max(1, state.expiresAtMillis());
        try {
            byte[] payload = DumpPayload.write(value, dialect);
            return command(
                    "RESTORE", state.key().name(), RedisValue.Field.unixMillisOf(expiry), payload, "REPLACE", "ABSTTL");
        } catch (DumpException e) {
            throw MigrationException.forKey(state.key(), String.valueOf(e.getMessage()));
        }
    }

    /** Fails instead of following a redirection, because {@code RENAME} is impossible in a slot that is moving. */
    private void writeInSteps(Route route, RedisKeyState state, RdbDialect dialect) throws IOException {
        // A new connection in the middle could lead to a server that has lost the first steps.
        try (RedisConnection connection = source.connect(route.server())) {
            select(connection, route.database());
            new StepwiseRestore(connection, state).run(dialect);
        } catch (ErrorReplyException e) {
            checkStorable(state, route, e);
            throw e.explain(route.server());
        }
    }

    private static void checkStorable(RedisKeyState state, Route route, ErrorReplyException error)
            throws MigrationException {
        if (error.hasCode("ERR") && state.value() != null) {
            throw MigrationException.forKey(state.key(), route.server() + " replied '" + error.getMessage() + "'");
        }
    }

    // ---- routing

    /** Runs a request on the masters of the keys, and follows redirections. Ignores databases that do not exist. */
    private void route(Collection<DatabaseKey> keys, RoutedRequest request) throws IOException {
        if (keys.isEmpty()) {
            return;
        }
        List<Shard> shards = source.shards();
        Map<Route, List<DatabaseKey>> pending =
                group(keys, key -> new Route(owner(shards, key), key.database(), false));
        for (int redirects = 0; !pending.isEmpty(); redirects++) {
            Map<Route, List<DatabaseKey>> redirected = new LinkedHashMap<>();
            for (Map.Entry<Route, List<DatabaseKey>> part : pending.entrySet()) {
                Route route = part.getKey();
                for (Map.Entry<DatabaseKey, ErrorReplyException> failure :
                        request.run(route, part.getValue()).entrySet()) {
                    ErrorReplyException error = failure.getValue();
                    if (error.hasCode("MOVED", "ASK") && redirects < MAX_REDIRECTS) {
                        HostAndPort server = source.redirectTarget(error, route.server());
                        redirected
                                .computeIfAbsent(
                                        new Route(server, route.database(), error.hasCode("ASK")),
                                        ignored -> new ArrayList<>())
                                .add(failure.getKey());
                    } else if (!error.isMissingDatabase()) {
                        throw error.explain(route.server());
                    }
                }
            }
            pending = redirected;
        }
    }

    private static HostAndPort owner(List<Shard> shards, DatabaseKey key) {
        int slot = key.slot();
        return shards.stream()
                .filter(shard -> shard.slots().get(slot))
                .findFirst()
                .orElseThrow()
                .master();
    }

    private static <T> Map<T, List<DatabaseKey>> group(Collection<DatabaseKey> keys, Function<DatabaseKey, T> by) {
        return keys.stream().collect(Collectors.groupingBy(by, LinkedHashMap::new, Collectors.toList()));
    }

    /** Runs commands that have one key each, and returns their replies. */
    private List<@Nullable Object> runEach(Route route, Collection<byte[][]> requests) throws IOException {
        List<byte[][]> commands = new ArrayList<>();
        for (byte[][] request : requests) {
            if (route.isAsking()) {
                commands.add(command("ASKING"));
            }
            commands.add(request);
        }
        List<@Nullable Object> replies = run(route, commands);
        return route.isAsking() ? Lists.transform(Lists.partition(replies, 2), RedisDataset::outcome) : replies;
    }

    private List<@Nullable Object> run(Route route, List<byte[][]> commands) throws IOException {
        return connections.run(route.server(), connection -> pipeline(connection, route.database(), commands));
    }

    /** Runs commands in a database, and returns to database 0. If it cannot be selected, each reply is that error. */
    private static List<@Nullable Object> pipeline(RedisConnection connection, int database, List<byte[][]> commands)
            throws IOException {
        try {
            select(connection, database);
        } catch (ErrorReplyException e) {
            return new ArrayList<>(Collections.nCopies(commands.size(), e));
        }
        List<@Nullable Object> replies = connection.pipeline(commands);
        if (database != 0) {
            try {
                connection.call("SELECT", 0);
            } catch (ErrorReplyException e) {
                // The next request must not run in the wrong database.
                connection.close();
            }
        }
        return replies;
    }

    private static void select(RedisConnection connection, int database) throws IOException {
        if (database != 0) {
            connection.call("SELECT", database);
        }
    }

    @Override
    public void close() {
        connections.close();
    }
}
