package io.murmur.testing.redis;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.util.SafeEncoder;

/** A cluster of local server processes for Redis client tests, one of which can be killed. */
interface Servers extends AutoCloseable {

    /** The number of hash slots in a cluster. */
    int SLOTS = 16_384;

    /** Returns the number of servers, including killed ones. */
    int size();

    /** Returns the address of the cluster member with the given index. */
    Endpoint endpoint(int server);

    /** Returns the addresses of all cluster members, in index order. */
    default List<Endpoint> endpoints() {
        List<Endpoint> all = new ArrayList<>();
        for (int server = 0; server < size(); server++) {
            all.add(endpoint(server));
        }
        return all;
    }

    /** Returns the addresses that standalone clients can use. */
    List<Endpoint> standaloneEndpoints();

    /** Returns the addresses, in any mode, that go down with a cluster member. */
    default List<Endpoint> endpointsOf(int server) {
        return List.of(endpoint(server));
    }

    /** Returns the index of a slot-owning server for a test to kill. */
    int victim();

    /** Returns whether commands may fail briefly after a server is killed. */
    boolean mayFailDuringFailover();

    /** Kills a server with SIGKILL. */
    void kill(int server) throws IOException;

    /**
     * Restarts all servers without data. Restarting only the victim is not enough: peers are slow to readmit a node
     * that fails repeatedly.
     */
    void recreate() throws IOException, InterruptedException;

    @Override
    void close();

    /** Returns the server's line about {@code GET} in {@code INFO commandstats}, or an empty string. */
    static String statisticsOfGet(Endpoint server) {
        try (RedisClient jedis = RedisClient.create(server.host(), server.port())) {
            return jedis.info("commandstats")
                    .lines()
                    .filter(line -> line.startsWith("cmdstat_get:"))
                    .findAny()
                    .orElse("");
        }
    }

    /** Returns the master of each slot according to the server's {@code CLUSTER SLOTS}. */
    static List<String> slotOwners(Endpoint server) {
        try (RedisClient jedis = RedisClient.create(server.host(), server.port())) {
            TreeMap<Integer, String> owners = new TreeMap<>();
            Object reply = jedis.executeCommand(new CommandArguments(Protocol.Command.CLUSTER).add("SLOTS"));
            for (Object range : (List<?>) reply) {
                List<?> entry = (List<?>) range;
                List<?> first = (List<?>) entry.get(2);
                String owner = SafeEncoder.encode((byte[]) first.get(0)) + ":" + first.get(1);
                for (long slot = (Long) entry.get(0); slot <= (Long) entry.get(1); slot++) {
                    owners.put((int) slot, owner);
                }
            }
            if (owners.size() != SLOTS) {
                throw new AssertionError(server + " names owners of " + owners.size() + " slots only");
            }
            return List.copyOf(owners.values());
        }
    }
}
