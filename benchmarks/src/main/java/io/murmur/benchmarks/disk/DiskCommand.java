package io.murmur.benchmarks.disk;

import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.BuildOptions;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.driver.Workload;
import io.murmur.benchmarks.driver.Workload.Distribution;
import io.murmur.benchmarks.driver.Workload.Operation;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/** Measures the bytes that a node writes to disk in a bulk load, and in the compactions that later reads cause. */
@Command(
        name = "disk",
        sortOptions = false,
        description = {
            "Measure the bytes that a node writes to disk while new keys are loaded.",
            "Waits for flushes and compactions, reads random keys, and waits again. Exits with 1 if the load wrote"
                    + " more than half of the baseline's bytes."
        })
public final class DiskCommand extends Benchmark {

    private static final double MAX_RATIO_TO_BASELINE = 0.5;
    private static final int KEY_BYTES = 20;
    private static final int CONNECTIONS = 32;

    @Option(names = "--keys", defaultValue = "5000000", description = "number of keys (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(names = "--value-bytes", defaultValue = "200", description = "value size (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(
            names = "--pipeline",
            defaultValue = "16",
            description = "commands per pipeline (default: ${DEFAULT-VALUE})")
    private int pipeline;

    @Option(
            names = "--reads",
            defaultValue = "1000000",
            description = "reads after the load (default: ${DEFAULT-VALUE})")
    private int reads;

    @Option(
            names = "--full-cache",
            description = "instead measure the disk space of a full cache of 64 MiB; needs redis-benchmark")
    private boolean isFullCache;

    @Mixin
    private BuildOptions builds = new BuildOptions();

    /** The usage of one build since its start, at the end of each phase. */
    private record Run(NodeUsage loaded, NodeUsage read) {}

    @Override
    protected Results prepare() throws IOException {
        require(
                keys > 0 && pipeline > 0 && reads >= 0 && valueBytes >= 0,
                "--keys and --pipeline must be at least 1, and --reads and --value-bytes at least 0");
        // Latency is not measured, and may be high on a busy machine.
        cluster().addDefaults("timeouts.write=30s", "timeouts.read=30s");
        return newPage("Bytes written to disk");
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        if (isFullCache) {
            measureFullCache(page);
            return true;
        }
        Map<String, Run> runs = new LinkedHashMap<>();
        for (Build build : builds.all()) {
            runs.put(build.name(), measure(build));
        }
        report(page, runs);
        double[] written = runs.values().stream()
                .mapToDouble(run -> run.loaded().written())
                .toArray();
        return builds.baseline() == null || written[0] <= MAX_RATIO_TO_BASELINE * written[1];
    }

    private void measureFullCache(Results page) throws IOException, InterruptedException {
        page.header("build", "mean disk space of a node with a full cache of 64 MiB, MiB");
        for (Build build : builds.all()) {
            try (LocalCluster nodes = cluster().start(build)) {
                long bytes = FullCacheLoad.meanDiskBytes(nodes.respPort(0), nodes.dataFolder(0));
                page.row(build.name(), bytes >> 20);
                page.fact(Map.of("build", build.name(), "diskBytes", bytes));
            }
        }
    }

    private Run measure(Build build) throws IOException, InterruptedException {
        Workload workload = new Workload(keys, KEY_BYTES, valueBytes, 1, Distribution.UNIFORM, 1);
        try (LocalCluster nodes = cluster().start(build)) {
            NodeUsage empty = NodeUsage.of(nodes, cluster().data());
            send(nodes, workload.preload(), keys);
            NodeUsage loaded = NodeUsage.whenIdle(nodes, cluster().data());
            send(nodes, workload.mix(0), reads);
            return new Run(
                    loaded.since(empty),
                    NodeUsage.whenIdle(nodes, cluster().data()).since(empty));
        }
    }

    private void send(LocalCluster nodes, Supplier<@Nullable Operation> operations, int count)
            throws IOException, InterruptedException {
        AtomicInteger remaining = new AtomicInteger(count);
        Callable<Boolean> connection = () -> {
            try (Jedis redis = ClusterOptions.connectRedis(nodes.respPort(0))) {
                for (int left = remaining.getAndAdd(-pipeline); left > 0; left = remaining.getAndAdd(-pipeline)) {
                    sendPipeline(redis, operations, Math.min(left, pipeline));
                }
            }
            return true;
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS)) {
            for (Future<Boolean> done : threads.invokeAll(Collections.nCopies(CONNECTIONS, connection))) {
                done.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("a command failed: " + e.getCause(), e);
        }
    }

    private static void sendPipeline(Jedis redis, Supplier<@Nullable Operation> operations, int count)
            throws IOException {
        Pipeline commands = redis.pipelined();
        List<Supplier<?>> replies = new ArrayList<>();
        for (int command = 0; command < count; command++) {
            Operation operation = operations.get();
            if (operation instanceof Operation.Write write) {
                replies.add(commands.set(write.key(), write.value()));
            } else if (operation != null) {
                replies.add(commands.get(operation.key()));
            }
        }
        commands.sync();
        if (replies.stream().anyMatch(reply -> reply.get() == null)) {
            throw new IOException("a key that was loaded is missing");
        }
    }

    private void report(Results page, Map<String, Run> runs) {
        page.line("");
        page.line(String.format(
                Locale.ROOT,
                "%,d keys of %d + %d bytes (%,.0f MB), from %d connections in pipelines of %d; then %,d random reads.",
                keys,
                KEY_BYTES,
                valueBytes,
                keys * (double) (KEY_BYTES + valueBytes) / 1e6,
                CONNECTIONS,
                pipeline,
                reads));
        List<String> columns = new ArrayList<>(List.of("per node"));
        columns.addAll(runs.keySet());
        if (runs.size() > 1) {
            columns.add("ratio");
        }
        page.header(columns.toArray(String[]::new));
        row(page, runs, "load: MB written", run -> run.loaded().written() / 1e6);
        row(page, runs, "load: MB that reached the device", run -> run.loaded().device() / 1e6);
        row(page, runs, "load: MB of log records", run -> run.loaded().logged() / 1e6);
        row(page, runs, "load: MB of SSTables at the end", run -> run.loaded().tableBytes() / 1e6);
        row(page, runs, "load: SSTables at the end", run -> run.loaded().tables());
        row(page, runs, "load: CPU seconds", run -> run.loaded().cpuSeconds());
        row(page, runs, "load: peak resident MB", run -> run.loaded().peakResident() / 1e6);
        row(page, runs, "load and reads: MB written", run -> run.read().written() / 1e6);
        row(page, runs, "load and reads: SSTables at the end", run -> run.read().tables());
        row(page, runs, "load and reads: CPU seconds", run -> run.read().cpuSeconds());
    }

    private static void row(Results page, Map<String, Run> runs, String name, ToDoubleFunction<Run> figure) {
        List<String> cells = new ArrayList<>(List.of(name));
        Map<String, Object> fact = new LinkedHashMap<>(Map.of("row", name));
        runs.forEach((build, run) -> {
            cells.add(String.format(Locale.ROOT, "%,.0f", figure.applyAsDouble(run)));
            fact.put(build, figure.applyAsDouble(run));
        });
        double[] figures = runs.values().stream().mapToDouble(figure).toArray();
        if (figures.length > 1) {
            cells.add(String.format(Locale.ROOT, "%.2f", figures[0] / figures[1]));
        }
        page.row(cells.toArray());
        page.fact(fact);
    }
}
