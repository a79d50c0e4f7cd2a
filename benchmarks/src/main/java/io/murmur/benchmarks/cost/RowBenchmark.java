package io.murmur.benchmarks.cost;

import java.util.stream.Stream;
import picocli.CommandLine.Option;
import com.google.common.base.VerifyException;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.murmur.benchmarks.common.Appending;
import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.BuildOptions;
import io.murmur.benchmarks.common.RowOptions;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Mixin;

/**
 * A benchmark that measures {@link Row}s on several servers in alternating turns.
 *
 * @param <L> the class that runs the loads on one server
 */
abstract class RowBenchmark<L extends RowBenchmark.Loads> extends Benchmark {

    /** Runs loads on one server, and keeps their state between turns. */
    interface Loads {
        Server server();
    }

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

    RowBenchmark(RowOptions defaults) {
        options = defaults;
    }

    final RowOptions options() {
        return options;
    }

    final List<Build> builds() {
        return Stream.concat(builds.all().stream(), shapes.stream().distinct().map(Build::inShape))
                .toList();
    }

    /** Returns the names of the baseline and the other shapes, with which the current build is compared. */
    final List<String> references() {
        return builds().stream().skip(1).map(Build::name).toList();
    }

    /** Starts the nodes of a build, which run until the benchmark ends. */
    final LocalCluster start(Build build) throws IOException, InterruptedException {
        LocalCluster nodes = cluster().start(build);
        closeAtEnd(nodes::close);
        return nodes;
    }

    /** Starts a Redis-compatible server, which runs until the benchmark ends. Start the builds first. */
    final Server startPeer(String name, String program, Appending appending) throws IOException {
        OriginalRedis peer = OriginalRedis.start(
                Path.of(program), cluster().data().resolve("peer-" + appending), appending.options());
        closeAtEnd(peer::close);
        return Server.of(name, peer);
    }

    /** Returns the rows that {@code --rows} selects. */
    final List<Row<L>> selected(List<Row<L>> rows) {
        return rows.stream().filter(row -> options.rows().contains(row.name())).toList();
    }

    /** Cycles through the rows, because each load deoptimizes code that was compiled for the others. */
    final void warmUp(List<Row<L>> rows, List<L> servers) throws IOException, InterruptedException {
        for (int turn = 0; turn < options.warmupTurns(); turn++) {
            for (Row<L> row : rows) {
                err().println("warm-up " + (turn + 1) + " of " + options.warmupTurns() + ": " + row);
                measure(row, servers);
            }
        }
    }

    /** Gives one turn to each element of the list that can run the row, and returns the medians by server name. */
    final Map<String, Sample> measure(Row<L> row, Iterable<L> order) throws IOException, InterruptedException {
        ListMultimap<String, Sample> samples = LinkedListMultimap.create();
        for (L loads : order) {
            Server server = loads.server();
            try {
                if (row.servers().test(server)) {
                    samples.put(server.name(), row.load().measure(loads));
                }
            } catch (VerifyException e) {
                throw new VerifyException(
                        "the row " + row + " found wrong data on " + server.name() + ": " + e.getMessage(), e);
            }
        }
        return Sample.medians(samples);
    }
}
