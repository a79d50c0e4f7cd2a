package io.murmur.migration.verify;

import static io.murmur.migration.redis.RedisConnection.command;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.FunctionLibraries;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Implements {@link Metadata} with Redis commands, for Redis and for Murmur. Not thread-safe. */
public final class RespMetadata implements Metadata {
    private static final int MAX_SMALL_ELEMENTS = 500;
    private static final int MAX_SMALL_STRING_BYTES = 64 << 10;
    private static final int STRING_END_BYTES = 64;

    private static final Map<String, String> LENGTH_COMMANDS = Map.of(
            "string", "STRLEN", "list", "LLEN", "set", "SCARD", "zset", "ZCARD", "hash", "HLEN", "stream", "XLEN");

    /** A connection to the server that has the keys of these slots. */
    private record Server(RedisConnection connection, IntPredicate slots) {}

    /** Connects to all servers of a side, and adds them to a list. */
    private interface Connector {
        void connect(List<Server> servers) throws IOException;
    }

    private final Connector connector;

    /** Empty before the first query and after a failure. */
    private final List<Server> servers = new ArrayList<>();

    private RespMetadata(Connector connector) {
        this.connector = connector;
    }

    /** Returns the metadata of Redis. */
    public static Metadata of(RedisSource source) {
        return new RespMetadata(servers -> {
            for (RedisSource.Shard shard : source.shards()) {
                servers.add(new Server(source.connect(shard.master()), shard.slots()::get));
            }
        });
    }

    /** Returns the metadata of Murmur. */
    public static Metadata of(MurmurTarget target) {
        return new RespMetadata(servers -> servers.add(new Server(target.connect(), slot -> true)));
    }

    @Override
    public List<DatabaseKey> missing(List<DatabaseKey> keys) throws IOException {
        Map<DatabaseKey, List<?>> replies = query(keys, key -> List.<byte[][]>of(command("EXISTS", key.name())));
        return keys.stream()
                .filter(key -> !List.of(1L).equals(replies.get(key)))
                .toList();
    }

    @Override
    public Map<DatabaseKey, String> summarizeLarge(List<DatabaseKey> keys) throws IOException {
        Map<DatabaseKey, String> types = new HashMap<>();
        query(keys, key -> List.<byte[][]>of(command("TYPE", key.name())))
                .forEach((key, replies) -> types.put(key, text(replies.getFirst())));
        types.values().retainAll(LENGTH_COMMANDS.keySet());
        Function<DatabaseKey, String> type = key -> Objects.requireNonNull(types.get(key));

        List<DatabaseKey> large = new ArrayList<>();
        query(types.keySet(), key -> List.<byte[][]>of(length(type.apply(key), key.name())))
                .forEach((key, replies) -> {
                    int limit = type.apply(key).equals("string") ? MAX_SMALL_STRING_BYTES : MAX_SMALL_ELEMENTS;
                    if (replies.getFirst() instanceof Long length && length > limit) {
                        large.add(key);
                    }
                });

        Map<DatabaseKey, String> summaries = new HashMap<>();
        query(large, key -> summary(type.apply(key), key.name()))
                .forEach((key, replies) -> summaries.put(key, type.apply(key) + text(replies)));
        return summaries;
    }

    private static byte[][] length(String type, byte[] key) {
        return command(Objects.requireNonNull(LENGTH_COMMANDS.get(type)), key);
    }

    private static List<byte[][]> summary(String type, byte[] key) {
        List<byte[][]> commands = new ArrayList<>(List.of(length(type, key), command("PEXPIRETIME", key)));
        commands.addAll(
                switch (type) {
                    case "string" -> List.<byte[][]>of(command("GETRANGE", key, -STRING_END_BYTES, -1));
                    case "list" -> List.of(command("LINDEX", key, 0), command("LINDEX", key, -1));
                    case "zset" -> List.of(command("ZRANGE", key, 0, 0), command("ZRANGE", key, -1, -1));
                    case "stream" ->
                        List.of(
                                command("XRANGE", key, "-", "+", "COUNT", 1),
                                command("XREVRANGE", key, "+", "-", "COUNT", 1));
                    default -> List.<byte[][]>of();
                });
        return commands;
    }

    private static String text(@Nullable Object reply) {
        if (reply instanceof List<?> list) {
            return list.stream().map(RespMetadata::text).toList().toString();
        }
        return reply instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : String.valueOf(reply);
    }

    /**
     * Runs some commands for each key, in one pipeline per server and database. Omits the keys that get an error, which
     * usually means that their slot has moved, their type has changed, or their database does not exist.
     */
    private Map<DatabaseKey, List<?>> query(
            Collection<DatabaseKey> keys, Function<DatabaseKey, List<byte[][]>> commands) throws IOException {
        Map<DatabaseKey, List<?>> replies = new HashMap<>();
        for (Server server : servers()) {
            Map<Integer, List<DatabaseKey>> byDatabase = keys.stream()
                    .filter(key -> server.slots().test(key.slot()))
                    .collect(Collectors.groupingBy(DatabaseKey::database));
            for (List<DatabaseKey> group : byDatabase.values()) {
                List<List<byte[][]>> requests = group.stream().map(commands).toList();
                List<byte[][]> pipeline = new ArrayList<>();
                pipeline.add(command("SELECT", group.getFirst().database()));
                requests.forEach(pipeline::addAll);
                List<@Nullable Object> all = server.connection().pipeline(pipeline);
                if (all.getFirst() instanceof ErrorReplyException) {
                    continue;
                }
                int next = 1;
                for (int i = 0; i < group.size(); i++) {
                    List<?> own = all.subList(next, next + requests.get(i).size());
                    next += own.size();
                    if (own.stream().noneMatch(ErrorReplyException.class::isInstance)) {
                        replies.put(group.get(i), own);
                    }
                }
            }
        }
        if (!replies.keySet().containsAll(keys)) {
            close();
        }
        return replies;
    }

    @Override
    public @Nullable Map<String, String> libraries() throws IOException {
        Map<String, String> libraries = new TreeMap<>();
        for (Server server : servers()) {
            try {
                FunctionLibraries.read(server.connection()).forEach((name, code) -> libraries.put(name, text(code)));
            } catch (MigrationException notPermitted) {
                return null;
            }
        }
        return libraries;
    }

    @Override
    public long clockOffsetMillis() throws IOException {
        long offset = Long.MIN_VALUE;
        for (Server server : servers()) {
            offset = Math.max(offset, server.connection().clockOffsetMillis());
        }
        return offset;
    }

    private List<Server> servers() throws IOException {
        if (servers.isEmpty()
                || !servers.stream().allMatch(server -> server.connection().isOpen())) {
            close();
            try {
                connector.connect(servers);
            } catch (IOException e) {
                close();
                throw e;
            }
        }
        return servers;
    }

    @Override
    public void close() {
        servers.forEach(server -> server.connection().close());
        servers.clear();
    }
}
