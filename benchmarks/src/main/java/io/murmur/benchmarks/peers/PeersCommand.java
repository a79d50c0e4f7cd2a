package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.Machine;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Revision;
import io.murmur.benchmarks.driver.Workload.Distribution;
import io.murmur.benchmarks.peers.Comparison.Settings;
import io.murmur.benchmarks.peers.LoadSpec.DataSet;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Compares Murmur with other caches under the same load, in alternating turns on one machine. */
@Command(
        name = "peers",
        sortOptions = false,
        description = {
            "Compare throughput and latency with Redis, Cassandra, Hazelcast and Infinispan.",
            "Each contender has its own client process, and is paired with the Murmur contender whose guarantees are"
                    + " closest; --list shows them. The two sides alternate.",
            "Exits with 0 if every contender was measured, no request failed and no read missed."
        },
        footer = {"", "Example: ./murmur bench peers --quick --contenders murmur-quorum,redis-cluster-always"})
public final class PeersCommand extends Subcommand {

    private static final int DEFAULT_KEYS = 200_000;
    private static final int QUICK_KEYS = 20_000;

    @Option(names = "--list", description = "list the contenders, their guarantees and any missing prerequisites")
    private boolean list;

    @Option(
            names = "--contenders",
            paramLabel = "A,B,C",
            description = "compare A with each of the others; repeatable (default: all available)")
    private List<String> contenders = List.of();

    @Option(names = "--together", description = "alternate A B C A B C instead of in pairs; all servers run at once")
    private boolean together;

    @Option(names = "--sizes", split = ",", paramLabel = "BYTES", description = "value sizes (default: 100)")
    private List<Integer> sizes = List.of(100);

    @Option(names = "--mixes", split = ",", paramLabel = "SHARE", description = "read fractions (default: 0,1)")
    private List<Double> mixes = List.of(0.0, 1.0);

    @Option(names = "--increments", description = "also measure atomic increments (Murmur and Redis only)")
    private boolean increments;

    @Option(names = "--distributions", split = ",", paramLabel = "NAME", description = "uniform (default), zipf")
    private List<Distribution> distributions = List.of(Distribution.UNIFORM);

    @Option(names = "--keys", split = ",", paramLabel = "N", description = "numbers of keys (default: 200000)")
    private @Nullable List<Integer> keys;

    @Option(names = "--in-flight", split = ",", paramLabel = "N", description = "concurrent requests (default: 64)")
    private List<Integer> inFlight = List.of(64);

    @Option(
            names = "--most-data",
            paramLabel = "MIB",
            defaultValue = "512",
            description = "maximum total size of the values; limits the key count (default: ${DEFAULT-VALUE})")
    private int maxDataMebibytes;

    @Option(
            names = "--turns",
            defaultValue = "3",
            description = "measurements per contender and load (default: ${DEFAULT-VALUE})")
    private int turns;

    @Option(names = "--seconds", defaultValue = "15", description = "time per measurement (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description = "warm-up before each measurement (default: ${DEFAULT-VALUE})")
    private int warmup;

    @Option(
            names = "--first-warmup",
            paramLabel = "SECONDS",
            defaultValue = "20",
            description = "warm-up after loading the data, and before increments (default: ${DEFAULT-VALUE})")
    private int firstWarmup;

    @Option(
            names = "--rest",
            paramLabel = "SECONDS",
            defaultValue = "2",
            description = "pause before each measurement, for background work to finish (default: ${DEFAULT-VALUE})")
    private int rest;

    @Option(names = "--quick", description = "smoke test: 20,000 keys, short warm-ups and one 3 s measurement")
    private boolean quick;

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Option(
            names = "--data",
            paramLabel = "FOLDER",
            defaultValue = ".murmur/peers",
            description = "data directory of the servers; emptied first (default: ${DEFAULT-VALUE})")
    private Path data = Path.of(".murmur", "peers");

    @Option(
            names = "--base-port",
            paramLabel = "PORT",
            defaultValue = "7601",
            description = "first server port; each cache uses 100 ports, and others a few thousand higher"
                    + " (default: ${DEFAULT-VALUE})")
    private int basePort;

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        if (list) {
            list(out);
            return 0;
        }
        Settings settings = settings();
        List<List<Contender>> rounds = rounds();
        List<Integer> keyCounts = Objects.requireNonNullElse(keys, List.of(quick ? QUICK_KEYS : DEFAULT_KEYS));
        List<DataSet> dataSets = LoadSpec.dataSets(keyCounts, sizes, (long) maxDataMebibytes << 20);
        Report report = report(rounds, dataSets, settings);
        out.println(estimate(rounds, dataSets, settings));
        BenchmarkDirectory.prepare(data);
        int round = 0;
        for (List<Contender> contest : rounds) {
            for (DataSet dataSet : dataSets) {
                round++;
                compare(round, contest, loads(dataSet), settings, report, out);
                report.write();
            }
        }
        Path page = report.write();
        out.printf("%n%s%nwritten to %s%n", Files.readString(page), page);
        out.flush();
        return report.isClean() ? 0 : 1;
    }

