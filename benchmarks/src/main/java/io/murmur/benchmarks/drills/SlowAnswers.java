package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.ClusterOptions;
import io.murmur.client.BlockingCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import redis.clients.jedis.Jedis;

/** Drill of the commands that once took longer than clients wait. */
final class SlowAnswers {

    private static final int CONNECTIONS = 200;
    private static final int TURNS = 9;
    private static final int BATCH = 2_000;
    private static final int CLEARS_TO_COMPILE = 500;

    private SlowAnswers() {}

    /** @param keys how many the cache has when it is cleared */
    static void play(Drill drill, int keys) throws IOException, InterruptedException {
        try (LocalCluster nodes = drill.cluster.start();
                Jedis redis = Drill.jedis(nodes, 0)) {
            byte[] key = {'k'};
            byte[] value = new byte[8 << 20];
            drill.atMost(
                    "longest SET of 8 MiB, ms", turns(() -> redis.set(key, value))[TURNS - 1], Drill.PATIENCE_MILLIS);
            drill.atMost("longest GET of 8 MiB, ms", turns(() -> redis.get(key))[TURNS - 1], Drill.PATIENCE_MILLIS);
            count(drill, nodes);

            fill(nodes, 10);
            long[] few = turns(redis::flushAll);
            drill.atMost("longest FLUSHALL of few keys, ms", few[TURNS - 1], Drill.PATIENCE_MILLIS);
            drill.note("median FLUSHALL of few keys, ms", few[TURNS / 2]);
            fill(nodes, keys);
            drill.atMost(
                    "FLUSHALL of " + Drill.text(keys) + " keys, ms",
                    Drill.millisOf(redis::flushAll),
                    Drill.PATIENCE_MILLIS);
            drill.atMost("keys afterwards", redis.dbSize(), 0);
            IntStream.range(0, CLEARS_TO_COMPILE).forEach(ignored -> redis.flushAll());
            drill.note(
                    "median FLUSHALL after " + CLEARS_TO_COMPILE + " of them, ms", turns(redis::flushAll)[TURNS / 2]);
            drill.note("bytes of CLUSTER NODES", redis.clusterNodes().length());
        }
    }

    /** Returns how many milliseconds each turn took, sorted. */
    private static long[] turns(Runnable call) {
        return LongStream.generate(() -> Drill.millisOf(call))
                .limit(TURNS)
                .sorted()
                .toArray();
    }

    private static void count(Drill drill, LocalCluster nodes) throws IOException, InterruptedException {
        List<Jedis> connections = IntStream.range(0, CONNECTIONS)
                .mapToObj(number -> Drill.jedis(nodes, number % Drill.NODES))
                .toList();
        AtomicLong longest = new AtomicLong();
        AtomicLong counted = new AtomicLong();
        Drill.during(
                CONNECTIONS,
                number -> {
                    longest.accumulateAndGet(
                            Drill.millisOf(() -> connections.get(number).incr("counter")), Math::max);
                    counted.incrementAndGet();
                },
                () -> TimeUnit.SECONDS.sleep(10));
        drill.note("INCR of one key by " + CONNECTIONS + " connections to all nodes, a second", counted.get() / 10);
        drill.atMost("longest of those, ms", longest.get(), Drill.PATIENCE_MILLIS);
        drill.atMost("error of their sum", Math.abs(connections.getFirst().incrBy("counter", 0) - counted.get()), 0);
        connections.forEach(Jedis::close);
    }

    private static void fill(LocalCluster nodes, int keys) throws IOException {
        try (MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            BlockingCache<Long, String> cache =
                    client.cache("default", Codec.decimal(), Codec.string()).blocking();
            for (long first = 0; first < keys; first += BATCH) {
                Map<Long, String> some = new HashMap<>();
                LongStream.range(first, Math.min(keys, first + BATCH)).forEach(key -> some.put(key, "value"));
                Optional<MurmurException> failure =
                        cache.putAll(some).failed().values().stream().findAny();
                if (failure.isPresent()) {
                    throw new IOException(
                            "the cache was not filled: " + failure.get().getMessage());
                }
            }
        }
    }
}
