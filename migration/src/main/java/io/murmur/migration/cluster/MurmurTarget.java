package io.murmur.migration.cluster;

import io.murmur.client.MurmurClient;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.model.Database;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import redis.clients.jedis.HostAndPort;

/**
 * The Murmur cache of a migration. Whole keys are copied with the Java client, and commands are sent to a Redis port.
 * Thread-safe.
 */
public final class MurmurTarget {
    /** The default of {@code max-clock-drift}: how far a node's clock may be ahead of the one that was asked. */
    public static final long CLOCK_DRIFT_MILLIS = 500;

    /** Exceeds a node's request timeout, so only a frozen node reaches it. */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(20);

    private final MurmurClient client;
    private final String cache;
    private final List<HostAndPort> redisAddresses;
    private final RedisLogin login;
    private int nextNode;

    /**
     * Creates a target. The caller closes the client.
     *
     * @param cache the cache for database 0
     * @param redisAddresses the Redis ports of one or more nodes
     */
    public MurmurTarget(MurmurClient client, String cache, List<HostAndPort> redisAddresses, RedisLogin login) {
        this.client = client;
        this.cache = cache;
        this.redisAddresses = List.copyOf(redisAddresses);
        this.login = login;
    }

    public MurmurClient client() {
        return client;
    }

    /** Returns the name of the cache that stores a database from 0 to 15. */
    public String cache(int database) {
        return new Database(cache, database).cache();
    }

    /** Connects to the next node in turn that accepts a connection, and selects the cache. */
    public RedisConnection connect() throws IOException {
        for (int remaining = redisAddresses.size(); ; remaining--) {
            try {
                return connect(nextAddress());
            } catch (IOException e) {
                if (remaining == 1 || e instanceof MigrationException) {
                    throw e;
                }
            }
        }
    }

    /** Returns the fields of an {@code INFO} section from each node that replies. Fails if none does. */
    public List<Map<String, String>> info(String section) throws IOException {
        List<Map<String, String>> replies = new ArrayList<>();
        for (HostAndPort address : redisAddresses) {
            try (RedisConnection node = connect(address)) {
                replies.add(node.info(section));
            } catch (IOException e) {
                if (replies.isEmpty() && address.equals(redisAddresses.getLast())) {
                    throw e;
                }
            }
        }
        return replies;
    }

    private synchronized HostAndPort nextAddress() {
        nextNode = (nextNode + 1) % redisAddresses.size();
        return redisAddresses.get(nextNode);
    }

    private RedisConnection connect(HostAndPort address) throws IOException {
        RedisConnection connection = new RedisConnection(address, login);
        try {
            connection.setTimeout(REPLY_TIMEOUT);
            connection.call("MURMUR", "CACHE", cache);
            connection.call("MURMUR", "LEVEL", "READ", "quorum", "WRITE", "quorum");
            connection.call("MURMUR", "ORDER", "slot");
            return connection;
        } catch (ErrorReplyException e) {
            connection.close();
            throw e;
        }
    }
}
