package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.ClusterOptions;
import io.murmur.benchmarks.MemoryLimits;
import io.murmur.benchmarks.callers.Tally;
import io.murmur.client.BlockingCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

/** Drill in which clients write more at once than the nodes have memory for, while another one makes small calls. */
final class LargeValues {

    private static final int WRITERS = 48;
    private static final int SECONDS = 20;

    private final byte[] value = new byte[8 << 20];
    private final AtomicLong written = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong late = new AtomicLong();

    private LargeValues() {}

    static void play(Drill drill) throws IOException, InterruptedException {
        try (MemoryLimits limits = new MemoryLimits(Drill.NODES, 1024, drill.cluster.data());
                LocalCluster nodes = drill.cluster.start(limits);
                MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            new LargeValues()
                    .play(
                            drill,
                            nodes,
                            client.cache("default", Codec.string(), Codec.bytes())
                                    .blocking());
        }
    }

    /** Half of the writers are Redis clients, and half share a Java client. */
    private void play(Drill drill, LocalCluster nodes, BlockingCache<String, byte[]> cache)
            throws IOException, InterruptedException {
        Tally small = new Tally();
        Drill.during(
                WRITERS,
                number -> {
                    if (number % 2 == 0) {
                        writeByRedis(nodes, number);
                    } else {
                        writeByJava(cache, number);
                    }
                },
                () -> callSmall(nodes, small));
        drill.atLeast("values of 8 MiB written in " + SECONDS + " s", written.get(), 1);
        drill.note("refused as overloaded", refused.get());
        drill.note("timed out", late.get());
        drill.atLeast("small calls of another client meanwhile", small.calls(), 1);
        drill.atMost("failed of those", small.failed(), 0);
        drill.atMost(
                "longest of those, ms", TimeUnit.NANOSECONDS.toMillis(small.longestNanos()), Drill.PATIENCE_MILLIS);
        drill.atLeast(
                "nodes alive",
                IntStream.range(0, Drill.NODES).filter(nodes::isRunning).count(),
                Drill.NODES);
    }

    private void writeByRedis(LocalCluster nodes, int number) {
        try (Jedis redis = Drill.jedis(nodes, number % Drill.NODES)) {
            redis.set(new byte[] {(byte) number}, value);
            written.incrementAndGet();
        } catch (JedisDataException e) {
            failed(e);
        }
    }

    private void writeByJava(BlockingCache<String, byte[]> cache, int number) {
        try {
            cache.put("large-" + number, value);
            written.incrementAndGet();
        } catch (MurmurException e) {
            failed(e);
        }
    }

    private void failed(RuntimeException why) {
        String text = String.valueOf(why.getMessage());
        if (!text.contains("overloaded") && !text.contains("timeout")) {
            throw why;
        }
        (text.contains("overloaded") ? refused : late).incrementAndGet();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
    }

    private static void callSmall(LocalCluster nodes, Tally tally) {
        try (Jedis redis = Drill.jedis(nodes, 0)) {
            for (long start = System.nanoTime(); Drill.millisSince(start) < SECONDS * 1000L; ) {
                long asked = System.nanoTime();
                try {
                    redis.set("small-" + tally.calls(), "value");
                    tally.answered(System.nanoTime() - asked);
                } catch (JedisDataException e) {
                    tally.failed(System.nanoTime() - asked, "SET", e);
                }
            }
        }
    }
}
