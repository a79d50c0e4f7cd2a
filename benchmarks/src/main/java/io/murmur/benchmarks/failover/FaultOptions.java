package io.murmur.benchmarks.callers;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** Options of the nodes that are called, and of what happens to them meanwhile. */
public final class FaultOptions {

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
    private List<Fault> faults;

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
            defaultValue = ".murmur/callers",
            description = "where the nodes keep their data; emptied first (default: ${DEFAULT-VALUE})")
    private Path data = Path.of(".murmur", "callers");

    private FaultOptions(List<Fault> faults) {
        this.faults = faults;
    }

    /** Returns options by which all faults happen if nobody chooses. */
    static FaultOptions all() {
        return new FaultOptions(List.of(Fault.values()));
    }

    /** Returns options by which nodes are killed, frozen and cut off if nobody chooses, and keep their addresses. */
    public static FaultOptions withoutMoves() {
        return new FaultOptions(List.of(Fault.KILL, Fault.FREEZE, Fault.CUT));
    }

    /**
     * Starts the nodes.
     *
     * @param out where it is told what happens to them
     */
    public FaultyNodes start(PrintWriter out) throws IOException, InterruptedException {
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
    public boolean isQuick() {
        return quick;
    }

    /** Returns what there is to tell of: the time before the first fault, and the faults. */
    public List<String> acts() {
        return Stream.concat(
                        Stream.of(FaultyNodes.WARM_UP, FaultyNodes.REST),
                        faults.stream().map(fault -> fault.title))
                .toList();
    }
}
