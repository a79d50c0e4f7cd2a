package io.murmur.benchmarks.growth;

import static com.google.common.base.Verify.verify;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.exceptions.JedisDataException;

/** Three nodes that each store all {@link Entries}, and the operations on them. Clients use the first node. */
final class LoadedCluster {

    static final int NODES = 3;

    private static final int CONNECTIONS = 16;
    private static final int PIPELINE = 64;
    private static final int POLL_MILLIS = 100;
    private static final Duration TIMEOUT = Duration.ofHours(1);

    private final LocalCluster nodes;
    private int keys;

    /** The CPU time of the nodes that have been killed. */
    private double killedCpuSeconds;

    LoadedCluster(LocalCluster nodes) {
        this.nodes = nodes;
    }

    LocalCluster nodes() {
        return nodes;
    }

    int keys() {
        return keys;
    }

    /** Adds keys up to a total number. */
    void growTo(int total) throws IOException, InterruptedException {
        int first = keys;
        pipeline(total - first, true, index -> first + index);
        keys = total;
    }

    /** Gives the empty nodes their keys as {@link GeneratedTables}. */
    void generate(int total) throws IOException, InterruptedException {
        for (int node = 0; node < NODES; node++) {
            nodes.process(node).destroy();
        }
        for (int node = 0; node < NODES; node++) {
            nodes.process(node).waitFor();
        }
        new GeneratedTables(total)
                .addTo(IntStream.range(0, NODES).mapToObj(nodes::dataFolder).toList());
        nodes.startAndAwaitReady();
        keys = total;
    }

    void overwriteRandom(int count) throws IOException, InterruptedException {
        pipeline(count, true, index -> ThreadLocalRandom.current().nextInt(keys));
    }

    void readRandom(int count) throws IOException, InterruptedException {
        pipeline(count, false, index -> ThreadLocalRandom.current().nextInt(keys));
    }

    private void pipeline(int count, boolean isWrite, IntUnaryOperator numbers)
            throws IOException, InterruptedException {
        AtomicInteger next = new AtomicInteger();
        Callable<Boolean> connection = () -> {
            try (Jedis redis = connect()) {
                useSlotOrder(redis, isWrite);
                for (int from = next.getAndAdd(PIPELINE); from < count; from = next.getAndAdd(PIPELINE)) {
                    Pipeline commands = redis.pipelined();
                    List<Runnable> checks = new ArrayList<>();
                    for (int index = from; index < Math.min(count, from + PIPELINE); index++) {
                        checks.add(send(commands, isWrite, numbers.applyAsInt(index)));
                    }
                    commands.sync();
                    checks.forEach(Runnable::run);
                }
            }
            return true;
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS)) {
            for (Future<Boolean> done : threads.invokeAll(Collections.nCopies(CONNECTIONS, connection))) {
                done.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("a command failed: " + e.getCause(), e);
        }
    }

    private static void useSlotOrder(Jedis redis, boolean isWrite) {
        try {
            redis.sendCommand(() -> "MURMUR".getBytes(US_ASCII), "ORDER", isWrite ? "SLOT" : "FULL");
        } catch (JedisDataException ignored) {
            // A baseline may lack this command.
        }
    }

    /** Sends a command, and returns the check of its reply. */
    private static Runnable send(Pipeline commands, boolean isWrite, int number) {
        if (isWrite) {
            return commands.set(Entries.key(number), Entries.value(number))::get;
        }
        Response<byte[]> value = commands.get(Entries.key(number));
        return () -> Entries.check(number, value.get());
    }

    Traffic startTraffic(int ttlSeconds) {
        return new Traffic(nodes.respPort(0), keys, ttlSeconds);
    }

    long dbsize() {
        try (Jedis redis = connect()) {
            redis.getConnection().setTimeoutInfinite();
            return redis.dbSize();
        }
    }

    private Jedis connect() {
        return ClusterOptions.connectRedis(nodes.respPort(0));
    }

    /** Repairs all partitions, and returns how many of them differed. */
    int repair(boolean isFull) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + nodes.httpPort(0) + "/repairs"))
                .header("Authorization", "Bearer " + nodes.httpToken(0))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(isFull ? "{\"full\": true}" : "{}"))
                .build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            String started =
                    http.send(request, HttpResponse.BodyHandlers.ofString()).body();
            long id = new ObjectMapper().readTree(started).required("id").asLong();
            JsonNode status =
                    await(0, "/repairs/" + id, json -> json.path("finished").asBoolean());
            verify(status.path("incomplete").isEmpty(), "a repair was incomplete: %s", status);
            return status.required("partitionsDiffering").asInt();
        }
    }

    void kill(int node) throws IOException {
        killedCpuSeconds += cpuSeconds(node);
        nodes.kill(node);
    }

    /** Starts a killed node, and waits until it has received its hints and all partitions have been repaired since. */
    void restartAndCatchUp(int node) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        nodes.start(node);
        nodes.awaitReady(node);
        await(0, "/hints", json -> json.required("hints").asLong() == 0);
        await(
                0,
                "/anti-entropy",
                json -> json.requiredAt("/leastRecentlyRepaired/ageSeconds").asDouble()
                        < (System.nanoTime() - startNanos) / 1e9);
    }

    /** Kills a node, deletes its data, and waits until a new node has replaced it. */
    void replace(int node) throws IOException, InterruptedException {
        long epoch = await(0, "/ring", json -> true).required("epoch").asLong();
        kill(node);
        MoreFiles.deleteRecursively(nodes.dataFolder(node), RecursiveDeleteOption.ALLOW_INSECURE);
        nodes.start(node);
        await(0, "/ring", json -> json.required("epoch").asLong() > epoch && !json.hasNonNull("change"));
        nodes.awaitReady(node);
    }

    /** Returns the CPU time of a node's current process. */
    double cpuSeconds(int node) throws IOException {
        return Counters.cpuSeconds(List.of(nodes.process(node).toHandle()));
    }

    /** Returns the CPU time of all nodes, including their earlier processes. */
    double cpuSeconds() throws IOException {
        return killedCpuSeconds
                + Counters.cpuSeconds(ClusterOptions.processes(nodes).stream()
                        .filter(ProcessHandle::isAlive)
                        .toList());
    }

    /** Waits until compactions have ended, which shows as a second with little CPU time. */
    void awaitIdle() throws IOException, InterruptedException {
        double before;
        do {
            before = cpuSeconds();
            TimeUnit.SECONDS.sleep(1);
        } while (cpuSeconds() - before > 0.15);
    }

    /** Polls an endpoint of a node until its response meets a condition, and returns that response. */
    JsonNode await(int node, String path, Predicate<JsonNode> condition) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < TIMEOUT.toNanos()) {
            JsonNode json = nodes.getJson(node, path);
            if (json != null && condition.test(json)) {
                return json;
            }
            // A poll of the ring is not cheap, so long waits poll less often.
            TimeUnit.MILLISECONDS.sleep(Math.clamp((System.nanoTime() - startNanos) / 50_000_000, POLL_MILLIS, 2_000));
        }
        throw new IOException(path + " has not reached the expected state; see the logs of the nodes");
    }
}
