package io.murmur.testing.redis.migration;

import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.util.JedisClusterCRC16;

/**
 * Pipelines writes to the masters of their keys, and finds the masters again after a failure. Never repeats a write,
 * because the tests compare two servers and do not depend on any one write. Only {@link #close} is thread-safe.
 */
final class RedisRouter implements AutoCloseable {

    private static final int SLOTS = 16_384;
    private static final String TEMPORARY_ERRORS = "(MOVED|TRYAGAIN|CLUSTERDOWN|READONLY|LOADING|UNBLOCKED) .*";

    /** Commands that belong together, such as a transaction. In a Cluster, all their keys are in the slot of one. */
    record Write(String key, List<List<String>> commands) {

        /** Parses commands that are separated by semicolons, and whose words are separated by spaces. */
        static Write of(String key, String commands) {
            return new Write(
                    key,
                    Arrays.stream(commands.replace("$key", key).split("; "))
                            .map(command -> List.of(command.split(" ")))
                            .toList());
        }
    }

    private final @Nullable RedisDeployment deployment;
    private final int[] masters = new int[SLOTS];
    private final Map<Integer, RespClient> clients = new ConcurrentHashMap<>();
    private boolean isStale;
    private volatile boolean isClosed;

    RedisRouter(RedisDeployment deployment) {
        this.deployment = deployment;
        this.isStale = true;
    }

    /** Creates a router that sends everything to one port. */
    RedisRouter(int port) {
        this.deployment = null;
        Arrays.fill(masters, port);
    }

    /**
     * Sends writes, and returns how many of them were acknowledged.
     *
     * @throws AssertionError if a server replies with an error that is not caused by a change of its role or slots
     */
    int send(List<Write> writes) {
        int acknowledged = 0;
        try {
            if (isStale && deployment != null) {
                findMasters(deployment);
            }
            Map<Integer, List<Write>> byMaster = new HashMap<>();
            for (Write write : writes) {
                byMaster.computeIfAbsent(masters[JedisClusterCRC16.getSlot(write.key())], port -> new ArrayList<>())
                        .add(write);
            }
            for (Map.Entry<Integer, List<Write>> entry : byMaster.entrySet()) {
                acknowledged += send(entry.getKey(), entry.getValue());
            }
        } catch (IOException | UncheckedIOException e) {
            isStale = true;
            disconnect();
        }
        return acknowledged;
    }

    private int send(int port, List<Write> writes) throws IOException {
        List<@Nullable Object> replies = client(port)
                .pipeline(writes.stream()
                        .flatMap(write -> write.commands().stream())
                        .toList());
        int acknowledged = 0;
        int next = 0;
        for (Write write : writes) {
            String error =
                    firstError(replies.subList(next, next + write.commands().size()));
            next += write.commands().size();
            if (error.isEmpty()) {
                acknowledged++;
            } else if (error.startsWith("ASK ")) {
                client(Integer.parseInt(error.substring(error.lastIndexOf(':') + 1)))
                        .pipeline(withAsking(write));
            } else if (error.matches(TEMPORARY_ERRORS)) {
                isStale = true;
            } else {
                throw new AssertionError(write + " failed on port " + port + ": " + error);
            }
        }
        return acknowledged;
    }

    private static List<List<String>> withAsking(Write write) {
        List<List<String>> commands = new ArrayList<>(List.of(List.of("ASKING")));
        commands.addAll(write.commands());
        return commands;
    }

    private static String firstError(List<?> replies) {
        for (Object reply : replies) {
            String error = reply instanceof RespClient.Failure failure
                    ? failure.message()
                    : reply instanceof List<?> nested ? firstError(nested) : "";
            if (!error.isEmpty()) {
                return error;
            }
        }
        return "";
    }

    private void findMasters(RedisDeployment servers) throws IOException {
        int first = servers.ports().getFirst();
        if (servers.isCluster()) {
            for (Object each : list(client(first).call("CLUSTER", "SLOTS"))) {
                List<?> range = list(each);
                Arrays.fill(
                        masters,
                        number(range.get(0)),
                        number(range.get(1)) + 1,
                        number(list(range.get(2)).get(1)));
            }
        } else if (servers.sentinelPort() != 0) {
            Object address = client(servers.sentinelPort())
                    .call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", RedisDeployment.MASTER_NAME);
            Arrays.fill(masters, number(list(address).get(1)));
        } else {
            Arrays.fill(masters, first);
        }
        isStale = false;
    }

    private static List<?> list(@Nullable Object reply) {
        return (List<?>) Objects.requireNonNull(reply);
    }

    private static int number(Object reply) {
        return Integer.parseInt(reply.toString());
    }

    private RespClient client(int port) throws IOException {
        RespClient client = clients.get(port);
        if (client == null) {
            client = deployment == null ? new RespClient(port) : deployment.client(port);
            clients.put(port, client);
        }
        if (isClosed) {
            throw new IOException("the router is closed");
        }
        return client;
    }

    private void disconnect() {
        try {
            for (Map.Entry<Integer, RespClient> entry : Map.copyOf(clients).entrySet()) {
                clients.remove(entry.getKey());
                entry.getValue().close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Also ends a {@link #send} that waits for a paused server. */
    @Override
    public void close() {
        isClosed = true;
        disconnect();
    }
}