    private void compare(
            int round, List<Contender> contest, List<LoadSpec> loads, Settings settings, Report report, PrintWriter out)
            throws InterruptedException {
        Comparison comparison = new Comparison(settings, out::println, turn -> {
            try {
                report.add(turn);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            out.printf(
                    Locale.ROOT,
                    "%-31s %-26s %,10.0f/s, p99 %.3f ms, %,d errors, %,d misses%n",
                    turn.load().label(),
                    turn.contender(),
                    turn.operationsPerSecond(),
                    turn.millis("p99"),
                    turn.errors(),
                    turn.misses());
        });
        try {
            report.versions(comparison.run(round, contest, loads));
        } catch (IOException e) {
            // Records the failure in the report, and continues with the other rounds.
            String message =
                    String.join(", ", contest.stream().map(Contender::name).toList()) + " with "
                            + loads.get(0).data().label() + ": " + e.getMessage();
            report.failed(message);
            out.println("FAILED    " + message);
        }
    }

    private List<LoadSpec> loads(DataSet dataSet) {
        List<LoadSpec> all = new ArrayList<>(LoadSpec.combinations(dataSet, mixes, distributions, inFlight));
        if (increments) {
            // Increments run last, so that their counters do not add to the memory of the other rows.
            all.addAll(all.stream().map(LoadSpec::withIncrements).distinct().toList());
        }
        return all;
    }

    private Settings settings() throws IOException {
        if (turns < 1 || seconds < 1 || warmup < 0 || firstWarmup < 0 || rest < 0 || maxDataMebibytes < 1) {
            throw new IOException("--turns, --seconds and --most-data must be at least 1, the other times at least 0");
        }
        return quick
                ? new Settings(data, basePort, 1, 3, 1, 3, 1)
                : new Settings(data, basePort, turns, firstWarmup, warmup, seconds, rest);
    }

    private List<List<Contender>> rounds() throws IOException {
        List<List<Contender>> groups = contenders.isEmpty() ? Contenders.allGroups() : Contenders.groups(contenders);
        List<List<Contender>> rounds = new ArrayList<>();
        for (List<Contender> group : groups) {
            for (Contender contender : group) {
                if (contender.servers().setupProblem().isPresent()) {
                    throw new IOException(contender.name() + " is unavailable: "
                            + contender.servers().setupProblem().get());
                }
            }
            if (together || group.size() == 1) {
                rounds.add(group);
            } else {
                group.stream().skip(1).forEach(other -> rounds.add(List.of(group.get(0), other)));
            }
        }
        return rounds;
    }

    private static void list(PrintWriter out) {
        for (Contender contender : Contenders.all()) {
            out.printf("%-26s %s%n", contender.name(), contender.guarantees());
            if (!contender.baseline().equals(contender.name())) {
                out.printf("%-26s compared with %s%n", "", contender.baseline());
            }
            contender.servers().setupProblem().ifPresent(reason -> out.printf("%-26s UNAVAILABLE: %s%n", "", reason));
        }
        out.flush();
    }

    private String estimate(List<List<Contender>> rounds, List<DataSet> dataSets, Settings settings) {
        List<LoadSpec> loads = loads(dataSets.get(0));
        long all = rounds.stream()
                .mapToLong(contest -> dataSets.size() * settings.seconds(contest.size(), loads))
                .sum();
        return String.format(
                Locale.ROOT,
                "%d round(s) of %d data set(s) with %d load(s): about %,d minutes, plus startup and loading",
                rounds.size(),
                dataSets.size(),
                loads.size(),
                (all + 59) / 60);
    }

    private Report report(List<List<Contender>> rounds, List<DataSet> dataSets, Settings settings) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        Map<String, String> guarantees = new LinkedHashMap<>();
        rounds.forEach(
                contest -> contest.forEach(contender -> guarantees.put(contender.name(), contender.guarantees())));
        Map<String, String> details = new LinkedHashMap<>();
        details.put(
                "Data",
                String.join("; ", dataSets.stream().map(DataSet::label).toList())
                        + " (all values different and random)");
        details.put(
                "Measurements",
                String.format(
                        Locale.ROOT,
                        "%d per contender and load, alternating, %d s each; warm-up %d s, pause %d s,"
                                + " initial warm-up %d s",
                        settings.turns(),
                        settings.seconds(),
                        settings.warmupSeconds(),
                        settings.restSeconds(),
                        settings.firstWarmupSeconds()));
        return new Report(
                results.folder(),
                "peers",
                new Report.RunInfo(
                        now.toString(),
                        Machine.current().toString(),
                        Revision.current(),
                        "./murmur bench " + String.join(" ", arguments()),
                        details,
                        guarantees,
                        Contenders.unavailable()));
    }
}
