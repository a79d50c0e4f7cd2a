package io.murmur.benchmarks.features;

import com.google.common.collect.Lists;
import io.murmur.benchmarks.common.Appending;
import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.BuildOptions;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import io.murmur.benchmarks.loads.Endpoints;
import io.murmur.benchmarks.loads.LoadDriver;
import io.murmur.benchmarks.loads.Row;
import io.murmur.benchmarks.loads.Rows;
import io.murmur.benchmarks.loads.Size;
import io.murmur.benchmarks.peers.HazelcastServers;
import io.murmur.benchmarks.peers.Servers;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A benchmark that measures {@link Row}s on several builds, shapes and peers, in alternating turns. */
abstract class RowBenchmark extends Benchmark {
    private static final int MAX_COMMAND_LINE_TURNS = 2;
    private static final int HAZELCAST_PORT_OFFSET = 50;

    @Mixin
    private RowOptions options;

    @Mixin
    private BuildOptions builds = new BuildOptions();

    @Option(
            names = "--against",
            paramLabel = "SHAPE",
            description = "also measure this build with nodes=N or with node settings, such as shards=1 or"
                    + " nodes=3,shards=1; repeatable")
    private List<String> shapes = List.of();

    @Option(
            names = "--server",
            paramLabel = "PROGRAM",
            description = "the Valkey to compare with, or redis-server (default: ${DEFAULT-VALUE})")
    private String program = "valkey-server";

    @Option(names = "--no-peer", description = "measure neither Valkey nor Hazelcast")
    private boolean hasNoPeer;

    RowBenchmark(RowOptions defaults) {
        options = defaults;
    }

    abstract String title();

    /** Returns the sizes to measure. A row without sizes uses only the first. */
    abstract List<Size> sizes() throws IOException;

    /** Returns whether the {@link Counter}s of Murmur are read, which takes a third of a second for each turn. */
    abstract boolean hasCounters();

    /** Returns the JVM options of all clients. */
    abstract List<String> clientOptions();

    /** Adds the tables to the page. The first server is the current build. */
    abstract void report(Results page, List<Line> lines, List<Server> servers) throws IOException;

    /** Returns the names of the baseline and the other shapes, with which the current build is compared. */
    final List<String> references() {
        return allBuilds().stream().skip(1).map(Build::name).toList();
    }

    private List<Build> allBuilds() {
        return Stream.concat(builds.all().stream(), shapes.stream().distinct().map(Build::inShape))
                .toList();
    }

    @Override
    protected final Results prepare() throws IOException {
        options.check();
        List<Size> sizes = sizes();
        List<String> peers = new ArrayList<>();
        if (!hasNoPeer) {
            peers.add("one " + versionOf(program) + " with appendfsync always");
        }
        if (wantsHazelcast()) {
            peers.add(new HazelcastServers()
                    .setupProblem()
                    .map(problem -> "without Hazelcast: " + problem)
                    .orElse("three Hazelcast members with three copies in memory"));
        }
        Results page = newPage(title(), peers.toArray(String[]::new));
        page.line("");
        sizes.forEach(size -> page.line("- " + size.name() + ": " + size.description()));
        page.line(String.format(
                Locale.ROOT,
                "- the median of %d alternating turns of %.2f s, after %d for warm-up; clients' JVM options: %s",
                options.turns(),
                options.time().toMillis() / 1e3,
                options.warmupTurns(),
                clientOptions()));
        return page;
    }

    private List<Row> rows() {
        return Rows.ALL.stream().filter(row -> options.isSelected(row.name())).toList();
    }

    private boolean wantsHazelcast() {
        return !hasNoPeer && rows().stream().anyMatch(row -> row.name().matches("(java|spring)-.*"));
    }

