package io.murmur.benchmarks;

import io.murmur.benchmarks.JavaMemory.Instances;
import io.murmur.benchmarks.driver.ClosedLoop;
import io.murmur.benchmarks.driver.LoadStatistics;
import io.murmur.benchmarks.driver.Target;
import io.murmur.benchmarks.driver.Workload;
import io.murmur.benchmarks.driver.Workload.Operation;
import io.murmur.client.BlockingCache;
import io.murmur.client.CallOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/** Memory that a record costs: a node that holds all of them, and one Redis that holds the same. */
@Command(
        name = "memory",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Fill a cluster of which every node holds every record, in memory, and one Redis that keeps nothing on disk with the same;"
                    + " report the memory of one node's process and of Redis' and their ratio, and which classes hold the node's bytes.",
            "A node is measured when nothing happens in it and all garbage has been collected.",
            "By default storage.row-cache-bytes is as large as it takes; --set chooses otherwise. For other flags of the nodes' JVMs set MURMUR_JAVA_OPTIONS; with"
                    + " -XX:NativeMemoryTracking=summary among them, what is not heap is told apart too.",
            "Needs redis-server or valkey-server, and redis-cli on the path. Exit code 1: not all records were in memory."
        })
final class MemoryUse implements Callable<Integer> {

    private static final int IN_FLIGHT = 512;
    private static final int PIPELINE = 1000;
    private static final int CLASSES_SHOWN = 14;
    private static final int PEER_OFFSET = 500;
    private static final int PROBES = 2000;

