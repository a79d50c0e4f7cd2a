package io.murmur.benchmarks.peers.cacheable;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.io.Closer;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.peers.CacheableOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;

/**
 * Measures {@code @Cacheable} hits, locks, queues and transactions. The caches alternate, so that machine noise affects
 * all alike.
 */
final class CacheableComparison {

    private static final int FIRST_PORT = 17_400;
    private static final int PORTS_PER_CACHE = 10;
    private static final Set<String> CACHES_WITH_LOCKS =
            Set.of("murmur", "baseline", "hazelcast", "redisson", "redisson-fsync");
    private static final Set<String> CACHES_WITH_TRANSACTIONS = Set.of("murmur", "redisson", "redisson-fsync");

    private CacheableComparison() {}

    /** Takes the options of {@code ./murmur bench cacheable}. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        CacheableOptions options = CommandLine.populateCommand(new CacheableOptions(), arguments);
        Results results = new Results(
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                "Cache hits, locks, queues and transactions from Java",
                "cacheable " + String.join(" ", arguments),
                "each row is the median of " + options.rounds() + " alternating rounds");
        results.header(
                "operation",
                "threads",
                "cache",
                "ops/s",
                "min, max",
                "client CPU, µs/op",
                "server CPU, µs/op",
                "p50, µs",
                "p99, µs",
                "misses");
        try (Closer closer = Closer.create()) {
            List<CacheProcesses> caches = new ArrayList<>();
            for (String cache : options.caches()) {
                int port = FIRST_PORT + PORTS_PER_CACHE * caches.size();
                caches.add(new CacheProcesses(cache, options, port, closer));
            }
            for (String operation : options.operations()) {
                List<CacheProcesses> capable = caches.stream()
                        .filter(cache -> supports(cache.cache(), operation))
                        .toList();
                compare(operation, capable, options, results);
            }
        }
        results.write(options.resultFolder(), "cacheable");
    }

    private static boolean supports(String cache, String operation) {
        return switch (operation) {
            case "lock", "contended-lock" -> CACHES_WITH_LOCKS.contains(cache);
            case "queue", "transaction" -> CACHES_WITH_TRANSACTIONS.contains(cache);
            default -> true;
        };
    }

    private static void compare(
            String operation, List<CacheProcesses> caches, CacheableOptions options, Results results)
            throws IOException {
        // Each round receives the messages that it has sent.
        List<String> steps = operation.equals("queue") ? List.of("send", "receive") : List.of(operation);
        for (CacheProcesses cache : caches) {
            for (String step : steps) {
                cache.measure(step, Collections.max(options.threads()), options.warmUpSeconds());
            }
        }
        for (int threads : options.threads()) {
            Map<String, ListMultimap<String, Measurement>> byStep = new LinkedHashMap<>();
            for (int round = 0; round < options.rounds(); round++) {
                for (CacheProcesses cache : caches) {
                    if (cache.cache().endsWith("near")) {
                        // Refills the near cache, in case its entries expired while the other caches were measured.
                        cache.measure(operation, threads, 1);
                    }
                    for (String step : steps) {
                        byStep.computeIfAbsent(step, ignored -> LinkedListMultimap.create())
                                .put(cache.cache(), cache.measure(step, threads, options.seconds()));
                    }
                }
            }
            byStep.forEach((step, rounds) ->
                    rounds.keySet().forEach(cache -> report(results, step, threads, cache, rounds.get(cache))));
        }
    }

    private static void report(Results results, String operation, int threads, String cache, List<Measurement> rounds) {
        List<Measurement> sorted = rounds.stream()
                .sorted(Comparator.comparingDouble(Measurement::perSecond))
                .toList();
        Measurement median = sorted.get(sorted.size() / 2);
        results.row(
                operation,
                threads,
                cache,
                String.format("%,.0f", median.perSecond()),
                String.format(
                        "%,.0f, %,.0f",
                        sorted.getFirst().perSecond(), sorted.getLast().perSecond()),
                String.format("%.2f", median.cpuNanos() / 1000),
                String.format("%.2f", median.serverCpuNanos() / 1000),
                String.format("%.1f", median.p50Nanos() / 1000.0),
                String.format("%.1f", median.p99Nanos() / 1000.0),
                rounds.stream().mapToLong(Measurement::misses).sum());
        for (Measurement round : rounds) {
            results.fact(ImmutableMap.<String, Object>builder()
                    .put("operation", operation)
                    .put("threads", threads)
                    .put("cache", cache)
                    .put("perSecond", round.perSecond())
                    .put("cpuNanos", round.cpuNanos())
                    .put("serverCpuNanos", round.serverCpuNanos())
                    .put("p50Nanos", round.p50Nanos())
                    .put("p99Nanos", round.p99Nanos())
                    .put("misses", round.misses())
                    .buildOrThrow());
        }
    }
}
