package io.murmur.testing.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.murmur.cli.Main;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.internal.DefaultMurmurClient;
import io.murmur.fixtures.FileHashes;
import io.murmur.fixtures.PreviousRelease;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.testing.system.UpgradeWorker.Command;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Rolls a cluster from the {@link PreviousRelease} to this build, back, and up again, and then finalizes the upgrade.
 * If that release cannot run together with this build, the test starts from this build. If both have the same cluster
 * version, this build runs with {@link ClusterVersion#TEST_ONLY}. Clients of both builds run throughout: no request may
 * fail, and nothing may be lost. Logs are in {@code target/upgrade}.
 */
@Tag("upgrade")
class RollingUpgradeTest {

    private static final int NODES = 3;
    private static final int NEWCOMER = NODES;
    private static final Path FOLDER = Path.of("target", "upgrade");
    private static final String CLASS_PATH = System.getProperty("java.class.path");
    private static final String MAIN = Main.class.getName();
    private static final List<String> JVM_FLAGS = List.of("-ea:io.murmur...", "-Xmx256m", "-XX:TieredStopAtLevel=1");

    private record Build(String classPath, boolean hasTestVersion) {
        List<String> javaOptions() {
            return List.of("-D" + ClusterVersion.TEST_ONLY_PROPERTY + "=" + hasTestVersion, "-cp", classPath);
        }
    }

    private final Build[] builds = new Build[NODES + 1];
    private final Map<String, Process> workers = new LinkedHashMap<>();
    private int nextVersion;
    private int listedKeys;
    private int collectionSize;
    private final NodeProcesses cluster = NodeProcesses.builder(FOLDER, NODES)
            .newcomers(1)
            // Small memtables make each release read the other's SSTables as well as its commit log.
            .settings("partitions=64", "storage.memtable-bytes=256KiB")
            .jvmOptions(JVM_FLAGS.toArray(String[]::new))
            .command((node, command) -> {
                List<String> words = new ArrayList<>(command);
                int index = words.indexOf("-cp");
                words.subList(index, index + 2).clear();
                words.addAll(index, builds[node].javaOptions());
                return words;
            })
            .build();

    @AfterEach
    void stop() {
        workers.values().forEach(Process::destroyForcibly);
        cluster.close();
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void rollsUpAndBackAndFinalizesWithoutFailedRequests() throws Exception {
        Build previous =
                new Build(PreviousRelease.compatibleClassPathOr(ClusterVersion.RELEASED.oldest(), CLASS_PATH), false);
        Arrays.fill(builds, previous);
        cluster.checkPorts();
        cluster.prepareFolder();
        cluster.startFounders();
        awaitHealthy();
        Build next = new Build(CLASS_PATH, clusterVersion(0) == ClusterVersion.RELEASED.newest());
        nextVersion = clusterVersion(0) + 1;
        startWorker("old-client", previous);
        startWorker("new-client", next);
        awaitProgress();
        assertCollectionsGrow(0);

        restart(0, next);
        assertThat(murmur(0, "upgrade", "status")).contains("next: upgrade b, c");
        assertThat(murmur(1, "upgrade", "finalize")).contains("not supported by 'b', 'c'");
        // The previous release must read a ring that this build has proposed and stored.
        murmur(0, "cache", "create", "added", "--ttl", "1h");
        restart(1, next);
        assertContendedTransactionsAreExact("mixed");
        restart(2, next);
        roll(previous);
        assertThat(murmur(0, "cache", "list")).contains("added");
        roll(next);

        assertThat(murmur(0, "upgrade", "finalize")).contains("is finalized");
        for (int node : List.of(0, 1, 2)) {
            Nodes.await("the new version has spread", () -> clusterVersion(node) == nextVersion);
        }
        assertThat(murmur(0, "upgrade", "status")).contains("no upgrade to finalize");

        for (int node = 0; node < NODES; node++) {
            assertCountsAndMatchesKeys(node);
            assertCollectionsGrow(node);
        }
        assertContendedTransactionsAreExact("finalized");
        startWorker("late-old-client", previous);
        assertRefusesFinalizedCluster(previous, next);
        awaitProgress();
        assertNothingLost();
    }

    /** Increments the same two keys through all nodes, which share their transactions. */
    private void assertContendedTransactionsAreExact(String name) throws Exception {
        long rounds = 20;
        tellWorkers(Command.SLOW_DOWN);
        try (RedisClient redis = RedisClient.create();
                ExecutorService threads = Executors.newFixedThreadPool(NODES)) {
            // Different slots have different hosts, so that both releases would have to act as one.
            for (int slot = 0; slot < 4; slot++) {
                String tag = "{" + name + slot + "}";
                List<Future<List<Long>>> clients = new ArrayList<>();
                for (int node = 0; node < NODES; node++) {
                    RedisCommands<String, String> commands = redis.connect(
                                    RedisURI.create(cluster.host(node), cluster.respPort(node)))
                            .sync();
                    clients.add(threads.submit(() -> Stream.generate(() -> incrementBoth(commands, tag))
                            .limit(rounds)
                            .toList()));
                }
                List<Long> counts = new ArrayList<>();
                for (Future<List<Long>> client : clients) {
                    counts.addAll(client.get());
                }
                assertThat(counts).doesNotHaveDuplicates().allMatch(count -> count <= NODES * rounds);
            }
        }
        tellWorkers(Command.SPEED_UP);
    }

    private static Long incrementBoth(RedisCommands<String, String> commands, String tag) {
        commands.multi();
        commands.incr(tag + "first");
        commands.incr(tag + "second");
        return commands.exec().get(1);
    }

    private void assertRefusesFinalizedCluster(Build previous, Build next) throws Exception {
        String backups = FOLDER.resolve("backups").toString();
        tellWorkers(Command.SLOW_DOWN);
        cluster.start(NEWCOMER);
        assertFailsAsNewer(
                java("old-backup", previous, MAIN, "backup", "create", backups, http()), "old-backup", "the cluster");
        assertThat(java("backup", next, MAIN, "backup", "create", backups, http())
                        .waitFor())
                .as(log("backup"))
                .isZero();
        assertFailsAsNewer(java("restore", previous, MAIN, "backup", "restore", backups, http()), "restore", ".json");
        assertFailsAsNewer(cluster.process(NEWCOMER), "d", "the cluster");

        stopNode(2);
        Map<Path, Integer> before = FileHashes.of(FOLDER.resolve("c"));
        startNode(2, previous);
        assertFailsAsNewer(cluster.process(2), "c", "the data directory");
        assertThat(FileHashes.of(FOLDER.resolve("c"))).isEqualTo(before);
        startAndAwaitHealthy(2, next);
    }

    private void assertFailsAsNewer(Process process, String name, String subject) throws IOException {
        Nodes.await(name + " exits", () -> !process.isAlive());
        assertThat(process.exitValue()).isNotZero();
        assertThat(log(name)).contains(subject + " has cluster version " + nextVersion + ", which is newer");
    }

    private void assertNothingLost() throws IOException, InterruptedException {
        for (Process worker : workers.values()) {
            worker.getOutputStream().close();
        }
        long increments = 0;
        for (String name : workers.keySet()) {
            increments += Long.parseLong(readReply(name));
        }
        try (MurmurClient client = MurmurClient.builder()
                .seed(cluster.address(0))
                .requestTimeout(Duration.ofSeconds(10))
                .build()) {
            assertThat(client.cache("default", Codec.string(), Codec.decimal()).get("shared"))
                    .contains(increments);
            assertThat(((DefaultMurmurClient) client).ring().version())
                    .as("a client receives the ring in the version of its protocol")
                    .isEqualTo(ClusterVersion.CLIENT_PROTOCOLS.newest());
        }
        for (int node = 0; node < NODES; node++) {
            assertThat(log(LocalCluster.name(node))).doesNotContain("damaged");
            assertNoMalformedFrames(node);
        }
    }

    private void roll(Build build) throws Exception {
        for (int node = 0; node < NODES; node++) {
            restart(node, build);
        }
    }

    private void restart(int node, Build build) throws Exception {
        stopNode(node);
        startAndAwaitHealthy(node, build);
        assertCountsAndMatchesKeys(node);
        assertCollectionsGrow(node);
        awaitProgress();
    }

    /** Uses a database that the workers do not use. */
    private void assertCountsAndMatchesKeys(int node) {
        try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + cluster.respPort(node) + "/7")) {
            RedisCommands<String, String> redis = client.connect().sync();
            listedKeys++;
            redis.set("listed:" + listedKeys, "value");
            assertThat(redis.dbsize()).isEqualTo(listedKeys);
            assertThat(redis.keys("*:" + listedKeys)).containsExactly("listed:" + listedKeys);
        }
    }

    /** Adds to a large collection of each type, and checks its elements. */
    private void assertCollectionsGrow(int node) {
        int previousSize = collectionSize;
        collectionSize += 3;
        List<String> all = IntStream.range(0, collectionSize)
                .mapToObj("%02000d"::formatted)
                .toList();
        try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + cluster.respPort(node) + "/8")) {
            RedisCommands<String, String> redis = client.connect().sync();
            for (String element : all.subList(previousSize, collectionSize)) {
                redis.rpush("list", element);
                redis.hset("hash", element, "value");
                redis.sadd("set", element);
                redis.zadd("zset", 1, element);
            }
            assertThat(redis.lrange("list", 0, -1)).isEqualTo(all);
            assertThat(redis.hkeys("hash")).containsExactlyInAnyOrderElementsOf(all);
            assertThat(redis.smembers("set")).containsExactlyInAnyOrderElementsOf(all);
            assertThat(redis.zrange("zset", 0, -1)).isEqualTo(all);
        }
    }

    private void startAndAwaitHealthy(int node, Build build) throws IOException, InterruptedException {
        tellWorkers(Command.SLOW_DOWN);
        startNode(node, build);
        Nodes.await("the node listens", () -> cluster.getText(node, "/health/live") != null);
        tellWorkers(Command.SPEED_UP);
        awaitHealthy();
    }

    private void stopNode(int node) throws IOException, InterruptedException {
        assertNoMalformedFrames(node);
        cluster.process(node).destroy();
        cluster.process(node).waitFor();
    }

    /** Retries and the other replicas would hide messages that one release cannot decode. */
    private void assertNoMalformedFrames(int node) throws IOException, InterruptedException {
        String metrics = null;
        while (metrics == null) {
            metrics = cluster.getText(node, "/metrics");
        }
        assertThat(metrics.lines().filter(line -> line.startsWith("murmur_malformed_frames_total")))
                .containsExactly("murmur_malformed_frames_total 0.0");
    }

    private void startNode(int node, Build build) throws IOException {
        builds[node] = build;
        cluster.start(node);
    }

    /** Waits until every node is ready and considers the others alive. */
    private void awaitHealthy() throws IOException, InterruptedException {
        for (int node : List.of(0, 1, 2)) {
            cluster.awaitReady(node);
            Nodes.await(
                    "all nodes are alive",
                    () -> status(node)
                            .path("nodes")
                            .findValuesAsText("state")
                            .equals(Collections.nCopies(NODES, "alive")));
        }
    }

    private JsonNode status(int node) throws IOException, InterruptedException {
        JsonNode status = null;
        while (status == null) {
            status = cluster.getJson(node, "/cluster");
        }
        return status;
    }

    private int clusterVersion(int node) throws IOException, InterruptedException {
        return status(node).path("clusterVersion").asInt();
    }

    private void startWorker(String name, Build build) throws Exception {
        Path testClasses = Path.of(UpgradeWorker.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        workers.put(
                name,
                java(
                        name,
                        new Build(build.classPath + File.pathSeparator + testClasses, build.hasTestVersion),
                        UpgradeWorker.class.getName(),
                        cluster.address(0),
                        name));
    }

    private void tellWorkers(Command command) {
        workers.values().forEach(worker -> new PrintStream(worker.getOutputStream(), true, UTF_8).println(command));
    }

    private void awaitProgress() throws IOException {
        tellWorkers(Command.REPORT_PROGRESS);
        for (String name : workers.keySet()) {
            readReply(name);
        }
    }

    private String readReply(String worker) throws IOException {
        String line =
                Objects.requireNonNull(workers.get(worker)).inputReader(UTF_8).readLine();
        assertThat(line).as("%s failed:%n%s", worker, log(worker)).isNotNull();
        return line;
    }

    private static Process java(String name, Build build, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(build.javaOptions());
        command.addAll(JVM_FLAGS);
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectError(FOLDER.resolve(name + ".log").toFile())
                .start();
    }

    /** Runs a command of this build against the first node, and returns its output. */
    private String murmur(int expectedExitCode, String... arguments) {
        StringWriter output = new StringWriter();
        int exitCode = Main.run(
                new PrintWriter(output),
                new PrintWriter(output),
                Stream.concat(Stream.of(arguments), Stream.of(http())).toArray(String[]::new));
        assertThat(exitCode).as("%s", output).isEqualTo(expectedExitCode);
        return output.toString();
    }

    private String http() {
        return "--http=" + cluster.host(0) + ":" + cluster.httpPort(0);
    }

    private static String log(String name) throws IOException {
        return Files.readString(FOLDER.resolve(name + ".log"));
    }
}
