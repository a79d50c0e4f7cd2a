package io.murmur.testing.redis.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.node.net.FreePorts;
import io.murmur.testing.redis.migration.RedisRouter.Write;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Takes the steps of an operator who migrates one source. Closing it stops its processes and the source. The output of
 * all processes stays in {@code target/migration}. Not thread-safe.
 */
final class MigrationRun implements AutoCloseable {

    static final Path FOLDER = Path.of("target", "migration");

    /** The ports of one Murmur node. */
    record Target(int httpPort, int redisPort) {}

    private final RedisDeployment source;
    private final String url;
    private final Target target;
    private final Duration timeout;
    private final Path folder;
    private final List<MigrateProcess> processes = new ArrayList<>();
    private final List<MigrateProcess> migrations = new ArrayList<>();
    private long marker;

    MigrationRun(RedisDeployment source, Target target) throws IOException {
        this(source, target, Duration.ofMinutes(3));
    }

    /**
     * Empties the target.
     *
     * @param timeout the limit of each wait
     */
    MigrationRun(RedisDeployment source, Target target, Duration timeout) throws IOException {
        this.source = source;
        this.url = url(source);
        this.target = target;
        this.timeout = timeout;
        this.folder = Files.createTempDirectory(FOLDER, "run-");
        // A test that times out is abandoned, and would leave its processes behind.
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "stop-migration"));
        System.out.println("migrating from " + source.release() + " in " + folder);
        try (RespClient murmur = murmur()) {
            murmur.call("FLUSHALL");
            murmur.call("FUNCTION", "FLUSH");
            murmur.call("CONFIG", "SET", "notify-keyspace-events", "");
        }
    }

    /** Returns a builder for a source whose backlog outlasts the faults of a test. */
    static RedisDeployment.Builder source(RedisRelease release) {
        return RedisDeployment.of(release, FOLDER).options("--repl-backlog-size", "256mb");
    }

    RedisDeployment source() {
        return source;
    }

    Target target() {
        return target;
    }

    RespClient murmur() throws IOException {
        return new RespClient(target.redisPort());
    }

    /** Starts {@code murmur migrate start URL} with more options. */
    MigrateProcess start(String... options) throws IOException {
        return startStep("start", options);
    }

    /** Starts {@code murmur migrate reverse URL}, and waits until it applies changes. */
    void reverse() throws IOException {
        startStep("reverse").awaitOutput("following: ");
    }

    private MigrateProcess startStep(String step, String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(step, url, "--http", "127.0.0.1:" + target.httpPort()));
        if (source.tls() != null) {
            Path password = Files.writeString(folder.resolve("password"), RedisDeployment.PASSWORD);
            arguments.addAll(List.of("--source-password-file", password.toString()));
            arguments.addAll(List.of("--source-tls-trust", source.certificate().toString()));
        }
        Collections.addAll(arguments, options);
        migrations.add(launch(arguments, FreePorts.reserve()));
        return migration();
    }

    /** Starts the migration, and waits until it applies changes. */
    MigrateProcess follow(String... options) throws IOException {
        start(options).awaitOutput("following: ");
        return migration();
    }

    /** Returns the process that was last {@linkplain #start started}. */
    MigrateProcess migration() {
        return migrations.getLast();
    }

    private static String url(RedisDeployment source) {
        String scheme = source.tls() == null ? "redis" : "rediss";
        String host = (source.tls() == null ? "" : RedisDeployment.USER + "@") + "127.0.0.1:";
        return source.sentinelPort() == 0
                ? scheme + "://" + host + source.ports().getFirst()
                : scheme + "-sentinel://" + host + source.sentinelPort() + "#" + RedisDeployment.MASTER_NAME;
    }

    private MigrateProcess launch(List<String> arguments, int metricsPort) throws IOException {
        List<String> all = new ArrayList<>(arguments);
        all.addAll(List.of("--state", folder.resolve("state").toString()));
        processes.add(new MigrateProcess(all, metricsPort, folder.resolve(processes.size() + ".log"), timeout));
        return processes.getLast();
    }

    /** Waits until Murmur has received a write that this call makes on each shard of the source. */
    void catchUp() throws IOException {
        String value = Long.toString(++marker);
        // This number of keys has slots in every shard of the tests' Clusters.
        List<String> keys = IntStream.range(0, source.isCluster() ? 64 : 1)
                .mapToObj(i -> "marker:" + i)
                .toList();
        List<Write> writes =
                keys.stream().map(key -> Write.of(key, "SET $key " + value)).toList();
        try (RedisRouter router = new RedisRouter(source)) {
            Await.until("the source accepts writes", timeout, () -> router.send(writes) == writes.size());
        }
        String[] read = Stream.concat(Stream.of("MGET"), keys.stream()).toArray(String[]::new);
        String expected = Collections.nCopies(keys.size(), '"' + value + '"').toString();
        try (RespClient murmur = murmur()) {
            migration().await("Murmur has caught up", () -> {
                try {
                    return murmur.execute(read).equals(expected);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    /** Runs {@code migrate verify}, and returns its output. */
    String verify(int expectedStatus) throws IOException {
        return launch(List.of("verify"), 0).awaitExit(expectedStatus);
    }

    /** Runs {@code migrate cut-over} with more options, and returns as soon as clients may switch. */
    MigrateProcess cutOver(String... options) throws IOException {
        return switchClients("cut-over", options);
    }

    /** Runs {@code migrate roll-back}, and returns as soon as clients may switch. */
    MigrateProcess rollBack() throws IOException {
        return switchClients("roll-back");
    }

    private MigrateProcess switchClients(String step, String... options) throws IOException {
        // A busy machine may need longer than the default. LargeMigrationTest checks the length of the pause.
        List<String> arguments = new ArrayList<>(List.of(step, "--max-pause", "60"));
        Collections.addAll(arguments, options);
        MigrateProcess cutOver = launch(arguments, 0);
        cutOver.awaitOutput("clients may switch now");
        return cutOver;
    }

    /**
     * Asserts that the source and Murmur have the same data, and returns the number of keys.
     *
     * @param ignoredPrefixes of the keys that are not compared
     */
    int assertEqual(String... ignoredPrefixes) throws IOException {
        KeyspaceSnapshot expected = source.snapshot();
        KeyspaceSnapshot actual = KeyspaceSnapshot.of(target.redisPort());
        for (String prefix : ignoredPrefixes) {
            expected.without(prefix);
            actual.without(prefix);
        }
        assertThat(expected.differences(actual))
                .as("differences, as source <> Murmur; %s", migration())
                .isEmpty();
        return expected.size();
    }

    /** Reads the accounts from Murmur until it has seen that many states, and asserts that each sum is zero. */
    void assertTransactionsAreAtomic(int states) throws IOException {
        List<List<String>> read = List.of(
                List.of("MULTI"),
                List.of("GET", MixedData.ACCOUNTS.getFirst()),
                List.of("GET", MixedData.ACCOUNTS.getLast()),
                List.of("EXEC"));
        List<Object> seen = new ArrayList<>();
        try (RespClient murmur = murmur()) {
            migration().await("the accounts have changed " + states + " times", () -> {
                try {
                    Object reply = Objects.requireNonNull(murmur.pipeline(read).getLast());
                    assertThat(reply).isInstanceOf(List.class);
                    List<?> balances = (List<?>) reply;
                    assertThat(balances.stream()
                                    .filter(Objects::nonNull)
                                    .mapToLong(balance -> Long.parseLong((String) balance))
                                    .sum())
                            .as("the sum of %s", balances)
                            .isZero();
                    if (!seen.contains(balances)) {
                        seen.add(balances);
                    }
                    return seen.size() > states;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    @Override
    public void close() {
        processes.forEach(MigrateProcess::close);
        source.close();
    }

    /** Starts three node processes to migrate to. */
    static NodeProcesses startNodes(String... jvmOptions) throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory(Files.createDirectories(FOLDER), "nodes-");
        return NodeProcesses.builder(folder, 3)
                .defaultShards()
                .jvmOptions(jvmOptions)
                .start();
    }

    /** Returns the ports of the first node. */
    static Target target(NodeProcesses nodes) {
        return new Target(nodes.httpPort(0), nodes.respPort(0));
    }
}
