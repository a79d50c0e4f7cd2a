package io.murmur.testing.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.sync.RedisCommands;
import io.murmur.cli.Main;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.model.TypedValue;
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
import java.util.TreeMap;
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
 * Clients of both releases run throughout: no request may fail, and nothing may be lost. Logs are in {@code target/upgrade}.
 */
@Tag("upgrade")
class RollingUpgradeTest {

    private static final int NODES = 3;
    private static final int NEWCOMER = NODES;
    private static final Path FOLDER = Path.of("target", "upgrade");
    private static final String CURRENT = System.getProperty("java.class.path");
    private static final String MAIN = Main.class.getName();
    private static final List<String> JVM_FLAGS = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1");

    /** Small memtables make each release read the other's SSTables as well as its commit log. */
    private static final List<String> FLAGS = Stream.of(
                    "shards=3", "partitions=64", "storage.free-disk-floor=0", "storage.memtable-bytes=256KiB")
            .map(setting -> "--set=" + setting)
            .toList();

    private final String[] classPaths = new String[NODES + 1];
    private final Map<String, Process> workers = new LinkedHashMap<>();
    private int listedKeys;
    private int collectionSize;
    private final LocalCluster cluster =
            new LocalCluster(FOLDER, 26_190, NODES, NODES + 1, FLAGS, JVM_FLAGS, new LocalCluster.Hosts() {
                @Override
                public String address(int node) {
                    return "127.0.0.1";
                }

                @Override
                public List<String> run(int node, List<String> command) {
                    return command.stream()
                            .map(word -> word.equals(CURRENT) ? classPaths[node] : word)
                            .toList();
                }
            });

    @AfterEach
    void stop() {
        workers.values().forEach(Process::destroyForcibly);
        cluster.close();
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void rollsUpAndBackAndFinalizesWithoutFailedRequests() throws Exception {
        PreviousRelease release = PreviousRelease.find();
        String previous = release.classPath();
        Arrays.fill(classPaths, previous);
        cluster.checkPorts();
        cluster.prepareFolder();
        cluster.startFounders();
        awaitHealthy();
        boolean isVersionRaised = clusterVersion(0) < ClusterVersion.SUPPORTED.newest();
        startWorker("old-client", previous);
        startWorker("new-client", CURRENT);
        awaitProgress();
        assertCollectionsGrow(0, false);

        restart(0, CURRENT);
        if (isVersionRaised) {
            assertThat(murmur(0, "upgrade", "status")).contains(release.version(), "next: upgrade b, c");
            assertThat(murmur(1, "upgrade", "finalize")).contains("not supported by 'b', 'c'");
            assertRejectsNewCommands();
        }
        // The previous release must read a ring that this build has proposed and stored.
        murmur(0, "cache", "create", "added", "--ttl", "1h");
        restart(1, CURRENT);
        assertContendedTransactionsAreExact("mixed");
        restart(2, CURRENT);
        roll(previous);
        assertThat(murmur(0, "cache", "list")).contains("added");
        roll(CURRENT);

        assertThat(murmur(0, "upgrade", "finalize")).contains("is finalized");
        for (int node : List.of(0, 1, 2)) {
            Nodes.await("the new version has spread", () -> clusterVersion(node) == ClusterVersion.SUPPORTED.newest());
        }
        assertThat(murmur(0, "upgrade", "status")).contains("no upgrade to finalize");
        for (int node = 0; node < NODES; node++) {
            assertCountsAndMatchesKeys(node);
            assertCollectionsGrow(node, true);
        }
        assertAcceptsNewCommands();
        assertContendedTransactionsAreExact("finalized");
        startWorker("late-old-client", previous);
        if (isVersionRaised) {
            assertRefusesFinalizedCluster(previous);
        }
        awaitProgress();
        assertNothingLost();
    }

    /** Increments the same two keys through all nodes, which share transactions only from cluster version 3. */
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

    private void assertRefusesFinalizedCluster(String previous) throws Exception {
        String backups = FOLDER.resolve("backups").toString();
        tellWorkers(Command.SLOW_DOWN);
        cluster.start(NEWCOMER);
        murmur(0, "backup", "create", backups);
        assertFailsAsNewer(java("restore", previous, MAIN, "backup", "restore", backups, http()), "restore", ".json");
        assertFailsAsNewer(cluster.process(NEWCOMER), "d", "the cluster");

        stopNode(2);
        Map<Path, Integer> before = hashFiles(FOLDER.resolve("c"));
        startNode(2, previous);
        assertFailsAsNewer(cluster.process(2), "c", "the data directory");
        assertThat(hashFiles(FOLDER.resolve("c"))).isEqualTo(before);
        startAndAwaitHealthy(2, CURRENT);
    }

    private static void assertFailsAsNewer(Process process, String name, String subject) throws IOException {
        Nodes.await(name + " exits", () -> !process.isAlive());
        assertThat(process.exitValue()).isNotZero();
        assertThat(log(name))
                .contains(subject + " has cluster version " + ClusterVersion.SUPPORTED.newest() + ", which is newer");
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
        }
        for (int node = 0; node < NODES; node++) {
            assertThat(log(LocalCluster.name(node))).doesNotContain("damaged");
            assertNoMalformedFrames(node);
        }
    }

