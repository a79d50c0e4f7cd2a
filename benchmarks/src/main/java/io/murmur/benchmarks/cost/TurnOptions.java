package io.murmur.benchmarks.cost;

import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.benchmarks.common.RedisProcesses.Appending;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options that choose the servers to compare with, and the number and length of their turns. */
final class TurnOptions {
    /** The description of {@code --rows}, which each command declares with its own enum. */
    static final String ROWS = "rows to measure: ${COMPLETION-CANDIDATES} (default: all)";

    private static final int BASELINE_OFFSET = 100;
    private static final int PEER_OFFSET = 4000;

    @Option(
            names = "--warmup",
            paramLabel = "TURNS",
            description = "unmeasured passes through the loads (default: ${DEFAULT-VALUE})")
    private int warmupTurns;

    @Option(names = "--turns", description = "measurements per row and server (default: ${DEFAULT-VALUE})")
    private int turns;

    @Option(names = "--seconds", description = "time per measurement (default: ${DEFAULT-VALUE})")
    private double seconds;

    @Option(
            names = "--server",
            paramLabel = "PROGRAM",
            description = "the server to compare with, such as redis-server (default: ${DEFAULT-VALUE})")
    private String program = "valkey-server";

    @Option(names = "--baseline", paramLabel = "FOLDER", description = "another built checkout of Murmur to measure")
    private @Nullable Path baseline;

    /** Creates options with the given defaults. */
    TurnOptions(int warmupTurns, int turns, double seconds) {
        this.warmupTurns = warmupTurns;
        this.turns = turns;
        this.seconds = seconds;
    }

    void check() throws IOException {
        if (turns < 1 || !(seconds > 0) || warmupTurns < 0) {
            throw new IOException("--turns and --seconds must be more than 0, and --warmup must not be negative");
        }
        ClusterOptions.checkBaseline(baseline);
    }

    int warmupTurns() {
        return warmupTurns;
    }

    int turns() {
        return turns;
    }

    Duration time() {
        return Duration.ofNanos((long) Math.ceil(seconds * 1e9));
    }

    @Nullable
    Path baseline() {
        return baseline;
    }

    /** Returns null if there is no {@code --baseline}. */
    @Nullable
    LocalCluster startBaseline(ClusterOptions cluster) throws IOException, InterruptedException {
        return baseline == null ? null : cluster.startBuild(baseline, "baseline", BASELINE_OFFSET);
    }

    /** Starts one {@code --server}. Start the cluster first, because that empties the data directory. */
    RedisProcesses startPeer(ClusterOptions cluster, Appending appending) throws IOException, InterruptedException {
        int port = cluster.basePort() + PEER_OFFSET + (appending == Appending.ALWAYS ? 0 : 1);
        return RedisProcesses.one(program, cluster.data().resolve("peer-" + port), port, appending);
    }

    String peerVersion() throws IOException, InterruptedException {
        return RedisProcesses.output(List.of(program, "--version")).strip().replaceAll(" sha=.*", "");
    }

    /** Returns the name of a row in {@code --rows}. */
    static String rowName(Enum<?> row) {
        return row.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Lists the servers once per turn, reversing their order each time so that none benefits from its position. */
    static <T> List<T> alternate(List<T> servers, int turns) {
        List<T> order = new ArrayList<>();
        for (int turn = 0; turn < turns; turn++) {
            order.addAll(turn % 2 == 0 ? servers : servers.reversed());
        }
        return order;
    }
}
