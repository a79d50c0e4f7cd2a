package io.murmur.benchmarks.failover;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** Options of the nodes that are called, and of what happens to them meanwhile. */
final class FaultOptions {

    @Option(
            names = "--minutes",
            defaultValue = "600",
            description = "no more faults after so long, however few calls were made (default: ${DEFAULT-VALUE})")
    private int minutes;

    @Option(names = "--quick", description = "each fault once, which takes two minutes, however few calls that makes")
    private boolean quick;

    @Option(
            names = "--faults",
            paramLabel = "NAME",
            split = ",",
            description = "of kill, freeze, cut and move (default: ${DEFAULT-VALUE})")
    private List<Fault> faults = List.of(Fault.values());

    @Option(
            names = "--rest",
            paramLabel = "SECONDS",
            defaultValue = "10",
            description = "after each fault, when all nodes are ready (default: ${DEFAULT-VALUE})")
    private int restSeconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "20",
            description = "of calls that are not judged (default: ${DEFAULT-VALUE})")
    private int warmUpSeconds;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "a setting for every node; repeatable")
    private List<String> settings = List.of();

    @Option(
            names = "--data",
            paramLabel = "FOLDER",
            defaultValue = ".murmur/failover",
            description = "where the nodes keep their data; emptied first (default: ${DEFAULT-VALUE})")
    private Path data = Path.of(".murmur", "failover");

    /**
     * Starts the nodes.
     *
     * @param out where it is told what happens to them
     */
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

    long nanos() {
        return TimeUnit.MINUTES.toNanos(minutes);
    }

    void rest() throws InterruptedException {
        TimeUnit.SECONDS.sleep(restSeconds);
    }

    void warmUp() throws InterruptedException {
        TimeUnit.SECONDS.sleep(warmUpSeconds);
    }

    /** Returns whether each fault happens once. */
    boolean isQuick() {
        return quick;
    }

    /** Returns what there is to tell of: the time before the first fault, and the faults. */
    List<String> acts() {
        return Stream.concat(
                        Stream.of(FaultyNodes.WARM_UP, FaultyNodes.REST),
                        faults.stream().map(Fault::title))
                .toList();
    }
}
