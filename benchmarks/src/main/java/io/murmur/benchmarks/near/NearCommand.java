package io.murmur.benchmarks.near;

import com.google.common.collect.Lists;
import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how quickly a near cache sees another client's delete, and how often it reads unchanged keys. */
@Command(
        name = "near",
        sortOptions = false,
        description = {
            "Measure the invalidation delay and the read load of a near cache, with all nodes up and with one killed.",
            "Exits with 1 if the p99 delay exceeds 20 ms, or 10,000 hot keys cause more than 1,400 reads per second."
        })
public final class NearCommand extends Benchmark {

    private static final int DELETES = 1000;
    private static final int FILL_BATCH = 250;
    private static final int WARM_UP_SECONDS = 3;
    private static final double MAX_P99_MILLIS = 20;
    private static final long MAX_READS_PER_SECOND = 1400;
    private static final String VALUE = "v".repeat(100);

    private final List<String> keys =
            IntStream.range(0, 10_000).mapToObj(i -> "key" + i).toList();

    @Option(
            names = "--seconds",
            defaultValue = "32",
            description = "time for which reads are counted; each key is read every 30 s (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Override
    protected Results prepare() throws IOException {
        require(seconds > 0, "--seconds must be at least 1");
        return newPage("Near caches");
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        page.header("Nodes down", "Reads/s", "Delay p50, ms", "Delay p99, ms", "Delay max, ms");
        boolean isMet = true;
        try (LocalCluster nodes = cluster().start();
                MurmurClient writing = ClusterOptions.connect(ClusterOptions.addresses(nodes));
                MurmurClient reading = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            Cache<String, String> cache = writing.cache("default", Codec.string(), Codec.string());
            NearCache<String, String> near =
                    reading.cache("default", Codec.string(), Codec.string()).near(100 << 20, Duration.ofSeconds(1));
            fill(cache, near, keys.size());
            // Warms up the code for deletes and invalidations.
            delaysMillis(cache, near);
            for (int down = 0; down <= 1; down++) {
                fill(cache, near, DELETES);
                if (down == 1) {
                    nodes.kill(0);
                }
                use(near, WARM_UP_SECONDS);
                long before = reads(nodes, down);
                use(near, seconds);
                long rate = (reads(nodes, down) - before) / seconds;
                double[] delays = delaysMillis(cache, near);
                double p99 = delays[DELETES * 99 / 100];
                page.row(down, rate, format(delays[DELETES / 2]), format(p99), format(delays[DELETES - 1]));
                page.fact(Map.of("nodesDown", down, "readsPerSecond", rate, "p99Millis", p99));
                isMet &= p99 <= MAX_P99_MILLIS && rate <= MAX_READS_PER_SECOND;
            }
        }
        return isMet;
    }

    /** Writes the first keys, and reads them into the near cache. */
    private void fill(Cache<String, String> cache, NearCache<String, String> near, int count) {
        for (List<String> batch : Lists.partition(keys.subList(0, count), FILL_BATCH)) {
            cache.putAll(batch.stream().collect(Collectors.toMap(key -> key, key -> VALUE)));
            try (ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
                batch.forEach(key -> readers.execute(() -> near.get(key)));
            }
        }
    }

    /** Looks up each key about 100 times per second. */
    private void use(NearCache<String, String> near, int forSeconds) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(forSeconds);
        while (System.nanoTime() - end < 0) {
            keys.forEach(key -> near.get(key));
            Thread.sleep(10);
        }
    }

    /** Returns the sorted times from the start of a delete until the near cache returns no value. */
    private double[] delaysMillis(Cache<String, String> cache, NearCache<String, String> near) {
        double[] delays = new double[DELETES];
        for (int i = 0; i < DELETES; i++) {
            String key = keys.get(i);
            if (near.get(key).isEmpty()) {
                throw new IllegalStateException("key '" + key + "' has no value before its delete");
            }
            long start = System.nanoTime();
            cache.delete(key);
            while (near.get(key).isPresent()) {
                LockSupport.parkNanos(100_000);
            }
            delays[i] = (System.nanoTime() - start) / 1e6;
        }
        Arrays.sort(delays);
        return delays;
    }

    /** Returns the number of keys that the running nodes have read as coordinators. */
    private static long reads(LocalCluster nodes, int firstRunning) throws IOException, InterruptedException {
        long sum = 0;
        for (int node = firstRunning; node < nodes.size(); node++) {
            sum += (long) Counters.metric(nodes, node, "murmur_reads_total");
        }
        return sum;
    }

    private static String format(double millis) {
        return String.format(Locale.ROOT, "%.1f", millis);
    }
}
