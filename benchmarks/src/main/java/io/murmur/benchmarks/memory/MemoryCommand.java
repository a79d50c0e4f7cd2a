package io.murmur.benchmarks.memory;

import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.benchmarks.common.MurmurTarget;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.driver.ClosedLoop;
import io.murmur.benchmarks.driver.LoadStatistics;
import io.murmur.benchmarks.driver.Target;
import io.murmur.benchmarks.driver.Workload;
import io.murmur.benchmarks.driver.Workload.Operation;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/** Measures the resident memory of one node and of one Redis that hold the same records. */
@Command(
        name = "memory",
        sortOptions = false,
        description = {
            "Measure resident memory per record, compared with Redis or Valkey.",
            "Fills a cluster in which every node holds every record in its row cache, and measures one idle node after"
                    + " a concurrent garbage collection. Then does the same with one Redis that keeps nothing on disk.",
            "Needs redis-server or valkey-server on the path. Exits with 1 if some records were not in memory."
        })
public final class MemoryCommand extends Benchmark {

    private static final int IN_FLIGHT = 512;
    private static final int PIPELINE = 1000;
    private static final int PROBES = 2000;

    /** The row cache's overhead per entry, plus a margin for uneven distribution over the shards. */
    private static final int ROW_OVERHEAD_BYTES = 80;

    @Option(
            names = "--peer",
            paramLabel = "redis|valkey",
            defaultValue = "redis",
            description = "the server to compare with (default: ${DEFAULT-VALUE})")
    private String peer = "redis";

    @Option(names = "--keys", defaultValue = "1000000", description = "number of records (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(names = "--key-bytes", defaultValue = "24", description = "key size (default: ${DEFAULT-VALUE})")
    private int keyBytes;

    @Option(names = "--value-bytes", defaultValue = "100", description = "value size (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(
            names = "--settle",
            paramLabel = "SECONDS",
            defaultValue = "45",
            description = "idle time before each measurement (default: ${DEFAULT-VALUE})")
    private int settleSeconds;

    /** The memory of a process before and after the records are loaded. */
    private record Measured(String name, ProcessMemory empty, ProcessMemory full) {

        double perRecord(int records) {
            return full.residentBytes() / (double) records;
        }

        double addedPerRecord(int records) {
            return (full.residentBytes() - empty.residentBytes()) / (double) records;
        }

        void addTo(Map<String, Object> fields, String prefix, int records) {
            fields.put(prefix + ".emptyBytes", empty.residentBytes());
            fields.put(prefix + ".residentBytes", full.residentBytes());
            fields.put(prefix + ".anonymousBytes", full.anonymousBytes());
            fields.put(prefix + ".bytesPerRecord", perRecord(records));
        }
    }

    @Override
    protected Results prepare() throws IOException {
        require(peer.equals("redis") || peer.equals("valkey"), "--peer must be redis or valkey, not '" + peer + "'");
        cluster()
                .addDefaults(
                        "storage.row-cache-bytes=" + (long) keys * (ROW_OVERHEAD_BYTES + keyBytes + valueBytes) + "B",
                        // Loading is not measured, and may be slow on a busy machine.
                        "timeouts.write=30s");
        return newPage("Memory per record", versionOf(peer + "-server"));
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        Workload workload = new Workload(keys, keyBytes, valueBytes, 0, Workload.Distribution.UNIFORM, 1);
        page.line("");
        page.line(String.format(
                Locale.ROOT,
                "%,d records of %d + %d bytes; node JVMs with %s.",
                keys,
                keyBytes,
                valueBytes,
                jvmFlags()));
        page.line("");
        page.line("Each node holds every record, and the first one is measured.");

        Measured node;
        long missing;
        try (LocalCluster nodes = cluster().start()) {
            ProcessHandle process = nodes.process(0).toHandle();
            TimeUnit.SECONDS.sleep(settleSeconds);
            collectGarbage(process);
            ProcessMemory empty = ProcessMemory.of(process);
            fill(nodes, workload);
            TimeUnit.SECONDS.sleep(settleSeconds);
            collectGarbage(process);
            node = new Measured("Murmur, one node", empty, ProcessMemory.of(process));
            missing = countRowCacheMisses(nodes, workload);
        }
        Measured redis = measureRedis(workload);
        report(page, node, redis);
        if (missing > 0) {
            page.line(missing + " of " + PROBES
                    + " reads missed the row cache; raise memory and storage.row-cache-bytes with --set.");
        }
        return missing <= 0;
    }

    /**
     * Runs two collections in the node, because memory held by a {@code Cleaner} is freed only by the second. They are
     * concurrent, like the node's own, and so leave garbage in heap regions that also have live objects.
     */
    private static void collectGarbage(ProcessHandle node) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        for (int run = 0; run < 2; run++) {
            String output = Processes.run(jcmd, String.valueOf(node.pid()), "GC.run");
            if (!output.contains("Command executed successfully")) {
                throw new IOException("jcmd could not run a garbage collection in the node: " + output.strip());
            }
        }
    }

