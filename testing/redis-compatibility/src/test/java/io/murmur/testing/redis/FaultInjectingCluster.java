package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.JedisClusterCRC16;

/** A cluster of three node processes that tests can kill, restart and pause. */
final class FaultInjectingCluster {

    static final int NODES = 3;

    /** The number of times that {@link #checkDuringFaults} runs its check. */
    static final int CHECKS = 5;

    private static final Duration PAUSE = Duration.ofSeconds(5);
    private static final Duration SOCKET_HANDOVER_TIMEOUT = Duration.ofSeconds(20);

    /** The TCP state code in {@code /proc/net/tcp}. */
    private static final String ESTABLISHED = "01";

    private static final String SOCKET = "socket:[";

    private static final NodeProcesses CLUSTER = NodeProcesses.builder(
                    NodeProcesses.folderOfThisJvm("libraries"), NODES)
            .jvmOptions("-Xmx512m")
            .build();

    private FaultInjectingCluster() {}

    static void start() throws Exception {
        CLUSTER.startEmpty();
    }

    /** Waits until each node has run a script across slots. On a busy machine, loading that code can cause a timeout. */
    static void warmUp() {
        for (HostAndPort node : nodes()) {
            Await.until(node + " runs a script", Duration.ofSeconds(60), () -> {
                try (Jedis jedis = new Jedis(node)) {
                    return jedis.eval("for i = 1, 20 do redis.call('HSET', 'warm-up:' .. i, i, cjson.encode({i})) end")
                            == null;
                } catch (JedisException notYet) {
                    return false;
                }
            });
        }
    }

    static void stop() {
        CLUSTER.close();
    }

    static List<HostAndPort> nodes() {
        return addresses(CLUSTER::respPort);
    }

    static List<HostAndPort> clusterNodes() {
        return addresses(CLUSTER::clusterModePort);
    }

    static List<HostAndPort> sentinels() {
        return addresses(CLUSTER::sentinelPort);
    }

    private static List<HostAndPort> addresses(IntUnaryOperator port) {
        return IntStream.range(0, NODES)
                .mapToObj(node -> new HostAndPort("127.0.0.1", port.applyAsInt(node)))
                .toList();
    }

    /** Returns the index of the node with this Redis port or cluster-mode port, or -1 if there is none. */
    private static int indexOf(HostAndPort address) {
        return Math.max(nodes().indexOf(address), clusterNodes().indexOf(address));
    }

    static List<Endpoint> endpoints() {
        return nodes().stream().map(node -> Endpoint.local(node.getPort())).toList();
    }

    /** Returns the master for the key according to the given node's {@code CLUSTER SLOTS}. */
    static HostAndPort ownerReportedBy(HostAndPort node, String key) {
        long slot = JedisClusterCRC16.getSlot(key);
        try (Jedis jedis = new Jedis(node)) {
            for (Object range : (List<?>) jedis.sendCommand(Protocol.Command.CLUSTER, "SLOTS")) {
                List<?> parts = (List<?>) range;
                if ((long) parts.get(0) <= slot && slot <= (long) parts.get(1)) {
                    return new HostAndPort("127.0.0.1", (int) (long) ((List<?>) parts.get(2)).get(1));
                }
            }
        }
        throw new AssertionError("no node owns slot " + slot);
    }

    static void kill(int node) {
        CLUSTER.kill(node);
    }

    static void restart(int node) throws Exception {
        CLUSTER.restart(node);
    }

    /**
     * Pauses a node for {@link #PAUSE}, and returns a future that completes when it resumes. First waits until the
     * socket keeper holds all client sockets, which takes a few seconds after startup and is needed for client
     * failover.
     */
    static CompletableFuture<Void> freeze(int node) {
        Await.until(
                "the clients' sockets are held",
                SOCKET_HANDOVER_TIMEOUT,
                () -> socketsOfKeeper(node).containsAll(socketsOfClients(node)));
        Processes.signal(CLUSTER.process(node), "STOP");
        return CompletableFuture.runAsync(
                () -> Processes.signal(CLUSTER.process(node), "CONT"),
                CompletableFuture.delayedExecutor(PAUSE.toMillis(), TimeUnit.MILLISECONDS));
    }

    /** Returns the socket inodes of the connections to a node's Redis ports. */
    private static Set<String> socketsOfClients(int node) {
        String ports = String.format(
                ".*:(%04X|%04X|%04X)",
                CLUSTER.respPort(node), CLUSTER.clusterModePort(node), CLUSTER.sentinelPort(node));
        Set<String> inodes = new HashSet<>();
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of(table))) {
                lines.map(line -> line.strip().split(" +"))
                        .filter(columns -> columns[1].matches(ports) && columns[3].equals(ESTABLISHED))
                        .forEach(columns -> inodes.add(columns[9]));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return inodes;
    }

    /** Returns the inodes of the sockets held by a node's child processes. */
    private static Set<String> socketsOfKeeper(int node) {
        Set<String> inodes = new HashSet<>();
        CLUSTER.process(node).children().forEach(child -> {
            try (Stream<Path> files = Files.list(Path.of("/proc", Long.toString(child.pid()), "fd"))) {
                for (Path file : files.toList()) {
                    String name = Files.readSymbolicLink(file).toString();
                    if (name.startsWith(SOCKET)) {
                        inodes.add(name.substring(SOCKET.length(), name.length() - 1));
                    }
                }
            } catch (IOException e) {
                // The process closed a socket or exited concurrently. The next poll retries.
                inodes.clear();
            }
        });
        return inodes;
    }

    interface Check {
        void run() throws Exception;
    }

    /**
     * Runs a check before and after each step of killing, restarting, pausing and resuming the node that clients use.
     *
     * @param activeNode returns that node once all clients agree on it
     */
    static void checkDuringFaults(Supplier<HostAndPort> activeNode, Check check) throws Exception {
        step("at first", check);
        CLUSTER.whileKilled(indexOf(activeNode.get()), () -> step("killed", check));
        int frozen = indexOf(activeNode.get());
        step("restarted", check);
        CompletableFuture<Void> thawed = freeze(frozen);
        try {
            step("frozen", check);
        } finally {
            thawed.join();
        }
        assertThat(indexOf(activeNode.get())).isNotNegative();
        step("thawed", check);
    }

    private static void step(String when, Check check) throws Exception {
        long start = System.nanoTime();
        try {
            check.run();
        } finally {
            System.out.println("  " + when + ": " + (System.nanoTime() - start) / 1_000_000 + " ms");
        }
    }
}
