package io.murmur.benchmarks.rdb;

import com.google.common.io.MoreFiles;
import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.BuildOptions;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures {@code murmur import} of a file that Redis has written, into nodes that have just started. */
@Command(
        name = "import",
        sortOptions = false,
        description = {
            "Measure the time that murmur import needs for keys of all types. Needs redis-server and Linux.",
            "Exits with 1 if it took more than a quarter of the baseline's time."
        })
public final class RdbImportCommand extends Benchmark {

    private static final double MAX_RATIO_TO_BASELINE = 0.25;

    /** Lets the nodes finish the work that they do after acknowledging a write, which counts as CPU time. */
    private static final int SETTLE_SECONDS = 2;

    private static final double CLOCK_TICKS_PER_SECOND = 100;

    /**
     * Creates the keys: 50 % strings, 20 % hashes, 10 % each lists and sets, and 5 % each sorted sets and streams. One
     * in 33 has more than 4 KiB, and a third has a TTL.
     */
    private static final String FILL = """
            math.randomseed(1)
            local function text(min, max)
              local part = redis.sha1hex(math.random())
              return string.sub(string.rep(part, max / 40 + 1), 1, math.random(min, max))
            end
            for i = 1, tonumber(ARGV[1]) do
              local key, kind, isLarge = 'key:' .. i, i % 20, i % 33 == 0
              if kind < 10 then
                redis.call('SET', key, isLarge and text(5000, 20000) or text(20, 500))
              else
                for n = 1, isLarge and math.random(200, 500) or math.random(2, 20) do
                  if kind < 14 then redis.call('HSET', key, 'field' .. n, text(10, 40))
                  elseif kind < 16 then redis.call('RPUSH', key, text(10, 40))
                  elseif kind < 18 then redis.call('SADD', key, text(10, 40))
                  elseif kind < 19 then redis.call('ZADD', key, math.random(1000000), text(10, 40))
                  else redis.call('XADD', key, n, 'event', text(10, 40)) end
                end
              end
              if math.random(3) == 1 then redis.call('EXPIRE', key, math.random(10000, 100000)) end
            end
            return 'filled'
            """;

    @Option(names = "--keys", defaultValue = "200000", description = "number of keys (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(
            names = "--rounds",
            defaultValue = "3",
            description = "imports for each build, in turns (default: ${DEFAULT-VALUE})")
    private int rounds;

    @Mixin
    private BuildOptions builds = new BuildOptions();

    /** The duration of an import, and the CPU time of the command and of all nodes, in seconds. */
    private record Times(double elapsed, double toolCpu, double nodesCpu) {

        static final Times ZERO = new Times(0, 0, 0);

        double cpu() {
            return toolCpu + nodesCpu;
        }

        Times plus(Times other) {
            return new Times(elapsed + other.elapsed, toolCpu + other.toolCpu, nodesCpu + other.nodesCpu);
        }
    }

    @Override
    protected Results prepare() throws IOException {
        require(keys > 0 && rounds > 0, "--keys and --rounds must be at least 1");
        return newPage("Import");
    }

    private Path createDump() throws IOException {
        Path folder = Files.createTempDirectory("murmur-bench-import");
        closeAtEnd(() -> MoreFiles.deleteRecursively(folder));
        try (OriginalRedis redis = OriginalRedis.start(Path.of("redis-server"), folder)) {
            String port = String.valueOf(redis.port());
            String output = Processes.run("redis-cli", "-p", port, "EVAL", FILL, "0", "" + keys)
                    + Processes.run("redis-cli", "-p", port, "SAVE");
            if (!output.lines().toList().equals(List.of("filled", "OK"))) {
                throw new IOException("Redis could not create the file: " + output);
            }
        }
        return folder.resolve("dump.rdb");
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        Path dump = createDump();
        page.line("");
        page.line(String.format(Locale.ROOT, "%,d keys in a file of %,.0f MB.", keys, Files.size(dump) / 1e6));
        page.header("round", "build", "seconds", "CPU seconds: command", "CPU seconds: nodes");
        Build baseline = builds.baseline();
        Times own = Times.ZERO;
        Times base = Times.ZERO;
        for (int round = 1; round <= rounds; round++) {
            own = own.plus(report(page, round, Build.CURRENT, measure(Build.current(), dump)));
            if (baseline != null) {
                base = base.plus(report(page, round, Build.BASELINE, measure(baseline, dump)));
            }
        }
        if (baseline != null) {
            page.line("");
            page.line(String.format(
                    Locale.ROOT,
                    "Ratio to the baseline: %.2f of the time, and %.2f of the CPU time.",
                    own.elapsed() / base.elapsed(),
                    own.cpu() / base.cpu()));
        }
        return baseline == null || own.elapsed() <= MAX_RATIO_TO_BASELINE * base.elapsed();
    }

    private Times measure(Build build, Path dump) throws IOException, InterruptedException {
        try (LocalCluster nodes = cluster().start(build)) {
            String launcher = build.launcher().toString();
            String http = nodes.host(0) + ":" + nodes.httpPort(0);
            List<ProcessHandle> processes = ClusterOptions.processes(nodes);
            double nodesBefore = Counters.cpuSeconds(processes);
            double toolBefore = cpuSecondsOfEndedChildren();
            long startNanos = System.nanoTime();
            String output = Processes.run(launcher, "import", dump.toString(), "--http", http);
            double elapsed = (System.nanoTime() - startNanos) / 1e9;
            if (!output.contains(keys + " keys were written")) {
                throw new IOException("the import of " + launcher + " failed: " + output);
            }
            TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
            return new Times(
                    elapsed, cpuSecondsOfEndedChildren() - toolBefore, Counters.cpuSeconds(processes) - nodesBefore);
        }
    }

    /** Returns the sum of {@code cutime} and {@code cstime}, which are fields 16 and 17 in proc_pid_stat(5). */
    private static double cpuSecondsOfEndedChildren() throws IOException {
        String[] fields = Files.readString(Path.of("/proc/self/stat")).split(" ", -1);
        return (Long.parseLong(fields[15]) + Long.parseLong(fields[16])) / CLOCK_TICKS_PER_SECOND;
    }

    private static Times report(Results page, int round, String build, Times times) {
        page.row(round, build, format(times.elapsed()), format(times.toolCpu()), format(times.nodesCpu()));
        Map<String, Object> fact = new LinkedHashMap<>();
        fact.put("round", round);
        fact.put("build", build);
        fact.put("seconds", times.elapsed());
        fact.put("toolCpuSeconds", times.toolCpu());
        fact.put("nodesCpuSeconds", times.nodesCpu());
        page.fact(fact);
        return times;
    }

    private static String format(double seconds) {
        return String.format(Locale.ROOT, "%.1f", seconds);
    }
}
