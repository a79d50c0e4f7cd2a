package io.murmur.benchmarks;

import io.murmur.benchmarks.driver.ClosedLoop;
import io.murmur.benchmarks.driver.LoadStatistics;
import io.murmur.benchmarks.driver.Target;
import io.murmur.benchmarks.driver.Workload;
import io.murmur.benchmarks.driver.Workload.Operation;
import io.murmur.client.CallOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Load that writes many times the budget of a cache: memory, disk and latency have to stay as they are. */
@Command(
        name = "bounded",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Write new keys without end into a cache with a budget, and report each minute what the nodes take of memory and disk, and how"
                    + " long writes take.",
            "Exit code 0: ten times the budget was written, no write failed, and the last third needed no more than the second: a fifth of memory"
                    + " and half of disk and p99 are allowed for chance."
        },
        footer = {"", "Example: ./murmur bench bounded --minutes 10"})
final class BoundedLoad implements Callable<Integer> {

    private static final int TIMES_THE_BUDGET = 10;
    private static final int KEY_BYTES = 24;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--minutes", defaultValue = "10", description = "at least 3 (default: ${DEFAULT-VALUE})")
    private int minutes;

    @Option(
            names = "--max-mib",
            defaultValue = "32",
            description = "MiB that each node may hold of the cache (default: ${DEFAULT-VALUE})")
    private int maxMebibytes;

    @Option(names = "--value-bytes", defaultValue = "1000", description = "of each value (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(names = "--in-flight", defaultValue = "16", description = "writes at once (default: ${DEFAULT-VALUE})")
    private int inFlight;

    @Option(
            names = "--memory-mib",
            description =
                    "limit of memory for each node, as in a container, with a full page cache; needs root (default: none)")
    private int memoryMebibytes;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    /** A minute of it; memory and disk are those of the node that takes most. */
    private record Minute(long writes, long failed, double p99Millis, long residentBytes, long diskBytes) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (minutes < 3 || maxMebibytes < 1 || inFlight < 1) {
            throw new IOException("--minutes must be at least 3, --max-mib and --in-flight at least 1");
        }
        List<String> settings = new ArrayList<>(cluster.settings);
        settings.add("caches=default:max-bytes=" + maxMebibytes + "MiB");
        cluster.settings = settings;
        List<Minute> all = new ArrayList<>();
        try (MemoryLimits limits =
                        memoryMebibytes > 0 ? new MemoryLimits(cluster.nodes, memoryMebibytes, cluster.data) : null;
                LocalCluster nodes = limits == null ? cluster.start() : cluster.start(limits);
                Target target = new MurmurTarget(
                        ClusterOptions.connect(ClusterOptions.addresses(nodes)),
                        CallOptions.at(ConsistencyLevel.QUORUM),
                        CallOptions.at(ConsistencyLevel.QUORUM))) {
            Supplier<@Nullable Operation> keys = new Workload(
                            Integer.MAX_VALUE, KEY_BYTES, valueBytes, 0, Workload.Distribution.UNIFORM, 1)
                    .preload();
            for (int minute = 0; minute < minutes; minute++) {
                all.add(minute(nodes, target, keys));
            }
        }
        return report(all) ? 0 : 1;
    }

    private Minute minute(LocalCluster nodes, Target target, Supplier<@Nullable Operation> keys)
            throws IOException, InterruptedException {
        ClosedLoop loop = new ClosedLoop(target, keys, inFlight);
        loop.measure(true);
        var ended = loop.start();
        TimeUnit.MINUTES.sleep(1);
        loop.stop();
        LoadStatistics seen = ended.join();
        long resident = 0;
        long disk = 0;
        for (int node = 0; node < nodes.size(); node++) {
            resident = Math.max(
                    resident, ProcessMemory.of(nodes.process(node).toHandle()).residentBytes());
            disk = Math.max(disk, bytesOf(cluster.data.resolve(LocalCluster.name(node))));
        }
        return new Minute(
                seen.operations(),
                seen.errorCount(),
                seen.writeMicros().getValueAtPercentile(99) / 1e3,
                resident,
                disk);
    }

    /** Files come and go meanwhile. */
    private static long bytesOf(Path folder) throws IOException {
        long bytes = 0;
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                bytes += Files.isRegularFile(file) ? Files.size(file) : 0;
            }
        } catch (NoSuchFileException | java.io.UncheckedIOException e) {
            return bytesOf(folder);
        }
        return bytes;
    }

    private boolean report(List<Minute> all) throws IOException {
        Results page = new Results(
                spec.commandLine().getOut(),
                "A cache with a budget, under writes without end",
                String.join(" ", spec.commandLine().getParseResult().originalArgs()),
                "three nodes; " + maxMebibytes + " MiB of the cache on each; new keys, values of " + valueBytes
                        + " bytes, at QUORUM");
        page.header("minute", "writes", "failed", "p99, ms", "memory of a node, MiB", "disk of a node, MiB");
        long written = 0;
        long failed = 0;
        for (int minute = 0; minute < all.size(); minute++) {
            Minute one = all.get(minute);
            written += one.writes * (KEY_BYTES + valueBytes);
            failed += one.failed;
            page.row(
                    minute + 1,
                    String.format(Locale.ROOT, "%,d", one.writes),
                    one.failed,
                    String.format(Locale.ROOT, "%.1f", one.p99Millis),
                    one.residentBytes >> 20,
                    one.diskBytes >> 20);
            page.fact(facts(minute + 1, one));
        }
        double times = written / (double) ((long) maxMebibytes << 20);
        page.line("");
        page.line(String.format(Locale.ROOT, "%.1f times the budget was written.", times));
        page.write(results.folder(), "bounded");
        return times >= TIMES_THE_BUDGET
                && failed == 0
                && growth(all, Minute::residentBytes) <= 1.2
                && growth(all, Minute::diskBytes) <= 1.5
                && growth(all, Minute::p99Millis) <= 1.5;
    }

    /** Returns how many times as much the last third of the time has needed as the second, on average. */
    private static double growth(List<Minute> all, ToDoubleFunction<Minute> what) {
        int third = all.size() / 3;
        return mean(all.subList(all.size() - third, all.size()), what) / mean(all.subList(third, 2 * third), what);
    }

    private static double mean(List<Minute> some, ToDoubleFunction<Minute> what) {
        return some.stream().mapToDouble(what).average().orElseThrow();
    }

    private static Map<String, Object> facts(int minute, Minute one) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("benchmark", "bounded");
        facts.put("minute", minute);
        facts.put("writes", one.writes);
        facts.put("failed", one.failed);
        facts.put("p99Millis", one.p99Millis);
        facts.put("residentBytes", one.residentBytes);
        facts.put("diskBytes", one.diskBytes);
        return facts;
    }
}
