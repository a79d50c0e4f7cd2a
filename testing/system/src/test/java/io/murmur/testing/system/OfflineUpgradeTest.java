package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.fixtures.FileHashes;
import io.murmur.fixtures.PreviousRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.model.ring.ClusterVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Upgrades processes of 0.4.0, which cannot run together with this build, and makes the mistakes
 * that an operator could make. Logs are in {@code target/offline-upgrade}.
 */
@Tag("upgrade")
class OfflineUpgradeTest {

    private static final int NODES = 3;
    private static final Path FOLDER = Path.of("target", "offline-upgrade");
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private final String[] classPaths = new String[NODES];
    private final NodeProcesses cluster = NodeProcesses.builder(FOLDER, NODES)
            .settings("partitions=16")
            .command(this::withClassPath)
            .build();

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void keepsReleasesApartAndRefusesRollback() throws Exception {
        PreviousRelease release = PreviousRelease.of("0.4.0");
        Arrays.fill(classPaths, release.classPath());
        cluster.checkPorts();
        cluster.prepareFolder();
        cluster.startAndAwaitReady();
        assertThat(redis(0, "SET before value")).isEqualTo("OK");

        // The other nodes are still running, and must continue without the upgraded one.
        stopNode(0);
        start(0, CLASS_PATH);
        for (String name : List.of("b", "c")) {
            String rejection =
                    "'%s' has cluster version %d, and 'a' has %d; they cannot run together, so stop all nodes"
                            .formatted(name, release.clusterVersion(), ClusterVersion.CURRENT);
            Nodes.await(
                    "both nodes log the rejection",
                    () -> log("a").contains(rejection) && log(name).contains(rejection));
        }
        assertThat(redis(1, "SET during value")).isEqualTo("OK");
        assertThat(redis(2, "GET during")).isEqualTo("\"value\"");
        assertThat(redis(0, "SET rejected value")).startsWith("(error)");

        stopNode(0);
        Map<Path, Integer> upgraded = FileHashes.of(cluster.dataFolder(0));
        start(0, release.classPath());
        assertThat(cluster.process(0).waitFor()).isNotZero();
        assertThat(log("a"))
                .contains("the data directory has cluster version " + ClusterVersion.CURRENT + ", which is newer");
        assertThat(FileHashes.of(cluster.dataFolder(0))).isEqualTo(upgraded);

        stopNode(1);
        stopNode(2);
        for (int node : List.of(2, 0, 1)) {
            start(node, CLASS_PATH);
        }
        cluster.awaitReady();
        for (int node = 0; node < NODES; node++) {
            int coordinator = node;
            Nodes.await(
                    "all replicas answer",
                    () -> redis(coordinator, "MURMUR WITH LEVEL all MGET before during")
                            .equals("[\"value\", \"value\"]"));
        }
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void protectsClusterThatHasTheDefaultSeedAndLevels() throws Exception {
        Arrays.fill(classPaths, PreviousRelease.of("0.4.0").classPath());
        AtomicBoolean hasSeeds = new AtomicBoolean();
        try (NodeProcesses grown = NodeProcesses.builder(FOLDER.resolveSibling("offline-upgrade-grown"), 1)
                .newcomers(NODES - 1)
                .settings("partitions=16", "caches=default,pages:read=one,local:write=each_quorum")
                .command((node, command) -> {
                    List<String> words = withClassPath(node, command);
                    if (node == 0 && !hasSeeds.get()) {
                        words.subList(words.indexOf("--seed"), words.indexOf("--seed") + 2)
                                .clear();
                    }
                    return words;
                })
                .start()) {
            grown.restart(1);
            grown.restart(2);
            IntStream.range(0, NODES).forEach(grown::kill);

            Arrays.fill(classPaths, CLASS_PATH);
            grown.start(0);
            assertThat(grown.process(0).waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(grown.process(0).exitValue()).isEqualTo(2);
            hasSeeds.set(true);
            grown.start(1);
            grown.restart(0);

            assertThat(Objects.requireNonNull(grown.getJson(0, "/caches")).path("caches"))
                    .map(cache -> cache.path("name").asText() + " "
                            + cache.path("read").asText() + " "
                            + cache.path("write").asText())
                    .containsExactly("default QUORUM QUORUM", "pages ONE QUORUM", "local LOCAL_QUORUM EACH_QUORUM");
        }
    }

    private List<String> withClassPath(int node, List<String> command) {
        List<String> words = new ArrayList<>(command);
        words.set(words.indexOf("-cp") + 1, classPaths[node]);
        return words;
    }

    private void start(int node, String classPath) throws IOException {
        classPaths[node] = classPath;
        cluster.start(node);
    }

    private void stopNode(int node) throws InterruptedException {
        cluster.process(node).destroy();
        cluster.process(node).waitFor();
    }

    private String redis(int node, String command) throws IOException {
        try (RespClient redis = new RespClient(cluster.respPort(node))) {
            return redis.run(command);
        }
    }

    private static String log(String name) throws IOException {
        return Files.readString(FOLDER.resolve(name + ".log"));
    }
}
