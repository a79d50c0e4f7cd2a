package io.murmur.benchmarks.peers.cacheable;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.io.Closer;
import io.murmur.benchmarks.common.Results;
import io.murmur.client.ConsistencyLevel;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Measures the cost of a {@code @Cacheable} hit. The caches alternate, so that machine noise affects all alike. */
final class CacheableComparison {

    private static final int FIRST_PORT = 17_400;
    private static final int PORTS_OF_A_CACHE = 10;

    /** Warm-up before each measurement, because near-cache entries expire while other caches are measured. */
    private static final int SETTLING_SECONDS = 2;

    /** Latency sampling interval, in hits. Reading the clock costs as much as the fastest hit. */
    private static final int TIMED = 16;

    private interface Starting {
        CacheServers start(Path folder, int port) throws Exception;
    }

    /** One measurement. {@code cpuNanos} is this process's CPU time per hit, including the cache client. */
    private record Hits(double perSecond, double cpuNanos, Histogram nanos, long missed) {}

    private CacheableComparison() {}

    /** Takes the results directory, followed by all options of {@code ./murmur bench cacheable} with their values. */
    public static void main(String[] arguments) throws Exception {
        List<String> options = List.of(arguments).subList(1, arguments.length);
        UnaryOperator<String> option = name -> options.get(options.indexOf(name) + 1);
        int keys = Integer.parseInt(option.apply("--keys"));
        int seconds = Integer.parseInt(option.apply("--seconds"));
        List<Integer> threads = Stream.of(option.apply("--threads").split(","))
                .map(Integer::valueOf)
                .toList();
        Thread.Builder kind =
                option.apply("--thread-kind").equals("virtual") ? Thread.ofVirtual() : Thread.ofPlatform();
        Map<String, Starting> caches = chosen(List.of(option.apply("--caches").split(",")));
        Results results = new Results(
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                "Cost of a @Cacheable hit",
                "cacheable " + String.join(" ", options),
                "values of 100 characters; each row is the median measurement");
        results.header("cache", "threads", "hits/s", "min, max", "client CPU, µs/hit", "p50, µs", "p99, µs", "missed");
        try (Closer running = Closer.create()) {
            Map<String, CachedMethod> methods = new LinkedHashMap<>();
            for (Map.Entry<String, Starting> cache : caches.entrySet()) {
                Path folder = Files.createTempDirectory("cacheable").resolve("data");
                int port = FIRST_PORT + PORTS_OF_A_CACHE * methods.size();
                CacheServers servers = running.register(cache.getValue().start(folder, port));
                CachedMethod method =
                        running.register(application(servers.manager())).getBean(CachedMethod.class);
                LongStream.range(0, keys).forEach(method::find);
                methods.put(cache.getKey(), method);
            }
            for (CachedMethod method : methods.values()) {
                hits(method, kind, Collections.max(threads), Integer.parseInt(option.apply("--warmup")), keys);
            }
            for (int count : threads) {
                ListMultimap<String, Hits> turns = LinkedListMultimap.create();
                for (int turn = Integer.parseInt(option.apply("--turns")); turn > 0; turn--) {
                    for (Map.Entry<String, CachedMethod> cache : methods.entrySet()) {
                        hits(cache.getValue(), kind, count, SETTLING_SECONDS, keys);
                        turns.put(cache.getKey(), hits(cache.getValue(), kind, count, seconds, keys));
                    }
                }
                methods.keySet().forEach(cache -> report(results, cache, count, turns.get(cache)));
            }
        }
        results.write(Path.of(arguments[0]), "cacheable");
        // Some clients leave non-daemon threads running.
        System.exit(0);
    }

    private static Map<String, Starting> chosen(List<String> wanted) {
        Map<String, Starting> caches = new LinkedHashMap<>();
        caches.put("murmur", (folder, port) -> CacheServers.murmur(folder, port, ConsistencyLevel.QUORUM, false));
        caches.put("murmur-one", (folder, port) -> CacheServers.murmur(folder, port, ConsistencyLevel.ONE, false));
        caches.put("hazelcast", (folder, port) -> CacheServers.hazelcast(port, false));
        caches.put("redisson", CacheServers::redisson);
        caches.put("murmur-near", (folder, port) -> CacheServers.murmur(folder, port, ConsistencyLevel.QUORUM, true));
        caches.put("hazelcast-near", (folder, port) -> CacheServers.hazelcast(port, true));
        caches.put("caffeine", (folder, port) -> CacheServers.caffeine());
        if (!caches.keySet().containsAll(wanted)) {
            System.err.println(
                    "--caches takes " + String.join(", ", caches.keySet()) + ", not " + String.join(",", wanted));
            System.exit(2);
        }
        caches.keySet().retainAll(wanted);
        return caches;
    }

    private static AnnotationConfigApplicationContext application(CacheManager manager) {
        AnnotationConfigApplicationContext application = new AnnotationConfigApplicationContext();
        application.registerBean("cacheManager", CacheManager.class, () -> manager);
        application.register(CachedMethod.class);
        application.refresh();
        return application;
    }

    private static void report(Results results, String cache, int threads, List<Hits> turns) {
        List<Hits> sorted = turns.stream()
                .sorted(Comparator.comparingDouble(Hits::perSecond))
                .toList();
        Hits median = sorted.get(sorted.size() / 2);
        results.row(
                cache,
                threads,
                String.format("%,.0f", median.perSecond()),
                String.format(
                        "%,.0f, %,.0f",
                        sorted.getFirst().perSecond(), sorted.getLast().perSecond()),
                String.format("%.2f", median.cpuNanos() / 1000),
                String.format("%.1f", median.nanos().getValueAtPercentile(50) / 1000.0),
                String.format("%.1f", median.nanos().getValueAtPercentile(99) / 1000.0),
                turns.stream().mapToLong(Hits::missed).sum());
        for (Hits hits : turns) {
            Map<String, Object> facts = new LinkedHashMap<>();
            facts.put("cache", cache);
            facts.put("threads", threads);
            facts.put("hitsPerSecond", hits.perSecond());
            facts.put("cpuNanos", hits.cpuNanos());
            facts.put("p50Nanos", hits.nanos().getValueAtPercentile(50));
            facts.put("p99Nanos", hits.nanos().getValueAtPercentile(99));
            facts.put("missed", hits.missed());
            results.fact(facts);
        }
    }

    private static long cpuNanos() {
        return ManagementFactory.getPlatformMXBean(com.sun.management.OperatingSystemMXBean.class)
                .getProcessCpuTime();
    }

    private static Hits hits(CachedMethod method, Thread.Builder kind, int callers, int seconds, int keys)
            throws InterruptedException {
        long missedBefore = method.calls();
        long cpuStart = cpuNanos();
        long start = System.nanoTime();
        long end = start + TimeUnit.SECONDS.toNanos(seconds);
        List<Thread> threads = new ArrayList<>();
        Histogram all = new Histogram(TimeUnit.MINUTES.toNanos(1), 2);
        long[] count = {0};
        for (int number = 0; number < callers; number++) {
            SplittableRandom random = new SplittableRandom(number);
            Thread thread = kind.start(() -> {
                Histogram nanos = new Histogram(TimeUnit.MINUTES.toNanos(1), 2);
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
