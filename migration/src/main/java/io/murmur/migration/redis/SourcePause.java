package io.murmur.migration.redis;

import static io.murmur.migration.redis.RedisConnection.command;

import io.murmur.migration.data.MigrationException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.HostAndPort;

/**
 * Pauses and resumes the writes of a source with {@code CLIENT PAUSE WRITE}. Not thread-safe.
 *
 * <p>The replicas that Sentinel or a Cluster may promote are paused too, so that a failover does not end the pause.
 * Sentinel even attempts one because of the pause, which blocks its {@code PUBLISH} and the {@code PING}s behind it.
 */
public final class SourcePause {
    private static final Logger LOG = LoggerFactory.getLogger(SourcePause.class);

    private final RedisSource source;

    /** The servers that this object may have paused, starting with the masters. */
    private final Set<HostAndPort> paused = new LinkedHashSet<>();

    /** The replicas that this pause does not try again, because waiting for them would delay its extension. */
    private final Set<HostAndPort> unreachable = new LinkedHashSet<>();

    public SourcePause(RedisSource source) {
        this.source = source;
    }

    /**
     * Finds the replicas that are unreachable, so that {@link #pause} does not wait for them. Changes nothing.
     *
     * @throws MigrationException if a replica rejects the login
     */
    public void prepare() throws IOException {
        List<RedisConnection> connections = new ArrayList<>();
        try {
            source.shards();
            connectToReplicas(connections);
        } finally {
            connections.forEach(RedisConnection::close);
        }
    }

    /** Makes the source hold back writes, or extends the pause. If that fails, resumes all servers. */
    public void pause(Duration duration) throws IOException {
        List<RedisConnection> connections = new ArrayList<>();
        try {
            List<HostAndPort> masters = source.masters();
            for (HostAndPort master : masters) {
                connections.add(source.connect(master));
            }
            connectToReplicas(connections);
            for (RedisConnection connection : connections) {
                paused.add(connection.address());
                run(connection, List.<byte[][]>of(command("CLIENT", "PAUSE", duration.toMillis(), "WRITE")));
            }
            if (!source.masters().equals(masters)) {
                throw new IOException("the masters of " + source + " changed while they were being paused");
            }
        } catch (IOException e) {
            try {
                resume();
            } catch (IOException second) {
                e.addSuppressed(second);
            }
            throw e;
        } finally {
            connections.forEach(RedisConnection::close);
        }
    }

    private void connectToReplicas(List<RedisConnection> connections) throws IOException {
        for (HostAndPort replica : source.replicas()) {
            try {
                if (!unreachable.contains(replica)) {
                    connections.add(source.connect(replica));
                }
            } catch (MigrationException e) {
                throw e;
            } catch (IOException e) {
                unreachable.add(replica);
                LOG.warn("Cannot pause a replica, which will accept writes if it is promoted: {}", e.getMessage());
            }
        }
    }

    /** Ends a pause, also one of another process. The writes that were held back then run. */
    public void resume() throws IOException {
        end(List.<byte[][]>of(command("CLIENT", "UNPAUSE")));
    }

    /**
     * Closes the connections of all clients and ends a pause, in one transaction for each server. The writes that were
     * held back never run. A client that connects again can write.
     */
    public void disconnectClientsAndResume() throws IOException {
        end(List.of(
                command("MULTI"),
                command("CLIENT", "KILL", "TYPE", "normal"),
                // With RESP3, a subscriber can write too.
                command("CLIENT", "KILL", "TYPE", "pubsub"),
                command("CLIENT", "UNPAUSE"),
                command("EXEC")));
    }

    /** Tries all servers, even after a failure. Masters come first, or else Sentinel could promote a replica. */
    private void end(List<byte[][]> commands) throws IOException {
        List<IOException> failures = new ArrayList<>();
        Set<HostAndPort> required = new LinkedHashSet<>(paused);
        Set<HostAndPort> servers = new LinkedHashSet<>(paused);
        try {
            required.addAll(source.masters());
            servers.addAll(required);
            servers.addAll(source.replicas());
        } catch (IOException e) {
            failures.add(e);
        }
        for (HostAndPort server : servers) {
            try (RedisConnection connection = source.connect(server)) {
                run(connection, commands);
                paused.remove(server);
            } catch (IOException e) {
                if (required.contains(server)) {
                    failures.add(e);
                } else {
                    LOG.warn("Cannot resume a replica; run CLIENT UNPAUSE there if it is up: {}", e.getMessage());
                }
            }
        }
        unreachable.clear();
        if (!failures.isEmpty()) {
            throw failures.getFirst();
        }
    }

    private static void run(RedisConnection connection, List<byte[][]> commands) throws IOException {
        if (RedisDataset.outcome(connection.pipeline(commands)) instanceof ErrorReplyException error) {
            throw error.explain(connection.address());
        }
    }
}
