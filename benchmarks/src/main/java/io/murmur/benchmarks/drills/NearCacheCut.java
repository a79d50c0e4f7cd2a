package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.callers.Networks;
import io.murmur.client.BlockingCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.NearCache;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Drill in which a near cache is read while one client counts up its key, and all packets of one, two and all three nodes are dropped in turn. */
final class NearCacheCut {

    private static final Duration BOUND = Duration.ofSeconds(1);
    private static final int PHASE_SECONDS = 3;

    /** When each number was acknowledged. */
    private final Map<Long, Long> acknowledgedNanos = new ConcurrentHashMap<>();

    private long written;
    private long reads;
    private long failedReads;
    private long stalestNanos;

    private NearCacheCut() {}

    static void play(Drill drill) throws IOException, InterruptedException {
        NearCacheCut run = new NearCacheCut();
        try (Networks networks = new Networks(Drill.NODES);
                LocalCluster nodes = drill.cluster.start(networks.withoutNames());
                MurmurClient writing = Drill.client(nodes);
                MurmurClient reading = Drill.client(nodes)) {
            BlockingCache<String, Long> cache =
                    writing.cache("default", Codec.string(), Codec.decimal()).blocking();
            NearCache<String, Long> near =
                    reading.cache("default", Codec.string(), Codec.decimal()).near(1 << 20, BOUND);
            List<Runnable> callers = List.of(() -> run.write(cache), () -> run.read(near));
            Drill.during(callers.size(), number -> callers.get(number).run(), () -> cutInTurn(networks));
        }
        drill.atLeast("reads", run.reads, 1_000_000);
        drill.atLeast("reads that failed rather than answer an old value", run.failedReads, 1);
        drill.atMost("greatest staleness, ms", TimeUnit.NANOSECONDS.toMillis(run.stalestNanos), BOUND.toMillis());
    }

    private static void cutInTurn(Networks networks) throws IOException, InterruptedException {
        for (int cut = 1; cut <= Drill.NODES; cut++) {
            TimeUnit.SECONDS.sleep(PHASE_SECONDS);
            for (int node = 0; node < cut; node++) {
                networks.cut(node);
            }
            TimeUnit.SECONDS.sleep(2L * PHASE_SECONDS);
            for (int node = 0; node < cut; node++) {
                networks.mend(node);
            }
        }
        TimeUnit.SECONDS.sleep(PHASE_SECONDS);
    }

    /** A number is written until it is acknowledged. */
    private void write(BlockingCache<String, Long> cache) {
        try {
            cache.put("key", written + 1);
            acknowledgedNanos.put(++written, System.nanoTime());
        } catch (MurmurException e) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }

    private void read(NearCache<String, Long> near) {
        long asked = System.nanoTime();
        try {
            long outdated = acknowledgedNanos.getOrDefault(near.get("key").orElse(0L) + 1, asked);
            stalestNanos = Math.max(stalestNanos, asked - outdated);
            reads++;
        } catch (MurmurException e) {
            failedReads++;
        }
    }
}
