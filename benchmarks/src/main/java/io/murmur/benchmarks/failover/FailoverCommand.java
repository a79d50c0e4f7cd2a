package io.murmur.benchmarks.failover;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.failover.Worker.Finding;
import io.murmur.benchmarks.failover.WriteGapProbe.Gap;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures the errors and delays that clients see while nodes are lost. */
@Command(
        name = "failover",
        sortOptions = false,
        description = {
            "Measure the errors and delays that clients see when a node is lost.",
            "The Java client, Lettuce and Jedis use their default settings while nodes are killed, paused, cut off and"
                    + " restarted at new addresses. Every reply and every acknowledged write is checked.",
            "Needs Linux and root, for network namespaces. Exits with 0 if no request failed, nothing was lost, and no"
                    + " key went without a write for more than 250 ms."
        },
        footer = {"", "Example: ./murmur bench failover --quick --faults kill"})
public final class FailoverCommand extends Subcommand {

    private static final long MAX_MILLIS_WITHOUT_WRITE = 250;

    private static final String MURMUR = "murmur";

    @Option(
            names = "--calls",
            defaultValue = "10000000",
            description = "repeat the faults until this many requests were sent (default: ${DEFAULT-VALUE})")
    private long calls;

    @Option(
            names = "--callers",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "murmur,lettuce,jedis",
            description = "clients to test (default: ${DEFAULT-VALUE})")
    private List<String> names = List.of();

    @Option(
            names = "--rate",
            defaultValue = "6000",
            description = "total requests per second (default: ${DEFAULT-VALUE})")
    private double rate;

    @Option(
            names = "--threads",
            defaultValue = "8",
            description = "threads per client (default: ${DEFAULT-VALUE}, the size of a Jedis pool)")
    private int threads;

    @Option(
            names = "--keys",
            defaultValue = "1000",
            description = "keys per thread for reads and plain writes (default: ${DEFAULT-VALUE})")
    private int keys;

