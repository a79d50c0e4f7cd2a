package io.murmur.benchmarks.cost;

import static io.murmur.benchmarks.common.RowOptions.alternate;

import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import io.murmur.benchmarks.common.Appending;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures the CPU time and allocation per Redis command of Murmur, of Valkey, and optionally of another build of Murmur. */
@Command(
        name = "cost",
        sortOptions = false,
        description = {
            "Measure the CPU time and allocation of Redis commands, compared with Valkey and with another build.",
            "Sends plain and atomic commands, pipelines, scripts, key scans and a bulk load to three nodes, and reads"
                    + " their peak memory. Also measures one Valkey that fsyncs each write and one that keeps"
                    + " nothing on disk. Allocation is the mean of several measurements, and each other figure"
                    + " is their median. Cold starts, key scans"
                    + " and bulk loads are measured twice at most.",
            "Needs valkey-server and valkey-benchmark (version 9), redis-cli and redis-benchmark on the path."
        },
        footer = {"", "Example: ./murmur bench cost --baseline ../murmur-before"})
public final class CostCommand extends RowBenchmark<RedisLoads> {
    private static final int MAX_LONG_TURNS = 2;

    /** The row that has no load of its own, but reports the peak memory of the preceding rows. */
    private static final String MEMORY = "memory";

    /** The row of {@link FullCacheLoad}. */
    private static final String DISK = "disk";

    @Option(names = "--clients", defaultValue = "64", description = "number of connections (default: ${DEFAULT-VALUE})")
    private int clients;

    @Option(names = "--value-bytes", defaultValue = "100", description = "value size (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(
            names = "--keys",
            defaultValue = "100000",
            description = "number of keys per load (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(
            names = "--bulk",
            defaultValue = "500000",
            description = "new keys per bulk load (default: ${DEFAULT-VALUE})")
    private int bulk;

    @Mixin
    private PeerOptions peer = new PeerOptions();

    CostCommand() {
        super(new RowOptions(rowNames(), 3, 6, 1));
    }

    private static List<String> rowNames() {
        Stream<String> loads = Stream.of(
                        List.of(RedisLoads.COLD),
                        RedisLoads.SMALL_VALUES,
                        RedisLoads.LARGE_VALUES,
                        RedisLoads.MANY_KEYS)
                .flatMap(List::stream)
                .map(Row::name);
        return Stream.concat(loads, Stream.of(MEMORY, DISK)).toList();
    }

    @Override
    protected Results prepare() throws IOException {
        require(
                keys > 0 && valueBytes > 0 && clients > 0 && bulk > 0,
                "--keys, --value-bytes, --clients and --bulk must be at least 1");
        options().check();
        String title = "CPU time per command";
        return peer.isOmitted() ? newPage(title) : newPage(title, versionOf(peer.program()));
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        CostReport report = new CostReport(page, references());
        report.startTable();
        if (options().rows().contains(RedisLoads.COLD.name())) {
            measureColdStarts(report);
        }
        // Measured first, because the warm servers keep their ports until the end.
        Map<String, Long> diskBytes = options().rows().contains(DISK) ? measureDiskSpace() : Map.of();
        if (!List.of(RedisLoads.COLD.name(), DISK).containsAll(options().rows())) {
            measureWarmServers(report);
        }
        if (!diskBytes.isEmpty()) {
            report.addDiskSpace(diskBytes);
        }
        return true;
    }

    private Map<String, Long> measureDiskSpace() throws IOException, InterruptedException {
        Map<String, Long> bytes = new LinkedHashMap<>();
        for (Build build : builds()) {
            try (LocalCluster nodes = cluster().start(build)) {
                bytes.put(
                        build.name(),
                        FullCacheLoad.meanDiskBytes(generator(Server.of(build.name(), nodes)), nodes.dataFolder(0)));
            }
        }
        return bytes;
    }

    private RedisLoads loads(Server server) {
        return new RedisLoads(generator(server), null, keys, valueBytes, bulk);
    }

    private LoadGenerator generator(Server server) {
        return new LoadGenerator(server, clients, keys, options().time());
    }

    private void measureColdStarts(CostReport report) throws IOException, InterruptedException {
        ListMultimap<String, Sample> samples = LinkedListMultimap.create();
        for (Build build : alternate(builds(), longTurns())) {
            try (LocalCluster nodes = cluster().start(build)) {
                samples.put(build.name(), RedisLoads.COLD.load().measure(loads(Server.of(build.name(), nodes))));
            }
        }
        report.add(RedisLoads.COLD.title(), Sample.medians(samples));
    }

    private void measureWarmServers(CostReport report) throws IOException, InterruptedException {
        List<RedisLoads> builds = new ArrayList<>();
        for (Build build : builds()) {
            LocalCluster nodes = start(build);
            JavaClient client = new JavaClient(build, nodes.address(0), clients, keys, valueBytes);
            closeAtEnd(client);
            Server server = Server.counting(build.name(), nodes);
            builds.add(new RedisLoads(generator(server), client, keys, valueBytes, bulk));
        }
        List<RedisLoads> peers = peer.isOmitted()
                ? List.of()
                : List.of(
                        loads(startPeer(CostReport.SYNCED_PEER, peer.program(), Appending.ALWAYS)),
                        loads(startPeer("peer, in memory", peer.program(), Appending.NO)));
        for (List<Row<RedisLoads>> rows :
                List.of(selected(RedisLoads.SMALL_VALUES), selected(RedisLoads.LARGE_VALUES))) {
            warmUp(rows, builds);
            compare(rows, options().turns(), builds, peers).forEach(report::add);
        }
        Map<String, Long> peaks = new LinkedHashMap<>();
        for (RedisLoads loads : Iterables.concat(builds, peers)) {
            peaks.put(loads.server().name(), loads.server().peakResidentBytes());
        }
        for (Row<RedisLoads> row : selected(RedisLoads.MANY_KEYS)) {
            compare(List.of(row), longTurns(), builds, peers).forEach(report::add);
        }
        if (options().rows().contains(MEMORY)) {
            report.addMemory(peaks);
        }
    }

    /**
     * Returns the medians by row title and server name. Each turn covers all rows and servers, so that a change of the
     * machine's speed affects them equally.
     */
    private Map<String, Map<String, Sample>> compare(
            List<Row<RedisLoads>> rows, int turns, List<RedisLoads> builds, List<RedisLoads> peers)
            throws IOException, InterruptedException {
        Map<String, ListMultimap<String, Sample>> samples = new LinkedHashMap<>();
        for (int turn = 0; turn < turns; turn++) {
            List<RedisLoads> order = turn % 2 == 0 ? builds : builds.reversed();
            for (Row<RedisLoads> row : rows) {
                // An unmeasured run creates the keys. A bulk load would add keys, and runs the code of pipelined SETs.
                measure(row.equals(RedisLoads.BULK) ? RedisLoads.SET_PIPELINED : row, Iterables.concat(order, peers));
                measure(row, Iterables.concat(order, peers))
                        .forEach(samples.computeIfAbsent(row.title(), title -> LinkedListMultimap.create())::put);
            }
        }
        return Maps.transformValues(samples, Sample::medians);
    }

    private int longTurns() {
        return Math.min(options().turns(), MAX_LONG_TURNS);
    }
}