    /** Reads a sample of the keys at ALL, and returns the number of row-cache misses on the first node. */
    private long countRowCacheMisses(LocalCluster nodes, Workload workload) throws IOException, InterruptedException {
        long before = rowCacheHits(nodes);
        try (MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            Cache<byte[], byte[]> cache = client.cache("default", Codec.bytes(), Codec.bytes());
            for (long probe = 0; probe < PROBES; probe++) {
                cache.get(workload.key((int) (probe * keys / PROBES)), ConsistencyLevel.ALL);
            }
        }
        return PROBES - (rowCacheHits(nodes) - before);
    }

    private static long rowCacheHits(LocalCluster nodes) throws IOException, InterruptedException {
        return (long) Counters.metric(nodes, 0, "murmur_row_cache_hits_total");
    }

    /** Returns the JVM flags that the nodes inherit from this process. */
    private static String jvmFlags() {
        return String.join(
                " ",
                ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                        .filter(flag -> flag.startsWith("-X"))
                        .toList());
    }

    private static void fill(LocalCluster nodes, Workload workload) throws IOException {
        RequestOptions all =
                RequestOptions.defaults().consistency(ConsistencyLevel.ALL).timeout(Duration.ofSeconds(30));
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
        try (OriginalRedis server = OriginalRedis.start(
                        Path.of(peer + "-server"), cluster().data().resolve("redis"));
                Jedis redis = ClusterOptions.connectRedis(server.port())) {
            ProcessHandle process = server.process();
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

    private void report(Results page, Measured node, Measured redis) {
        double ratio = node.full.residentBytes() / (double) redis.full.residentBytes();
        page.header("process", "empty MiB", "full MiB", "anonymous MiB", "bytes/record", "added bytes/record");
        for (Measured each : List.of(node, redis)) {
            page.row(
                    each.name,
                    mebibytes(each.empty.residentBytes()),
                    mebibytes(each.full.residentBytes()),
                    mebibytes(each.full.anonymousBytes()),
                    String.format(Locale.ROOT, "%.0f", each.perRecord(keys)),
                    String.format(Locale.ROOT, "%.0f", each.addedPerRecord(keys)));
        }
        page.line("");
        page.line(String.format(
                Locale.ROOT,
                "**Murmur uses %.2f times the total memory, and %.2f times the added memory per record.**",
                ratio,
                node.addedPerRecord(keys) / redis.addedPerRecord(keys)));
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("benchmark", "memory");
        fields.put("records", keys);
        fields.put("keyBytes", keyBytes);
        fields.put("valueBytes", valueBytes);
        fields.put("settings", cluster().description());
        fields.put("jvm", jvmFlags());
        node.addTo(fields, "node", keys);
        redis.addTo(fields, peer, keys);
        fields.put("ratio", ratio);
        page.fact(fields);
    }

    private static String mebibytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f", bytes / (double) (1 << 20));
    }
}
