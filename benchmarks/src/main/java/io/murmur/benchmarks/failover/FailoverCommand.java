package io.murmur.benchmarks.failover;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.failover.Probe.Gap;
import io.murmur.benchmarks.failover.Worker.Finding;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the errors and delays that clients see while nodes are lost. */
@Command(
        name = "failover",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measure the errors and delays that clients see when a node is lost.",
            "The Java client, Lettuce and Jedis use their default settings while nodes are killed, paused, cut off and"
                    + " restarted at new addresses. Every reply and every acknowledged write is checked.",
            "Needs Linux and root, for network namespaces. Exits with 0 if no request failed, nothing was lost, and no"
                    + " key went without a write for more than 250 ms."
        },
        footer = {"", "Example: ./murmur bench failover --quick --faults kill"})
public final class FailoverCommand implements Callable<Integer> {

    private static final long MAX_MILLIS_WITHOUT_WRITE = 250;

    private static final String MURMUR = "murmur";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--calls",
            defaultValue = "10000000",
            description = "the faults come again until so many were made (default: ${DEFAULT-VALUE})")
    private long calls;

    @Option(
            names = "--callers",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "murmur,lettuce,jedis",
            description = "(default: ${DEFAULT-VALUE})")
    private List<String> names = List.of();

    @Option(
            names = "--rate",
            defaultValue = "6000",
            description = "calls a second, of all callers (default: ${DEFAULT-VALUE})")
    private double rate;

    @Option(
            names = "--threads",
            defaultValue = "8",
            description = "of each caller, as many as Jedis has connections to a node (default: ${DEFAULT-VALUE})")
    private int threads;

    @Option(
            names = "--keys",
            defaultValue = "1000",
            description = "of plain values, of each thread (default: ${DEFAULT-VALUE})")
    private int keys;

    @Mixin
    private FaultOptions faults = new FaultOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    /** One client and those who call by it. */
    private record Load(
            String name,
            Caller caller,
            Map<String, Tally> tallies,
            Multiset<Finding> findings,
            List<Worker> workers,
            List<Thread> threads) {

        Tally tally(String act) {
            return tallies.computeIfAbsent(act, ignored -> new Tally());
        }

        long calls() {
            return tallies.values().stream().mapToLong(Tally::calls).sum();
        }

        long failed() {
            return tallies.entrySet().stream()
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
        try (FaultyNodes nodes = faults.start(spec.commandLine().getOut())) {
            List<Load> loads = new ArrayList<>();
            for (String name : names) {
                loads.add(load(name, caller(name, nodes), nodes));
            }
            Probe probe = new Probe(nodes.names(), nodes::act, faults.data());
            try {
                nodes.play(
                        () -> sum(loads, Load::calls),
                        calls,
                        () -> text("%,d calls so far, %,d failed", sum(loads, Load::calls), sum(loads, Load::failed)));
                probe.stop();
                stop(loads);
                readBack(nodes, loads);
                return report(loads, probe) ? 0 : 1;
            } finally {
                loads.forEach(load -> load.caller().close());
            }
        }
    }

    private static long sum(List<Load> loads, ToLongFunction<Load> part) {
        return loads.stream().mapToLong(part).sum();
    }

    private static Caller caller(String name, FaultyNodes nodes) throws IOException {
        return switch (name) {
            case MURMUR -> new MurmurCaller(nodes.names());
            case "lettuce" -> new LettuceCaller(nodes.redisNames());
            case "jedis" -> new JedisCaller(nodes.redisNames());
            default -> throw new IOException("there is no caller '" + name + "'; there are murmur, lettuce and jedis");
        };
    }

    private Load load(String name, Caller caller, FaultyNodes nodes) {
        Load load = new Load(
                name,
                caller,
                new ConcurrentHashMap<>(),
                ConcurrentHashMultiset.create(),
                new ArrayList<>(),
                new ArrayList<>());
        for (int number = 0; number < threads; number++) {
            Worker worker = new Worker(
                    name + "-" + number,
                    caller,
                    keys,
                    rate / names.size() / threads,
                    () -> load.tally(nodes.actTitle()),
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
        PrintWriter out = spec.commandLine().getOut();
        out.println("all that was written is read back");
        out.flush();
        // Connects by address, because the JVM may still have the old addresses of the names in its DNS cache.
        try (Caller reader = new MurmurCaller(nodes.addresses());
                ExecutorService pool = Executors.newFixedThreadPool(threads)) {
            loads.stream()
                    .flatMap(load -> load.workers().stream())
                    .map(worker -> CompletableFuture.runAsync(() -> worker.readBack(reader), pool))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    // ---- the report

    private boolean report(List<Load> loads, Probe probe) throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        Results page = new Results(
                out,
                "What callers notice",
                String.join(" ", spec.commandLine().getParseResult().originalArgs()),
                "Murmur's Java client, Lettuce and Jedis with their default settings");
        page.header(
                "while",
                "caller",
                "calls",
                "failed",
                "longest call, ms",
                "longest time without a write of one key, ms",
                "the same without standstills of the disk");
        List<String> acts = faults.acts();
        boolean held = true;
        for (String each : acts) {
            for (Load load : loads) {
                Tally tally = load.tally(each);
                Gap gap = probe.longest(each);
                page.row(
                        each,
                        load.name(),
                        text("%,d", tally.calls()),
                        text("%,d", tally.failed()),
                        text("%,d", TimeUnit.NANOSECONDS.toMillis(tally.longestNanos())),
                        text("%,d (until %.1f s after it began)", gap.millis(), gap.endedAfterMillis() / 1000.0),
                        text("%,d", probe.longestBesideTheDisk(each).millis()));
                page.fact(facts(each, load, tally, gap));
            }
            held &= each.equals(FaultyNodes.WARM_UP) || probe.longest(each).millis() <= MAX_MILLIS_WITHOUT_WRITE;
        }
        page.header(
                "caller",
                "keys read back",
                "lost",
                "undercounted",
                "counted twice",
                "told of its own write",
                "took what was taken");
        for (Load load : loads) {
            Multiset<Finding> findings = load.findings();
            page.row(
                    load.name(),
                    findings.count(Finding.READ_BACK),
                    findings.count(Finding.LOST),
                    findings.count(Finding.UNDERCOUNTED),
                    findings.count(Finding.COUNTED_TWICE),
                    findings.count(Finding.MET_ITSELF),
                    findings.count(Finding.TOOK_TAKEN));
            held &= load.failed() == 0
                    && findings.count(Finding.LOST) == 0
                    && findings.count(Finding.UNDERCOUNTED) == 0
                    && findings.count(Finding.TOOK_TAKEN) == 0;
            // Clients of Redis send a command again when its connection broke before the answer.
            held &= !load.name().equals(MURMUR)
                    || findings.count(Finding.COUNTED_TWICE) + findings.count(Finding.MET_ITSELF) == 0;
        }
        page.line("");
        for (Load load : loads) {
            for (String each : acts) {
                load.tally(each)
                        .failures()
                        .forEach(
                                (kind, times) -> page.line(text("- %s, %s: %,d x %s", load.name(), each, times, kind)));
            }
        }
        page.write(results.folder(), "failover");
        return held;
    }

    private static Map<String, Object> facts(String act, Load load, Tally tally, Gap gap) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("benchmark", "failover");
        facts.put("while", act);
        facts.put("caller", load.name());
        facts.put("calls", tally.calls());
        facts.put("failed", tally.failed());
        facts.put("failures", tally.failures());
        facts.put("longestCallMillis", TimeUnit.NANOSECONDS.toMillis(tally.longestNanos()));
        facts.put("longestMillisWithoutWrite", gap.millis());
        facts.put("thatEndedAfterMillis", gap.endedAfterMillis());
        return facts;
    }

    private static String text(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