    private void roll(String classPath) throws Exception {
        for (int node = 0; node < NODES; node++) {
            restart(node, classPath);
        }
    }

    private void restart(int node, String classPath) throws Exception {
        stopNode(node);
        startAndAwaitHealthy(node, classPath);
        assertCountsAndMatchesKeys(node);
        assertCollectionsGrow(node, false);
        awaitProgress();
    }

    /** Replicas count keys and match patterns only since cluster version 3. The workers do not use this database. */
    private void assertCountsAndMatchesKeys(int node) {
        try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + cluster.respPort(node) + "/7")) {
            RedisCommands<String, String> redis = client.connect().sync();
            listedKeys++;
            redis.set("listed:" + listedKeys, "value");
            assertThat(redis.dbsize()).isEqualTo(listedKeys);
            assertThat(redis.keys("*:" + listedKeys)).containsExactly("listed:" + listedKeys);
        }
    }

    /** Adds to a large collection of each type, and checks its elements and its stored format. */
    private void assertCollectionsGrow(int node, boolean isPaged) {
        int previousSize = collectionSize;
        collectionSize += 3;
        List<String> all = IntStream.range(0, collectionSize)
                .mapToObj("%02000d"::formatted)
                .toList();
        try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + cluster.respPort(node) + "/8");
                MurmurClient java = MurmurClient.builder()
                        .seed(cluster.address(node))
                        .requestTimeout(Duration.ofSeconds(10))
                        .build()) {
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
            for (String key : List.of("list", "hash", "set", "zset")) {
                TypedValue stored = java.cache("default.db8", Codec.string(), Codec.raw(TypedValue::kindCode, TypedValue::bytes, TypedValue::of))
                        .get(key)
                        .orElseThrow();
                assertThat(stored.isPaged()).as(key).isEqualTo(isPaged);
            }
        }
    }

    private void assertRejectsNewCommands() {
        try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + cluster.respPort(0) + "/8")) {
            RedisCommands<String, String> redis = client.connect().sync();
            assertThatThrownBy(() -> redis.xadd("stream", "field", "value")).hasMessageContaining("finalize");
            assertThatThrownBy(() -> setInTwoSlots(redis)).hasMessageContaining("CROSSSLOT");
            assertThat(redis.exists("stream", "a", "b")).isZero();
        }
    }

    private static String setInTwoSlots(RedisCommands<String, String> redis) {
        return redis.eval("return redis.call('MSET', KEYS[1], 1, KEYS[2], 1)", ScriptOutputType.STATUS, "a", "b");
    }

    private void assertAcceptsNewCommands() {
        try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + cluster.respPort(0) + "/8")) {
            RedisCommands<String, String> redis = client.connect().sync();
            redis.xadd("stream", "field", "value");
            assertThat(redis.xlen("stream")).isOne();
            assertThat(setInTwoSlots(redis)).isEqualTo("OK");
            redis.rename("list", "renamed");
            assertThat(redis.lrange("renamed", 0, -1)).hasSize(collectionSize);
        }
    }

    private void startAndAwaitHealthy(int node, String classPath) throws IOException, InterruptedException {
        tellWorkers(Command.SLOW_DOWN);
        startNode(node, classPath);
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

    private void startNode(int node, String classPath) throws IOException {
        classPaths[node] = classPath;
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

    private void startWorker(String name, String classPath) throws Exception {
        Path testClasses = Path.of(UpgradeWorker.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        workers.put(
                name,
                java(
                        name,
                        classPath + File.pathSeparator + testClasses,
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

    private static Process java(String name, String classPath, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp", classPath));
        command.addAll(JVM_FLAGS);
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectError(FOLDER.resolve(name + ".log").toFile())
                .start();
    }

    /** Runs a command of this build against the first node, and returns its output. */
    private String murmur(int expectedExitCode, String... arguments) {
        StringWriter output = new StringWriter();
        int exitCode = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(Stream.concat(Stream.of(arguments), Stream.of(http())).toArray(String[]::new));
        assertThat(exitCode).as("%s", output).isEqualTo(expectedExitCode);
        return output.toString();
    }

    private String http() {
        return "--http=" + cluster.host(0) + ":" + cluster.httpPort(0);
    }

    private static String log(String name) throws IOException {
        return Files.readString(FOLDER.resolve(name + ".log"));
    }

    private static Map<Path, Integer> hashFiles(Path folder) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return hashes;
    }
}
