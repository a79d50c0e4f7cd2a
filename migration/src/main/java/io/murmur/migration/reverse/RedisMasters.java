package io.murmur.migration.reverse;

import static io.murmur.migration.redis.RedisConnection.command;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.FunctionLibraries;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.ServerConnections;
import io.murmur.redis.rdb.LibraryPayload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends commands to the masters of the old Redis, and never repeats a write. Not thread-safe. */
final class RedisMasters implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RedisMasters.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final RedisSource source;
    private final ServerConnections connections;
    private List<RedisSource.Shard> shards = List.of();

    RedisMasters(RedisSource source) {
        this.source = source;
        this.connections = new ServerConnections(source.login(), TIMEOUT);
    }

    /** Finds the current masters, which the other methods use, and returns their identities. */
    Set<MasterIdentity> refresh() throws IOException {
        shards = source.shards();
        Set<MasterIdentity> identities = new HashSet<>();
        for (RedisSource.Shard shard : shards) {
            identities.add(MasterIdentity.of(connections.run(
                    shard.master(), master -> master.info("server", "replication", "stats", "commandstats"))));
        }
        return identities;
    }

    private RedisConnection connection(RedisSource.Shard shard) throws IOException {
        return connections.get(shard.master());
    }

    /**
     * Changes an existing key in one transaction.
     *
     * @return false if a command has failed, or if the key did not exist, for example because it had expired. The
     *     key's value is then unknown
     */
    boolean tryChange(DatabaseKey key, List<byte[][]> changes) throws IOException {
        int slot = key.slot();
        RedisConnection connection = connection(shards.stream()
                .filter(shard -> shard.slots().get(slot))
                .findFirst()
                .orElseThrow());
        List<byte[][]> commands = new ArrayList<>();
        commands.add(command("MULTI"));
        commands.add(command("EXISTS", key.name()));
        commands.addAll(changes);
        commands.add(command("EXEC"));
        try {
            connection.call("SELECT", key.database());
            List<?> results =
                    checkedList(checkedList(connection.pipeline(commands)).getLast());
            return RedisConnection.number(results.getFirst()) == 1;
        } catch (ErrorReplyException e) {
            LOG.info("Copying all of key {}, because {} replied '{}'", key, connection.address(), e.getMessage());
            return false;
        }
    }

    private static List<?> checkedList(@Nullable Object reply) throws ErrorReplyException {
        List<?> replies = RedisConnection.list(reply);
        for (Object each : replies) {
            RedisConnection.checked(each);
        }
        return replies;
    }

    /** Returns the source code of the function libraries of a Redis or Murmur server. */
    static Set<BinaryString> libraries(RedisConnection connection) throws IOException {
        return FunctionLibraries.read(connection).values().stream()
                .map(BinaryString::new)
                .collect(Collectors.toSet());
    }

    /** Replaces the function libraries of each master that has other ones. */
    void setLibraries(Set<BinaryString> libraries) throws IOException {
        byte[] payload =
                LibraryPayload.write(libraries.stream().map(BinaryString::bytes).toList());
        for (RedisSource.Shard shard : shards) {
            RedisConnection connection = connection(shard);
            try {
                if (!libraries(connection).equals(libraries)) {
                    connection.call("FUNCTION", "RESTORE", payload, "FLUSH");
                }
            } catch (ErrorReplyException e) {
                throw e.hasCode("ERR")
                        ? new MigrationException(shard.master() + " cannot load Murmur's function libraries: "
                                + e.getMessage() + ". Change or delete the library")
                        : e.explain(shard.master());
            } catch (MigrationException e) {
                // Some managed services do not permit FUNCTION, which matters only if there are libraries.
                if (!libraries.isEmpty()) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void close() {
        connections.close();
    }
}
