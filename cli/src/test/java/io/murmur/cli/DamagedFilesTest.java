package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.SampleValues;
import io.murmur.fixtures.Scale;
import io.murmur.node.IdentityTest;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages each kind of file of node a in each way, with real processes. Only a and b have the latest writes, and b is
 * down, so an undetected loss causes a wrong result.
 */
@Tag("faults")
@Tag("scale")
@Timeout(3_600)
class DamagedFilesTest {
    private static final int KEYS = 40;

    /** Fills several memtables, so that the first keys are in SSTables and the last only in the commit log. */
    private static final String PADDING = SampleValues.text(1, 85_000);

    private enum Fault {
        DELETED,
        SHORTENED,
        CORRUPTED,
        OUTDATED
    }

    @TempDir
    Path folder = Path.of("");

    @Test
    void nodeRebuildsOrRefusesButReturnsNoWrongValue() throws Exception {
        try (NodeProcesses cluster = AllKilledTest.cluster(folder)) {
            write(cluster, "old");
            cluster.kill(0);
            IdentityTest.copy(cluster.dataFolder(0), folder.resolve("older"));
            cluster.start(0);
            cluster.awaitReady(0);
            cluster.kill(2);
            write(cluster, "new");
            IntStream.range(0, 2).forEach(cluster::kill);
            for (int node = 0; node < 3; node++) {
                IdentityTest.copy(cluster.dataFolder(node), folder.resolve("latest-" + node));
            }

            Set<String> kinds = new LinkedHashSet<>(List.of("log/*.log"));
            files(cluster.dataFolder(0)).forEach(file -> kinds.add(kindOf(file)));
            for (String kind : List.copyOf(kinds).subList(0, Scale.of(1, kinds.size()))) {
                for (Fault fault : Arrays.copyOf(Fault.values(), Scale.of(1, Fault.values().length))) {
                    System.out.print(kind + " " + fault + ": ");
                    for (int node = 0; node < 3; node++) {
                        cluster.kill(node);
                        MoreFiles.deleteRecursively(cluster.dataFolder(node), RecursiveDeleteOption.ALLOW_INSECURE);
                        IdentityTest.copy(folder.resolve("latest-" + node), cluster.dataFolder(node));
                    }
                    damage(cluster.dataFolder(0), kind, fault);
                    System.out.println(startAndVerify(cluster));
                }
            }
        }
    }

    private static void write(NodeProcesses cluster, String value) {
        try (MurmurClient client = cluster.client()) {
            IntStream.range(0, KEYS).forEach(key -> TestCluster.strings(client).put("key" + key, value + PADDING));
        }
    }

    private static List<Path> files(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            return files.filter(Files::isRegularFile)
                    .map(data::relativize)
                    .sorted()
                    .toList();
        }
    }

    private static String kindOf(Path file) {
        return file.startsWith("hints") ? "hints/*" : file.toString().replaceAll("\\d+", "*");
    }

    private void damage(Path data, String kind, Fault fault) throws IOException {
        for (Path name : files(data)) {
            if (kindOf(name).equals(kind)) {
                Path file = data.resolve(name);
                Path older = folder.resolve("older").resolve(name);
                byte[] bytes = Files.readAllBytes(file);
                Files.delete(file);
                if (fault == Fault.SHORTENED) {
                    Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
                } else if (fault == Fault.CORRUPTED) {
                    IntStream.range(bytes.length / 3, bytes.length / 2).forEach(at -> bytes[at] ^= 0x55);
                    Files.write(file, bytes);
                } else if (fault == Fault.OUTDATED && Files.exists(older)) {
                    Files.copy(older, file);
                }
            }
        }
    }

    /** Starts a and c, and then b. Returns how a has reacted. */
    private static String startAndVerify(NodeProcesses cluster) throws Exception {
        cluster.start(0);
        cluster.start(2);
        Await.until("c has compared its clock", () -> {
            String health = health(cluster, 2);
            return health != null && !health.contains("clock");
        });
        try (MurmurClient client = cluster.client()) {
            Await.until("a serves or reports a problem", () -> readsAll(client) || problem(cluster) != null);
            String problem = problem(cluster);
            if (problem == null || problem.contains("being rebuilt")) {
                cluster.start(1);
                cluster.awaitReady(0);
                cluster.kill(1);
                Await.until("a and c have all keys", () -> readsAll(client));
            }
            return problem == null ? "serves" : problem;
        }
    }

    private static @Nullable String problem(NodeProcesses cluster) {
        if (!cluster.isRunning(0)) {
            assertThat(cluster.process(0).exitValue()).isNotZero();
            return "refuses to start";
        }
        String health = String.valueOf(health(cluster, 0));
        return health.contains("being rebuilt") || health.contains("empty data directory") ? health : null;
    }

    private static @Nullable String health(NodeProcesses cluster, int node) {
        try {
            return cluster.getText(node, "/health/ready");
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Verifies each value that can be read, and returns whether all can. */
    private static boolean readsAll(MurmurClient client) {
        try {
            for (int key = KEYS - 1; key >= 0; key--) {
                assertThat(TestCluster.strings(client).get("key" + key).map(value -> value.substring(0, 3)))
                        .contains("new");
            }
            return true;
        } catch (MurmurException e) {
            return false;
        }
    }
}
