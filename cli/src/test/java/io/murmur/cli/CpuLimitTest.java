package io.murmur.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that node processes with a CPU limit answer Redis clients late, but without errors. */
@Tag("soak")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class CpuLimitTest {

    private static final int NODES = 3;
    private static final int NO_NODE = -1;
    private static final String SCRIPT = "redis.call('INCR',KEYS[1]);return(redis.call('INCR',KEYS[2]))";

    @TempDir
    Path folder = Path.of("");

    private final List<ControlGroup> limits = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger increments = new AtomicInteger();
    private volatile int restartingNode = NO_NODE;
    private volatile boolean isDone;

    @AfterEach
    void removeLimits() {
        isDone = true;
        threads.shutdownNow();
        limits.forEach(ControlGroup::close);
    }

    /**
     * The nodes have no JVM archive, so loading and compiling the code of their first commands takes up to two seconds of
     * CPU time. At this limit, that is as long as the default timeouts.
     */
    @Test
    void answersAtATenthOfACoreDuringRestartsAndPauses() throws Exception {
        try (LocalCluster cluster =
                NodeProcesses.started(folder, NODES, "shards=2", "timeouts.read=60s", "timeouts.write=60s")) {
            limit(cluster, 0.1);
            List<Future<Void>> clients = start(7, client -> () -> sendMixedCommands(cluster, client));

            for (int node = 0; node < NODES; node++) {
                Await.elapse(Duration.ofSeconds(20));
                restartingNode = node;
                cluster.process(node).toHandle().destroy();
                cluster.process(node).waitFor();
                cluster.start(node);
                cluster.awaitReady(node);
                limits.get(node).add(cluster.process(node));
                restartingNode = NO_NODE;
            }
            for (int pause = 0; pause < 2 * NODES; pause++) {
                Await.elapse(Duration.ofSeconds(3));
                Processes.signal(cluster.process(pause % NODES), "STOP");
                Await.elapse(Duration.ofSeconds(1));
                Processes.signal(cluster.process(pause % NODES), "CONT");
            }

            finish(cluster, clients);
        }
    }

    @Test
    void floodOfPipelinesIsSlowedDownWithoutErrors() throws Exception {
        try (LocalCluster cluster = NodeProcesses.started(folder, NODES, "shards=2")) {
            limit(cluster, 0.4);
            List<Future<Void>> clients = start(90, client -> () -> sendPipelines(cluster, client));

            Await.elapse(Duration.ofSeconds(45));

            finish(cluster, clients);
        }
    }

    private void limit(LocalCluster cluster, double cores) throws IOException {
        for (int node = 0; node < NODES; node++) {
            limits.add(ControlGroup.ofCores(cores));
            limits.getLast().add(cluster.process(node));
        }
    }

    private List<Future<Void>> start(int count, IntFunction<Callable<Void>> client) {
        return IntStream.range(0, count).mapToObj(client).map(threads::submit).toList();
    }

    private void finish(LocalCluster cluster, List<Future<Void>> clients) throws Exception {
        isDone = true;
        for (Future<Void> client : clients) {
            client.get();
        }
        try (RespClient client = connect(cluster, 0)) {
            assertThat(client.run("GET counter")).isEqualTo("\"" + increments + "\"");
        }
    }

    private static RespClient connect(LocalCluster cluster, int node) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(node));
        RespClient client = new RespClient(socket);
        socket.setSoTimeout(0);
        return client;
    }

    /** Sends about five commands per second, and moves to the next node when its own stops. */
    private Void sendMixedCommands(LocalCluster cluster, int number) throws IOException {
        Random random = new Random(number);
        for (int node = number % NODES; !isDone; node = (node + 1) % NODES) {
            if (node == restartingNode) {
                continue;
            }
            try (RespClient client = connect(cluster, node)) {
                while (!isDone) {
                    exchange(client, List.of(randomCommand(random, 4)));
                    Await.elapse(Duration.ofMillis(200));
                }
            } catch (IOException e) {
                if (node != restartingNode) {
                    throw e;
                }
            }
        }
        return null;
    }

    private Void sendPipelines(LocalCluster cluster, int number) throws IOException {
        Random random = new Random(number);
        try (RespClient client = connect(cluster, number % NODES)) {
            while (!isDone) {
                exchange(
                        client,
                        IntStream.range(0, 300)
                                .mapToObj(index -> randomCommand(random, 100_000))
                                .toList());
            }
        }
        return null;
    }

    /** Returns the lines of a command or transaction. */
    private static List<String> randomCommand(Random random, int keys) {
        String key = "key" + random.nextInt(keys);
        return switch (random.nextInt(8)) {
            case 0 -> List.of("SET " + key + " 1");
            case 1 -> List.of("GET " + key);
            case 2 -> List.of("DEL " + key);
            case 3 -> List.of("INCR " + key);
            case 4 -> List.of("INCR counter");
            case 5 -> List.of("RPUSH list-" + key + " job");
            case 6 -> List.of("EVAL \"" + SCRIPT + "\" 2 other-" + key + " " + key);
            default -> List.of("MULTI", "INCR other-" + key, "SET " + key + " 2", "EXEC");
        };
    }

    private void exchange(RespClient client, List<List<String>> commands) throws IOException {
        List<String> lines = commands.stream().flatMap(List::stream).toList();
        client.sendRaw((String.join("\r\n", lines) + "\r\n").getBytes(US_ASCII));
        for (String line : lines) {
            assertThat(client.receive()).as(line).doesNotContain("(error)");
            increments.addAndGet(line.equals("INCR counter") ? 1 : 0);
        }
    }
}