    @Override
    protected final boolean run(Results page) throws IOException, InterruptedException {
        List<Size> sizes = sizes();
        List<Line> lines = rows().stream()
                .flatMap(row ->
                        sizes.stream().limit(row.hasSizes() ? sizes.size() : 1).map(size -> new Line(row, size)))
                .toList();
        List<Contender> contenders = start();
        for (Size size : sizes) {
            // These rows replace all data, and each call is a new process that nothing could warm up.
            List<Line> programs = lines.stream()
                    .filter(line -> line.row().isCommandLine() && line.size().equals(size))
                    .toList();
            measure(programs, contenders, 0, Math.min(options.turns(), MAX_COMMAND_LINE_TURNS));
        }
        List<Line> others =
                lines.stream().filter(line -> !line.row().isCommandLine()).toList();
        measure(others, contenders, options.warmupTurns(), options.turns());

        report(page, lines, Lists.transform(contenders, Contender::server));
        return reportFailures(page, lines);
    }

    /** Each round covers all lines and servers, so that a change of the machine's speed affects them equally. */
    private void measure(List<Line> lines, List<Contender> contenders, int warmUps, int turns)
            throws IOException, InterruptedException {
        for (int round = 0; round < warmUps + turns; round++) {
            for (Line line : lines) {
                long start = System.nanoTime();
                for (Contender contender : round % 2 == 0 ? contenders : contenders.reversed()) {
                    contender.takeTurn(line, options.time(), round < warmUps);
                }
                err().println(String.format(
                        Locale.ROOT,
                        "round %d of %d: %s, %s: %.1f s%s",
                        round + 1,
                        warmUps + turns,
                        line.row(),
                        line.size().name(),
                        (System.nanoTime() - start) / 1e9,
                        line.failures().isEmpty() ? "" : "; failed: " + line.failures()));
            }
        }
    }

    /** Lists the errors and wrong results, and returns whether there were none. */
    private static boolean reportFailures(Results page, List<Line> lines) {
        List<Line> failed =
                lines.stream().filter(line -> !line.failures().isEmpty()).toList();
        if (!failed.isEmpty()) {
            page.header("failed row", "size", "server", "error or wrong result");
        }
        for (Line line : failed) {
            line.failures()
                    .forEach((server, failure) ->
                            page.row(line.row(), line.size().name(), server, failure.replaceAll("[|\\s]+", " ")));
        }
        return failed.isEmpty();
    }

    /** Starts the current build first, because that empties the data directory. */
    private List<Contender> start() throws IOException, InterruptedException {
        List<Contender> contenders = new ArrayList<>();
        Path data = cluster().data().toAbsolutePath();
        Path files = data.resolve("files");
        for (Build build : allBuilds()) {
            LocalCluster nodes = cluster().start(build);
            closeAtEnd(nodes::close);
            contenders.add(drive(
                    new Server(
                            build.name(),
                            ClusterOptions.processes(nodes),
                            hasCounters() ? new NodeCounters(nodes) : null),
                    Endpoints.of(nodes, build.home(), program, files),
                    List.of("-cp", build.classPath(), LoadDriver.class.getName())));
        }
        if (!hasNoPeer) {
            OriginalRedis valkey =
                    OriginalRedis.start(Path.of(program), data.resolve("valkey"), Appending.ALWAYS.options());
            closeAtEnd(valkey::close);
            contenders.add(drive(
                    new Server(Contender.VALKEY, List.of(valkey.process()), null),
                    Endpoints.of(valkey, program, files),
                    List.of("-cp", Build.current().classPath(), LoadDriver.class.getName())));
        }
        HazelcastServers hazelcast = new HazelcastServers();
        if (wantsHazelcast() && hazelcast.setupProblem().isEmpty()) {
            Servers.Running members = hazelcast.startOnLoopback(
                    data.resolve("hazelcast"), cluster().basePort() + HAZELCAST_PORT_OFFSET);
            closeAtEnd(members::close);
            contenders.add(drive(
                    new Server(Contender.HAZELCAST, members.processes(), null),
                    Endpoints.ofHazelcast(members.addresses()),
                    HazelcastServers.loadDriverArguments()));
        }
        return contenders;
    }

    private Contender drive(Server server, Endpoints endpoints, List<String> arguments) throws IOException {
        Contender contender = new Contender(
                server,
                endpoints,
                Stream.concat(clientOptions().stream(), arguments.stream()).toList());
        closeAtEnd(contender);
        return contender;
    }
}