    /** What the store counts for a cached cell beyond its bytes, and a little more: the cells of a shard are not exactly its share. */
    private static final int ROW_CACHE_BYTES_BESIDE = 80;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--peer",
            paramLabel = "redis|valkey",
            defaultValue = "redis",
            description = "what is measured beside it (default: ${DEFAULT-VALUE})")
    private String peer = "redis";

    @Option(names = "--keys", defaultValue = "1000000", description = "records (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(names = "--key-bytes", defaultValue = "24", description = "of each key (default: ${DEFAULT-VALUE})")
    private int keyBytes;

    @Option(names = "--value-bytes", defaultValue = "100", description = "of each value (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(
            names = "--settle",
            paramLabel = "SECONDS",
            defaultValue = "15",
            description = "after the last write, before memory is measured (default: ${DEFAULT-VALUE})")
    private int settleSeconds;

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Option(
            names = "--name",
            defaultValue = "memory",
            description = "of the files with the outcome (default: ${DEFAULT-VALUE})")
    private String name = "memory";

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    /** A process with nothing in it, and with all records. */
    private record Measured(String who, ProcessMemory empty, ProcessMemory full) {

        double perRecord(int records) {
            return full.residentBytes() / (double) records;
        }

        double addedPerRecord(int records) {
            return (full.residentBytes() - empty.residentBytes()) / (double) records;
        }

        void addTo(Map<String, Object> facts, String prefix, int records) {
            facts.put(prefix + ".emptyBytes", empty.residentBytes());
            facts.put(prefix + ".residentBytes", full.residentBytes());
            facts.put(prefix + ".anonymousBytes", full.anonymousBytes());
            facts.put(prefix + ".bytesPerRecord", perRecord(records));
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!peer.equals("redis") && !peer.equals("valkey")) {
            throw new IOException("--peer is redis or valkey, not '" + peer + "'");
        }
        List<String> settings = new ArrayList<>(List.of(
                "storage.row-cache-bytes=" + (long) keys * (ROW_CACHE_BYTES_BESIDE + keyBytes + valueBytes) + "B",
                // Filling is not what is measured, and a machine that is busy with it may take its time.
                "timeouts.write=30s"));
        settings.addAll(cluster.settings);
        cluster.settings = settings;
        Workload workload = new Workload(keys, keyBytes, valueBytes, 0, Workload.Distribution.UNIFORM, 1);
        Results report = new Results(
                spec.commandLine().getOut(),
                "Memory of a record",
                String.join(" ", spec.commandLine().getParseResult().originalArgs()),
                RedisProcesses.output(List.of(peer + "-server", "--version")).strip());
        report.line("");
        report.line(String.format(
                Locale.ROOT,
                "%,d records of %d + %d bytes; %d node(s), %s; node JVMs with %s.",
                keys,
                keyBytes,
                valueBytes,
                cluster.nodes,
                String.join(", ", cluster.settings),
                jvmFlags()));
        JavaMemory heap;
        Measured node;
        long missing;
        try (LocalCluster nodes = cluster.start()) {
            ProcessHandle process = nodes.process(0).toHandle();
            JavaMemory.of(process);
            ProcessMemory empty = ProcessMemory.of(process);
            fill(nodes, workload);
            TimeUnit.SECONDS.sleep(settleSeconds);
            heap = JavaMemory.of(process);
            node = new Measured("Murmur, one node", empty, ProcessMemory.of(process));
            missing = notInMemory(nodes, workload);
        }
        Measured redis = measureRedis(workload);
        report(report, node, redis, heap);
        report.write(results.folder(), name);
        if (missing > 0) {
            report.line(missing + " of " + PROBES
                    + " reads were not answered by the row cache: raise storage.row-cache-bytes by --set.");
            return 1;
        }
        return 0;
    }

    /** Reads keys from the first to the last at all owners, and returns how many of them the first node had not in its row cache. */
    private long notInMemory(LocalCluster nodes, Workload workload) throws IOException, InterruptedException {
        long before = rowCacheHits(nodes);
        try (MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            BlockingCache<byte[], byte[]> cache =
                    client.cache("default", Codec.bytes(), Codec.bytes()).blocking();
            for (long probe = 0; probe < PROBES; probe++) {
                cache.get(workload.key((int) (probe * keys / PROBES)), CallOptions.at(ConsistencyLevel.ALL));
            }
        }
        return PROBES - (rowCacheHits(nodes) - before);
    }

    private static long rowCacheHits(LocalCluster nodes) throws IOException, InterruptedException {
        return String.valueOf(nodes.text(0, "/metrics"))
                .lines()
                .filter(line -> line.startsWith("murmur_row_cache_hits_total"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .findAny()
                .orElseThrow(() -> new IOException("the node does not tell its metrics"));
    }

    /** Those that the nodes have from this process. */
    private static String jvmFlags() {
        return String.join(
                " ",
                ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                        .filter(flag -> flag.startsWith("-X"))
                        .toList());
    }

    private static void fill(LocalCluster nodes, Workload workload) throws IOException {
        CallOptions all = CallOptions.at(ConsistencyLevel.ALL).withTimeout(Duration.ofSeconds(30));
        try (Target cluster = new MurmurTarget(ClusterOptions.connect(ClusterOptions.addresses(nodes)), all, all)) {
            LoadStatistics filled = new ClosedLoop(cluster, workload.preload(), IN_FLIGHT)
                    .start()
                    .join();
            if (filled.errorCount() > 0) {
                throw new IOException("the cluster could not be filled: " + filled.errors());
            }
        }
    }

    private Measured measureRedis(Workload workload) throws IOException, InterruptedException {
        int port = cluster.basePort + PEER_OFFSET;
        try (RedisProcesses server = RedisProcesses.one(
                        peer + "-server", cluster.data.resolve("redis"), port, RedisProcesses.Appending.NO);
                Jedis redis = new Jedis("127.0.0.1", port)) {
            ProcessHandle process = server.handles().get(0);
            ProcessMemory empty = ProcessMemory.of(process);
            Supplier<@Nullable Operation> all = workload.preload();
            for (int first = 0; first < keys; first += PIPELINE) {
                Pipeline pipeline = redis.pipelined();
                for (int number = first; number < Math.min(keys, first + PIPELINE); number++) {
                    if (all.get() instanceof Operation.Write write) {
                        pipeline.set(write.key(), write.value());
                    }
                }
                pipeline.sync();
            }
            if (redis.dbSize() != keys) {
                throw new IOException("Redis holds " + redis.dbSize() + " keys instead of " + keys);
            }
            TimeUnit.SECONDS.sleep(settleSeconds);
            return new Measured(peer, empty, ProcessMemory.of(process));
        }
    }

    private void report(Results report, Measured node, Measured redis, JavaMemory heap) {
        double ratio = node.full.residentBytes() / (double) redis.full.residentBytes();
        report.header("process", "empty MiB", "full MiB", "of that anonymous", "bytes a record", "of that added");
        for (Measured each : List.of(node, redis)) {
            report.row(
                    each.who,
                    mebibytes(each.empty.residentBytes()),
                    mebibytes(each.full.residentBytes()),
                    mebibytes(each.full.anonymousBytes()),
                    String.format(Locale.ROOT, "%.0f", each.perRecord(keys)),
                    String.format(Locale.ROOT, "%.0f", each.addedPerRecord(keys)));
        }
        report.line("");
        report.line(String.format(
                Locale.ROOT,
                "**%.2f times its memory, and %.2f times what the records add.** The node's heap: %s MiB live (%.0f bytes a record), %s MiB committed.",
                ratio,
                node.addedPerRecord(keys) / redis.addedPerRecord(keys),
                mebibytes(heap.liveBytes()),
                heap.liveBytes() / (double) keys,
                mebibytes(heap.committedBytes())));
        report.header("class", "objects", "MiB", "bytes a record");
        for (Instances each :
                heap.classes().subList(0, Math.min(CLASSES_SHOWN, heap.classes().size()))) {
            report.row(
                    "`" + each.name() + "`",
                    String.format(Locale.ROOT, "%,d", each.count()),
                    mebibytes(each.bytes()),
                    String.format(Locale.ROOT, "%.1f", each.bytes() / (double) keys));
        }
        if (!heap.nativeBytes().isEmpty()) {
            report.header("part of the JVM", "MiB committed");
            heap.nativeBytes().forEach((part, bytes) -> report.row(part, mebibytes(bytes)));
        }
        report.fact(facts(node, redis, heap, ratio));
    }

    private Map<String, Object> facts(Measured node, Measured redis, JavaMemory heap, double ratio) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("benchmark", "memory");
        facts.put("records", keys);
        facts.put("keyBytes", keyBytes);
        facts.put("valueBytes", valueBytes);
        facts.put("settings", String.join(" ", cluster.settings));
        facts.put("jvm", jvmFlags());
        node.addTo(facts, "node", keys);
        redis.addTo(facts, peer, keys);
        facts.put("node.heapLiveBytes", heap.liveBytes());
        facts.put("node.heapCommittedBytes", heap.committedBytes());
        facts.put("ratio", ratio);
        return facts;
    }

    private static String mebibytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f", bytes / (double) (1 << 20));
    }
}