    @Mixin
    private FaultOptions faults = new FaultOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    /** One client, with its worker threads and their results. */
    private record Load(
            String name,
            FailoverClient client,
            Map<String, PhaseStats> statsByPhase,
            Multiset<Finding> findings,
            List<Worker> workers,
            List<Thread> threads) {

        PhaseStats stats(String phase) {
            return statsByPhase.computeIfAbsent(phase, ignored -> new PhaseStats());
        }

        long calls() {
            return statsByPhase.values().stream().mapToLong(PhaseStats::calls).sum();
        }

        long failed() {
            return statsByPhase.entrySet().stream()
                    .filter(entry -> !entry.getKey().equals(FaultyNodes.WARM_UP))
                    .mapToLong(entry -> entry.getValue().failed())
                    .sum();
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (threads < 1 || keys < 1 || !(rate > 0)) {
            throw new IOException("--threads and --keys must be at least 1, --rate more than 0");
        }
        try (FaultyNodes nodes = faults.start(out())) {
            List<Load> loads = new ArrayList<>();
            for (String name : names) {
                loads.add(load(name, client(name, nodes), nodes));
            }
            WriteGapProbe probe = new WriteGapProbe(nodes.names(), nodes::phase, faults.data());
            try {
                nodes.injectFaults(
                        () -> sum(loads, Load::calls),
                        calls,
                        () -> text("%,d requests sent, %,d failed", sum(loads, Load::calls), sum(loads, Load::failed)));
                probe.stop();
                stop(loads);
                readBack(nodes, loads);
                return report(loads, probe) ? 0 : 1;
            } finally {
                loads.forEach(load -> load.client().close());
            }
        }
    }

    private static long sum(List<Load> loads, ToLongFunction<Load> part) {
        return loads.stream().mapToLong(part).sum();
    }

    private static FailoverClient client(String name, FaultyNodes nodes) throws IOException {
        return switch (name) {
            case MURMUR -> new MurmurFailoverClient(nodes.names());
            case "lettuce" -> new LettuceFailoverClient(nodes.redisNames());
            case "jedis" -> new JedisFailoverClient(nodes.redisNames());
            default -> throw new IOException("unknown client '" + name + "'; use murmur, lettuce or jedis");
        };
    }

    private Load load(String name, FailoverClient client, FaultyNodes nodes) {
        Load load = new Load(
                name,
                client,
                new ConcurrentHashMap<>(),
                ConcurrentHashMultiset.create(),
                new ArrayList<>(),
                new ArrayList<>());
        for (int number = 0; number < threads; number++) {
            Worker worker = new Worker(
                    name + "-" + number,
                    client,
                    keys,
                    rate / names.size() / threads,
                    () -> load.stats(nodes.phaseName()),
                    load.findings());
            load.workers().add(worker);
            load.threads().add(new Thread(worker, name + "-" + number));
        }
        load.threads().forEach(Thread::start);
        return load;
    }

    private static void stop(List<Load> loads) throws InterruptedException {
        loads.forEach(load -> load.workers().forEach(Worker::stop));
        for (Load load : loads) {
            for (Thread thread : load.threads()) {
                thread.join();
            }
        }
    }

    private void readBack(FaultyNodes nodes, List<Load> loads) {
        PrintWriter out = out();
        out.println("verifying all written keys");
        out.flush();
        // Connects by address, because the JVM may still have the old addresses of the names in its DNS cache.
        try (FailoverClient reader = new MurmurFailoverClient(nodes.addresses());
                ExecutorService pool = Executors.newFixedThreadPool(threads)) {
            loads.stream()
                    .flatMap(load -> load.workers().stream())
                    .map(worker -> CompletableFuture.runAsync(() -> worker.readBack(reader), pool))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private boolean report(List<Load> loads, WriteGapProbe probe) throws IOException {
        PrintWriter out = out();
        Results page = new Results(
                out,
                "Failover behaviour",
                String.join(" ", arguments()),
                "Murmur's Java client, Lettuce and Jedis with their default settings");
        page.header(
                "fault",
                "client",
                "requests",
                "failed",
                "max latency, ms",
                "max write gap per key, ms",
                "excluding disk stalls");
        List<String> phases = faults.phases();
        boolean passed = true;
        for (String each : phases) {
            for (Load load : loads) {
                PhaseStats stats = load.stats(each);
                Gap gap = probe.longest(each);
                page.row(
                        each,
                        load.name(),
                        text("%,d", stats.calls()),
                        text("%,d", stats.failed()),
                        text("%,d", TimeUnit.NANOSECONDS.toMillis(stats.longestNanos())),
                        text("%,d (ended %.1f s into the phase)", gap.millis(), gap.endedAfterMillis() / 1000.0),
                        text("%,d", probe.longestWithoutStalls(each).millis()));
                page.fact(fields(each, load, stats, gap));
            }
            passed &= each.equals(FaultyNodes.WARM_UP) || probe.longest(each).millis() <= MAX_MILLIS_WITHOUT_WRITE;
        }
        page.header(
                "client", "keys verified", "lost", "undercounted", "counted twice", "false conflicts", "double locks");
        for (Load load : loads) {
            Multiset<Finding> findings = load.findings();
            page.row(
                    load.name(),
                    findings.count(Finding.READ_BACK),
                    findings.count(Finding.LOST),
                    findings.count(Finding.UNDERCOUNTED),
                    findings.count(Finding.COUNTED_TWICE),
                    findings.count(Finding.FALSE_CONFLICT),
                    findings.count(Finding.DOUBLE_LOCK));
            passed &= load.failed() == 0
                    && findings.count(Finding.LOST) == 0
                    && findings.count(Finding.UNDERCOUNTED) == 0
                    && findings.count(Finding.DOUBLE_LOCK) == 0;
            // Duplicates are tolerated for Redis clients, which resend a command if the connection breaks.
            passed &= !load.name().equals(MURMUR)
                    || findings.count(Finding.COUNTED_TWICE) + findings.count(Finding.FALSE_CONFLICT) == 0;
        }
        page.line("");
        for (Load load : loads) {
            for (String each : phases) {
                load.stats(each)
                        .failures()
                        .forEach(
                                (kind, times) -> page.line(text("- %s, %s: %,d x %s", load.name(), each, times, kind)));
            }
        }
        page.write(results.folder(), "failover");
        return passed;
    }

    private static Map<String, Object> fields(String phase, Load load, PhaseStats stats, Gap gap) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("benchmark", "failover");
        fields.put("while", phase);
        fields.put("caller", load.name());
        fields.put("calls", stats.calls());
        fields.put("failed", stats.failed());
        fields.put("failures", stats.failures());
        fields.put("longestCallMillis", TimeUnit.NANOSECONDS.toMillis(stats.longestNanos()));
        fields.put("longestMillisWithoutWrite", gap.millis());
        fields.put("thatEndedAfterMillis", gap.endedAfterMillis());
        return fields;
    }

    private static String text(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
