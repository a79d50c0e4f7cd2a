package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.Machine;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Revision;
import io.murmur.benchmarks.driver.Workload.Distribution;
import io.murmur.benchmarks.peers.Cell.DataSet;
import io.murmur.benchmarks.peers.Comparison.Settings;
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
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares Murmur with other caches under the same load, in alternating turns on one machine. */
@Command(
        name = "peers",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Compare throughput and latency with Redis, Cassandra, Hazelcast and Infinispan.",
            "Each contender has its own client process, and is paired with the Murmur contender whose guarantees are"
                    + " closest; --list shows them. The two sides alternate.",
            "Exits with 0 if every contender was measured, no request failed and no read missed."
        },
        footer = {"", "Example: ./murmur bench peers --quick --contenders murmur-quorum,redis-cluster-always"})
public final class PeersCommand implements Callable<Integer> {

    private static final int DEFAULT_KEYS = 200_000;
    private static final int QUICK_KEYS = 20_000;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--list",
            description = "tell which contenders there are, what they promise, and why one cannot be had")
    private boolean list;

    @Option(
            names = "--contenders",
            paramLabel = "A,B,C",
            description =
                    "the first is what the others are compared with, each in a pair; repeatable (default: all that can be had)")
    private List<String> contenders = List.of();

    @Option(
            names = "--together",
            description =
                    "all of a group take turns A B C A B C, instead of pairs: their servers must fit into the machine together")
    private boolean together;

    @Option(names = "--sizes", split = ",", paramLabel = "BYTES", description = "value sizes (default: 100)")
    private List<Integer> sizes = List.of(100);

    @Option(names = "--mixes", split = ",", paramLabel = "SHARE", description = "shares of reads (default: 0,1)")
    private List<Double> mixes = List.of(0.0, 1.0);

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
            description =
                    "with large values there are fewer keys, so that the values are no more than this (default: ${DEFAULT-VALUE})")
    private int mostDataMebibytes;

    @Option(
            names = "--turns",
            defaultValue = "3",
            description = "of each side with each load (default: ${DEFAULT-VALUE})")
    private int turns;

    @Option(names = "--seconds", defaultValue = "15", description = "of each turn, counted (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description = "of each turn, not counted (default: ${DEFAULT-VALUE})")
    private int warmup;

    @Option(
            names = "--first-warmup",
            paramLabel = "SECONDS",
            defaultValue = "20",
            description = "once after filling, not counted (default: ${DEFAULT-VALUE})")
    private int firstWarmup;

    @Option(
            names = "--rest",
            paramLabel = "SECONDS",
            defaultValue = "2",
            description = "before each turn, for what the other side has left to do (default: ${DEFAULT-VALUE})")
    private int rest;

    @Option(
            names = "--quick",
            description = "20,000 keys, one turn of 3 s, short warm-ups: to see that all works, not to measure")
    private boolean quick;

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Option(
            names = "--data",
            paramLabel = "FOLDER",
            defaultValue = ".murmur/peers",
            description = "where the servers keep their data; emptied first (default: ${DEFAULT-VALUE})")
    private Path data = Path.of(".murmur", "peers");

    @Option(
            names = "--base-port",
            paramLabel = "PORT",
            defaultValue = "7601",
            description =
                    "of the first server; each cache takes a hundred ports from here, and those some thousands higher"
                            + " (default: ${DEFAULT-VALUE})")
    private int basePort;

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        if (list) {
            list(out);
            return 0;
        }
        Settings settings = settings();
        List<List<Contender>> rounds = rounds();
        List<Integer> keyCounts = Objects.requireNonNullElse(keys, List.of(quick ? QUICK_KEYS : DEFAULT_KEYS));
        List<DataSet> dataSets = Cell.dataSets(keyCounts, sizes, (long) mostDataMebibytes << 20);
        Report report = report(rounds, dataSets, settings);
        out.println(estimate(rounds, dataSets, settings));
        Folders.prepare(data);
        int round = 0;
        for (List<Contender> contest : rounds) {
            for (DataSet dataSet : dataSets) {
                round++;
                compare(round, contest, cells(dataSet), settings, report, out);
                report.write();
            }
        }
        Path page = report.write();
        out.printf("%n%s%nwritten to %s%n", Files.readString(page), page);
        out.flush();
        return report.isClean() ? 0 : 1;
    }

    private void compare(
            int round, List<Contender> contest, List<Cell> cells, Settings settings, Report report, PrintWriter out)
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
                    turn.cell().words(),
                    turn.contender(),
                    turn.operationsPerSecond(),
                    turn.millis("p99"),
                    turn.errors(),
                    turn.misses());
        });
        try {
            report.versions(comparison.run(round, contest, cells));
        } catch (IOException e) {
            // The other rounds are worth having, and the report says that this one is not there.
            String what =
                    String.join(", ", contest.stream().map(Contender::name).toList()) + " with "
                            + cells.get(0).data().words() + ": " + e.getMessage();
            report.failed(what);
            out.println("FAILED    " + what);
        }
    }

    private List<Cell> cells(DataSet dataSet) {
        return Cell.cells(dataSet, mixes, distributions, inFlight);
    }

    private Settings settings() throws IOException {
        if (turns < 1 || seconds < 1 || warmup < 0 || firstWarmup < 0 || rest < 0 || mostDataMebibytes < 1) {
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
                if (contender.servers().absence().isPresent()) {
                    throw new IOException(contender.name() + " cannot be had: "
                            + contender.servers().absence().get());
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
            out.printf("%-26s %s%n", contender.name(), contender.promise());
            if (!contender.equal().equals(contender.name())) {
                out.printf("%-26s compared with %s%n", "", contender.equal());
            }
            contender.servers().absence().ifPresent(why -> out.printf("%-26s CANNOT BE HAD: %s%n", "", why));
        }
        out.flush();
    }

    private String estimate(List<List<Contender>> rounds, List<DataSet> dataSets, Settings settings) {
        int cells = cells(dataSets.get(0)).size();
        long all = rounds.stream()
                .mapToLong(contest -> dataSets.size() * settings.seconds(contest.size(), cells))
                .sum();
        return String.format(
                Locale.ROOT,
                "%d round(s) of %d data set(s) with %d load(s): about %,d minutes, and the time to start and fill the servers",
                rounds.size(),
                dataSets.size(),
                cells,
                (all + 59) / 60);
    }

    private Report report(List<List<Contender>> rounds, List<DataSet> dataSets, Settings settings) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        Map<String, String> promises = new LinkedHashMap<>();
        rounds.forEach(contest -> contest.forEach(contender -> promises.put(contender.name(), contender.promise())));
        Map<String, String> said = new LinkedHashMap<>();
        said.put(
                "Data",
                String.join("; ", dataSets.stream().map(DataSet::words).toList())
                        + " (all values different and random)");
        said.put(
                "Turns",
                String.format(
                        Locale.ROOT,
                        "%d of each contender and load, in turns; each %d s after %d s that are not counted and %d s of rest; %d s of"
                                + " reads and writes after filling",
                        settings.turns(),
                        settings.seconds(),
                        settings.warmupSeconds(),
                        settings.restSeconds(),
                        settings.firstWarmupSeconds()));
        return new Report(
                results.folder(),
                "peers",
                new Report.Facts(
                        now.toString(),
                        Machine.here().toString(),
                        Revision.here(),
                        "./murmur bench "
                                + String.join(
                                        " ", spec.commandLine().getParseResult().originalArgs()),
                        said,
                        promises,
                        Contenders.absences()));
    }
}
