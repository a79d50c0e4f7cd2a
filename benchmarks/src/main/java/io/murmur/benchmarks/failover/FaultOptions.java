package io.murmur.benchmarks.failover;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** Command-line options for the cluster and the fault schedule of {@code bench failover}. */
final class FaultOptions {

    @Option(
            names = "--minutes",
            defaultValue = "600",
            description = "time limit, even if --calls is not reached (default: ${DEFAULT-VALUE})")
    private int minutes;

    @Option(names = "--quick", description = "inject each fault once, ignoring --calls; takes two minutes")
    private boolean quick;

    @Option(
            names = "--faults",
            paramLabel = "NAME",
            split = ",",
            description = "faults to inject: kill, freeze, cut, move (default: ${DEFAULT-VALUE})")
    private List<Fault> faults = List.of(Fault.values());

    @Option(
            names = "--rest",
            paramLabel = "SECONDS",
            defaultValue = "10",
            description = "time between recovery and the next fault (default: ${DEFAULT-VALUE})")
    private int restSeconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "20",
            description = "warm-up time, in which errors and delays are tolerated (default: ${DEFAULT-VALUE})")
    private int warmUpSeconds;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "a setting for every node; repeatable")
    private List<String> settings = List.of();

    @Option(
            names = "--data",
            paramLabel = "FOLDER",
            defaultValue = ".murmur/failover",
            description = "data directory of the nodes; emptied first (default: ${DEFAULT-VALUE})")
    private Path data = Path.of(".murmur", "failover");

    /** Starts the nodes. Progress messages go to {@code out}. */
    FaultyNodes start(PrintWriter out) throws IOException, InterruptedException {
        if (restSeconds < 0 || warmUpSeconds < 0) {
            throw new IOException("--rest and --warmup must not be negative");
        }
        List<String> flags = new ArrayList<>();
        settings.forEach(setting -> flags.addAll(List.of("--set", setting)));
        return new FaultyNodes(this, data, flags, out);
    }

    Path data() {
        return data;
    }

    List<Fault> faults() {
        return faults;
    }

    long timeLimitNanos() {
        return TimeUnit.MINUTES.toNanos(minutes);
    }

    void rest() throws InterruptedException {
        TimeUnit.SECONDS.sleep(restSeconds);
    }

    void warmUp() throws InterruptedException {
        TimeUnit.SECONDS.sleep(warmUpSeconds);
    }

    boolean isQuick() {
        return quick;
    }

    /** Returns the names of the reported phases: warm-up, no fault, and each fault. */
    List<String> phases() {
        return Stream.concat(
                        Stream.of(FaultyNodes.WARM_UP, FaultyNodes.REST),
                        faults.stream().map(Fault::title))
                .toList();
    }
}
