package io.murmur.benchmarks.growth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.MemoryLimit;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Scale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three nodes with far more data than memory through an outage and a replacement, and checks that background work
 * reads little of that data.
 *
 * <p>At full scale, there are 50 million keys, each node is in a cgroup of 1 GiB, which needs root, and the requests last
 * 30 minutes. The test then writes their latencies to {@code target/growth.svg}. Otherwise the number of keys
 * and the duration are about a hundredth of these.
 */
@Tag("faults")
@Tag("scale")
class GrowthTest {

    private static final int BASE_PORT = 7801;

    /** Compactions rewrite all SSTables at about 500,000 keys, which must not make a repair read them all. */
    private static final int KEYS = Scale.of(500_000, 50_000_000);

    private static final int SECONDS = Scale.of(18, 1_800);
    private static final boolean IS_FULL = Scale.of(0, 1) == 1;

    /** The size that a scan counts for one entry. */
    private static final long ENTRY_BYTES = 210;

    @TempDir
    private Path folder;

    private final Closer resources = Closer.create();
    private final long startNanos = System.nanoTime();

    @AfterEach
    void stop() throws IOException {
        resources.close();
    }

    @Test
    void backgroundWorkFollowsTheChanges() throws IOException, InterruptedException {
        LoadedCluster cluster = new LoadedCluster(start());
        long dataBytes = KEYS * ENTRY_BYTES;
        CompactionSpace space = new CompactionSpace(cluster.nodes().dataFolder(0));
        resources.register(space::close);
        cluster.growTo(KEYS);
        cluster.awaitIdle();
        report("loaded %,d keys into %,d MB per node", KEYS, space.tableBytes() / 1_000_000);
        cluster.repair(false);

        long before = scannedBytes(cluster, 0);
        cluster.overwriteRandom(KEYS / 200);
        assertThat(cluster.repair(false)).isZero();
        report("a repair has read %,d bytes", scannedBytes(cluster, 0) - before);
        assertThat(scannedBytes(cluster, 0) - before).isLessThan(dataBytes / 10);

        LatencyPlot plot = new LatencyPlot();
        Traffic traffic = cluster.startTraffic(Scale.of(1, 60));
        try (traffic) {
            traffic.runUntil(SECONDS * 0.1);
            cluster.kill(2);
            traffic.runUntil(SECONDS * (0.1 + 1.0 / 3));
            plot.mark("node c down", SECONDS * 0.1, traffic.seconds());
            cluster.restartAndCatchUp(2);
            report(
                    "caught up after %.0f s of requests, having read %,d bytes",
                    traffic.seconds(), scannedBytes(cluster, 2));
            assertThat(scannedBytes(cluster, 2)).isLessThan(dataBytes / 2);

            traffic.runUntil(SECONDS * 0.55);
            double from = traffic.seconds();
            cluster.replace(1);
            plot.mark("node b replaced", from, traffic.seconds());
            report("replaced a node in %.0f s", traffic.seconds() - from);
            traffic.runUntil(SECONDS);
        }
        report(
                "p99 %.1f ms; the largest compaction had %,d MB",
                traffic.p99Millis(0, traffic.seconds()), space.maxBytes() / 1_000_000);
        Files.writeString(Path.of("target", "growth.svg"), plot.toSvg(traffic));
        assertThat(traffic.failures()).isEmpty();

        // The requests during the replacement may have left a write in a hint.
        cluster.repair(false);
        before = scannedBytes(cluster, 1);
        assertThat(cluster.repair(true)).as("differing partitions").isZero();
        report("a full comparison has found no difference");
        assertThat(scannedBytes(cluster, 1) - before).isGreaterThan(dataBytes * 9 / 10);
        assertThat(cluster.dbsize()).isEqualTo(KEYS);
        report("counted %,d keys", cluster.dbsize());
        assertThat(ClusterOptions.processes(cluster.nodes())).isNotEmpty().allMatch(ProcessHandle::isAlive);
    }

    private LocalCluster start() throws IOException, InterruptedException {
        List<MemoryLimit> limits = new ArrayList<>();
        for (int node = 0; IS_FULL && node < LoadedCluster.NODES; node++) {
            limits.add(MemoryLimit.create(LocalCluster.name(node), 1L << 30));
            resources.register(limits.getLast()::close);
        }
        LocalCluster.Hosts launcher = ClusterOptions.launchedFrom(Path.of(".."), List.of());
        LocalCluster.Hosts hosts = new LocalCluster.Hosts() {
            @Override
            public String address(int node) {
                return launcher.address(node);
            }

            @Override
            public List<String> run(int node, List<String> command) {
                return IS_FULL ? limits.get(node).wrap(launcher.run(node, command)) : command;
            }
        };
        List<String> flags = IS_FULL
                ? List.of()
                : List.of(
                        "--set=memory=512MiB",
                        "--set=storage.memtable-bytes=1MiB",
                        "--set=storage.log-segment-bytes=1MiB",
                        "--set=storage.row-cache-bytes=1MiB");
        LocalCluster nodes =
                new LocalCluster(folder, BASE_PORT, LoadedCluster.NODES, LoadedCluster.NODES, flags, List.of(), hosts);
        resources.register(nodes::close);
        nodes.startEmpty();
        return nodes;
    }

    private static long scannedBytes(LoadedCluster cluster, int node) throws IOException, InterruptedException {
        return cluster.await(node, "/anti-entropy", json -> true)
                .required("scannedBytes")
                .asLong();
    }

    private void report(String format, Object... arguments) {
        System.out.printf(
                "%5d s: %s%n",
                (System.nanoTime() - startNanos) / 1_000_000_000, String.format(Locale.ROOT, format, arguments));
    }
}
