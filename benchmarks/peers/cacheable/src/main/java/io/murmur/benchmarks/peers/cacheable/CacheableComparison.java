package io.murmur.benchmarks.peers.cacheable;

import io.murmur.benchmarks.Results;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Comparison of what a hit of {@code @Cacheable} costs: one cache after the other, and all of them again. */
final class CacheableComparison {

    private static final int THREADS = 8;
    private static final int ROUNDS = 2;

    /** One hit in so many is timed, since a clock takes as long as the fastest of them. */
    private static final int TIMED = 16;

    private interface Starting {
        CacheServers start(Path folder) throws Exception;
    }

    /** @param cpuNanos processor time of this process for one hit, the cache's client included */
    private record Hits(double perSecond, double cpuNanos, Histogram nanos, long missed) {}

    private CacheableComparison() {}

    /** @param arguments the folder for the results, for how many seconds each is measured, of how many keys, after how many seconds of warm-up, and the names of the caches */
    public static void main(String[] arguments) throws Exception {
        int seconds = Integer.parseInt(arguments[1]);
        int keys = Integer.parseInt(arguments[2]);
        int warmUp = Integer.parseInt(arguments[3]);
        Map<String, Starting> caches = new LinkedHashMap<>();
        caches.put("murmur", folder -> CacheServers.murmur(folder, Duration.ZERO));
        caches.put("hazelcast", folder -> CacheServers.hazelcast(false));
        caches.put("redisson", CacheServers::redisson);
        caches.put("murmur-near", folder -> CacheServers.murmur(folder, Duration.ofSeconds(1)));
        caches.put("murmur-near-10s", folder -> CacheServers.murmur(folder, Duration.ofSeconds(10)));
        caches.put("hazelcast-near", folder -> CacheServers.hazelcast(true));
        caches.put("caffeine", folder -> CacheServers.caffeine());
        Results results = new Results(
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                "What a hit of @Cacheable costs",
                "cacheable --seconds " + seconds + " --keys " + keys + " --warmup " + warmUp + " --caches "
                        + arguments[4],
                THREADS + " threads, " + keys + " keys, values of 100 characters");
        List<String> wanted = List.of(arguments[4].split(","));
        if (!caches.keySet().containsAll(wanted)) {
            System.err.println("--caches takes " + String.join(", ", caches.keySet()) + ", not " + arguments[4]);
            System.exit(2);
        }
        caches.keySet().retainAll(wanted);
        results.header(
                "cache",
                "round",
                "hits a second",
                "processor time of the application, µs a hit",
                "p50, µs",
                "p99, µs",
                "missed");
        for (int round = 1; round <= ROUNDS; round++) {
            for (Map.Entry<String, Starting> cache : caches.entrySet()) {
                Path folder = Files.createTempDirectory("cacheable");
                try (CacheServers servers = cache.getValue().start(folder.resolve("data"))) {
                    report(results, cache.getKey(), round, measured(servers.manager(), warmUp, seconds, keys));
                }
            }
        }
        results.write(Path.of(arguments[0]), "cacheable");
        // Some clients leave threads.
        System.exit(0);
    }

    private static void report(Results results, String cache, int round, Hits hits) {
        results.row(
                cache,
                round,
                String.format("%,.0f", hits.perSecond()),
                String.format("%.2f", hits.cpuNanos() / 1000),
                String.format("%.1f", hits.nanos().getValueAtPercentile(50) / 1000.0),
                String.format("%.1f", hits.nanos().getValueAtPercentile(99) / 1000.0),
                hits.missed());
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("cache", cache);
        facts.put("round", round);
        facts.put("hitsPerSecond", hits.perSecond());
        facts.put("cpuNanos", hits.cpuNanos());
        facts.put("p50Nanos", hits.nanos().getValueAtPercentile(50));
        facts.put("p99Nanos", hits.nanos().getValueAtPercentile(99));
        facts.put("missed", hits.missed());
        results.fact(facts);
    }

    private static Hits measured(CacheManager manager, int warmUp, int seconds, int keys) throws InterruptedException {
        try (AnnotationConfigApplicationContext application = new AnnotationConfigApplicationContext()) {
            application.registerBean("cacheManager", CacheManager.class, () -> manager);
            application.register(CachedMethod.class);
            application.refresh();
            CachedMethod method = application.getBean(CachedMethod.class);
            for (long id = 0; id < keys; id++) {
                method.find(id);
            }
            hits(method, warmUp, keys);
            return hits(method, seconds, keys);
        }
    }

    private static long cpuNanos() {
        return ManagementFactory.getPlatformMXBean(com.sun.management.OperatingSystemMXBean.class)
                .getProcessCpuTime();
    }

    private static Hits hits(CachedMethod method, int seconds, int keys) throws InterruptedException {
        long missedBefore = method.calls();
        long cpuStart = cpuNanos();
        long start = System.nanoTime();
        long end = start + TimeUnit.SECONDS.toNanos(seconds);
        List<Thread> threads = new ArrayList<>();
        Histogram all = new Histogram(TimeUnit.MINUTES.toNanos(1), 3);
        long[] count = {0};
        for (int number = 0; number < THREADS; number++) {
            SplittableRandom random = new SplittableRandom(number);
            Thread thread = new Thread(() -> {
                Histogram nanos = new Histogram(TimeUnit.MINUTES.toNanos(1), 3);
                long calls = 0;
                long now = System.nanoTime();
                while (now < end) {
                    for (int i = 1; i < TIMED; i++) {
                        method.find(random.nextInt(keys));
                    }
                    long before = System.nanoTime();
                    method.find(random.nextInt(keys));
                    now = System.nanoTime();
                    nanos.recordValue(now - before);
                    calls += TIMED;
                }
                synchronized (all) {
                    all.add(nanos);
                    count[0] += calls;
                }
            });
            thread.start();
            threads.add(thread);
        }
        for (Thread thread : threads) {
            thread.join();
        }
        double took = (System.nanoTime() - start) / 1e9;
        return new Hits(
                count[0] / took, (cpuNanos() - cpuStart) / (double) count[0], all, method.calls() - missedBefore);
    }
}
