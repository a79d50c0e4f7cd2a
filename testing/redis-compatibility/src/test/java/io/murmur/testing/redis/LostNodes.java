package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.util.JedisClusterCRC16;

/** Three nodes of which the one that a client turns to is killed, comes back, and stands still for some seconds. */
final class LostNodes {

    static final int NODES = 3;

    /** The number of times that {@link #through} runs its check. */
    static final int CHECKS = 5;

    private static final int BASE_PORT = 7541;
    private static final Duration PAUSE = Duration.ofSeconds(5);
    private static final Duration HANDING_OVER = Duration.ofSeconds(20);

    /** As {@code /proc/net/tcp} has it. */
    private static final String ESTABLISHED = "01";

    private static final String SOCKET = "socket:[";

    private static final LocalCluster CLUSTER =
            new LocalCluster(Path.of("target", "libraries"), BASE_PORT, NODES, NODES, List.of(), List.of("-Xmx512m"));

    private LostNodes() {}

    static void start() throws Exception {
        CLUSTER.checkPorts();
        CLUSTER.prepareFolder();
        CLUSTER.startFounders();
        for (int node = 0; node < NODES; node++) {
            CLUSTER.awaitReady(node);
        }
    }

    static void stop() {
        CLUSTER.close();
    }

    static List<HostAndPort> nodes() {
        List<HostAndPort> all = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            all.add(new HostAndPort("127.0.0.1", CLUSTER.respPort(node)));
        }
        return all;
    }

    /** The node that this one has clients of a cluster turn to for a key. */
    static HostAndPort ownerSaidBy(HostAndPort node, String key) {
        long slot = JedisClusterCRC16.getSlot(key);
        try (Jedis jedis = new Jedis(node)) {
            for (Object range : (List<?>) jedis.sendCommand(Protocol.Command.CLUSTER, "SLOTS")) {
                List<?> parts = (List<?>) range;
                if ((long) parts.get(0) <= slot && slot <= (long) parts.get(1)) {
                    return new HostAndPort("127.0.0.1", (int) (long) ((List<?>) parts.get(2)).get(1));
                }
            }
        }
        throw new AssertionError("nobody has slot " + slot);
    }

    static void kill(int node) {
        CLUSTER.kill(node);
    }

    static void restart(int node) throws Exception {
        CLUSTER.start(node);
        CLUSTER.awaitReady(node);
    }

    /**
     * Completes when the node goes on, after {@link #PAUSE}. It begins once a second process holds the sockets of the node's clients, which takes that some seconds after a node's start: only then
     * clients are led away.
     */
    static CompletableFuture<Void> freeze(int node) {
        Await.until(
                "the clients' sockets are held",
                HANDING_OVER,
                () -> heldBeside(node).containsAll(socketsOfClients(node)));
        signal("STOP", CLUSTER.process(node));
        return CompletableFuture.runAsync(
                () -> signal("CONT", CLUSTER.process(node)),
                CompletableFuture.delayedExecutor(PAUSE.toMillis(), TimeUnit.MILLISECONDS));
    }

    /** The inodes of the connections to a node's port of Redis clients. */
    private static Set<String> socketsOfClients(int node) {
        String port = String.format(":%04X", CLUSTER.respPort(node));
        Set<String> inodes = new HashSet<>();
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of(table))) {
                lines.map(line -> line.strip().split(" +"))
                        .filter(columns -> columns[1].endsWith(port) && columns[3].equals(ESTABLISHED))
                        .forEach(columns -> inodes.add(columns[9]));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return inodes;
    }

    /** The inodes of the sockets that processes of a node hold. */
    private static Set<String> heldBeside(int node) {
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
                // It has closed one of them meanwhile, or ended: the next look tells.
                inodes.clear();
            }
        });
        return inodes;
    }

    static void signal(String name, Process process) {
        try {
            assertThat(new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                            .start()
                            .waitFor())
                    .isZero();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    interface Look {
        void now() throws Exception;
    }

    /**
     * Looks before, between and after what becomes of the node that clients turn to.
     *
     * @param turnedTo returns that node when the clients have found all
     */
    static void through(Supplier<HostAndPort> turnedTo, Look look) throws Exception {
        step("at first", look);
        int killed = nodes().indexOf(turnedTo.get());
        kill(killed);
        try {
            step("killed", look);
        } finally {
            // The tests after one that fails need all nodes.
            restart(killed);
        }
        int frozen = nodes().indexOf(turnedTo.get());
        step("restarted", look);
        CompletableFuture<Void> thawed = freeze(frozen);
        try {
            step("frozen", look);
        } finally {
            thawed.join();
        }
        assertThat(nodes()).contains(turnedTo.get());
        step("thawed", look);
    }

    private static void step(String when, Look look) throws Exception {
        long start = System.nanoTime();
        try {
            look.now();
        } finally {
            System.out.println("  " + when + ": " + (System.nanoTime() - start) / 1_000_000 + " ms");
        }
    }
}
