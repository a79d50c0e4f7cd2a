package io.murmur.migration.redis;

import static io.murmur.migration.redis.RedisConnection.list;
import static io.murmur.migration.redis.RedisConnection.pairs;
import static io.murmur.migration.redis.RedisConnection.text;
import static io.murmur.model.Checks.checkArgument;

import io.murmur.migration.data.MigrationException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import redis.clients.jedis.HostAndPort;

/** Asks the Sentinels that monitor a master for its address. Not thread-safe. */
final class SentinelGroup implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** How long a Sentinel that has failed is asked only if no other one replies. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

    private final List<HostAndPort> sentinels;
    private final String masterName;
    private final ServerConnections connections;
    private final Map<HostAndPort, Long> failedAtNanos = new HashMap<>();

    private record Answer(HostAndPort master, long epoch) {}

    SentinelGroup(List<HostAndPort> sentinels, String masterName, RedisLogin login) {
        checkArgument(!sentinels.isEmpty(), "at least one Sentinel is required");
        this.sentinels = List.copyOf(sentinels);
        this.masterName = masterName;
        this.connections = new ServerConnections(login, TIMEOUT);
    }

    /** Returns the master in the newest configuration, because a Sentinel may have missed a failover. */
    HostAndPort master() throws IOException {
        return Collections.max(askAll(this::askForMaster), Comparator.comparingLong(Answer::epoch))
                .master();
    }

    /** Returns the replicas that any Sentinel knows, including those that are down and former masters. */
    List<HostAndPort> replicas() throws IOException {
        Set<HostAndPort> replicas = new LinkedHashSet<>();
        for (List<?> answer : askAll(sentinel -> list(sentinel.call("SENTINEL", "REPLICAS", masterName)))) {
            for (Object each : answer) {
                Map<String, String> replica = pairs(each);
                replicas.add(new HostAndPort(
                        replica.get("ip"), Integer.parseInt(Objects.requireNonNull(replica.get("port")))));
            }
        }
        // Sentinel remembers a migration as a replica without a port.
        return replicas.stream().filter(replica -> replica.getPort() != 0).toList();
    }

    /** Returns at least one answer. */
    private <T> List<T> askAll(ServerConnections.Request<T> question) throws IOException {
        failedAtNanos.values().removeIf(nanos -> System.nanoTime() - nanos > RETRY_DELAY.toNanos());
        List<HostAndPort> ordered = new ArrayList<>(sentinels);
        ordered.sort(Comparator.comparing(failedAtNanos::containsKey));
        List<T> answers = new ArrayList<>();
        List<IOException> failures = new ArrayList<>();
        for (HostAndPort sentinel : ordered) {
            if (answers.isEmpty() || !failedAtNanos.containsKey(sentinel)) {
                try {
                    answers.add(connections.run(sentinel, question));
                    failedAtNanos.remove(sentinel);
                } catch (IOException e) {
                    failures.add(e);
                    failedAtNanos.put(sentinel, System.nanoTime());
                }
            }
        }
        if (answers.isEmpty()) {
            throw failures.stream()
                    .filter(MigrationException.class::isInstance)
                    .findFirst()
                    .orElse(failures.getFirst());
        }
        return answers;
    }

    private Answer askForMaster(RedisConnection sentinel) throws IOException {
        if (sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", masterName) == null) {
            throw new MigrationException("the Sentinel " + sentinel.address() + " has no master named '" + masterName
                    + "'. SENTINEL MASTERS lists the names");
        }
        Map<String, String> master = pairs(sentinel.call("SENTINEL", "MASTER", masterName));
        // During a failover, that reply has the new epoch but the old address.
        List<?> address = list(sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", masterName));
        return new Answer(
                new HostAndPort(text(address.get(0)), Integer.parseInt(text(address.get(1)))),
                Long.parseLong(Objects.requireNonNull(master.get("config-epoch"))));
    }

    @Override
    public void close() {
        connections.close();
    }

    @Override
    public String toString() {
        return "master '" + masterName + "' of the Sentinels " + sentinels;
    }
}
