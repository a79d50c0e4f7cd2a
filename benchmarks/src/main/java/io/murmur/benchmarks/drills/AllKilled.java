package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.ClusterOptions;
import io.murmur.client.BlockingCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Drill in which all nodes are killed at the same moment under load, again and again. Each write has a key of its own, so none can stand in for a lost one. */
final class AllKilled {

    private static final int WRITERS = 16;
    private static final int WRITES_BETWEEN = 2_000;
    private static final int BATCH = 500;

    private final AtomicLong next = new AtomicLong();
    private final Map<Long, String> acknowledged = new ConcurrentHashMap<>();

    private AllKilled() {}

    static void play(Drill drill, int kills) throws IOException, InterruptedException {
        AllKilled run = new AllKilled();
        try (LocalCluster nodes = drill.cluster.start()) {
            for (int kill = 0; kill < kills; kill++) {
                run.killUnderLoad(nodes);
                nodes.startFounders();
                for (int node = 0; node < nodes.size(); node++) {
                    nodes.awaitReady(node);
                }
            }
            drill.note("writes acknowledged around " + kills + " kills of all nodes", run.acknowledged.size());
            drill.atMost("lost of those", run.lost(nodes), 0);
        }
    }

    private static BlockingCache<Long, String> cache(MurmurClient client) {
        return client.cache("default", Codec.decimal(), Codec.string()).blocking();
    }

    @SuppressWarnings("try") // The client is closed early as well.
    private void killUnderLoad(LocalCluster nodes) throws IOException, InterruptedException {
        try (MurmurClient client = Drill.client(nodes)) {
            BlockingCache<Long, String> cache = cache(client);
            int enough = acknowledged.size() + WRITES_BETWEEN;
            Drill.during(WRITERS, number -> write(cache), () -> {
                for (long start = System.nanoTime(); acknowledged.size() < enough; TimeUnit.MILLISECONDS.sleep(5)) {
                    if (Drill.millisSince(start) > 60_000) {
                        throw new IOException("the nodes take too few writes after their start");
                    }
                }
                List<Process> all = IntStream.range(0, nodes.size())
                        .mapToObj(nodes::process)
                        .toList();
                all.forEach(Process::destroyForcibly);
                all.forEach(process -> process.onExit().join());
                // Or the writers would wait until their time is over.
                client.close();
            });
        }
    }

    /** Every fourth write is an atomic operation. */
    private void write(BlockingCache<Long, String> cache) {
        long key = next.incrementAndGet();
        String value = "value-" + key;
        try {
            if (key % 4 == 0) {
                cache.putIfAbsent(key, value);
            } else {
                cache.put(key, value);
            }
            acknowledged.put(key, value);
        } catch (MurmurException e) {
            // Then nothing was promised.
        }
    }

    /** A key that cannot be read counts as lost. */
    private long lost(LocalCluster nodes) {
        List<Long> keys = List.copyOf(acknowledged.keySet());
        long lost = 0;
        try (MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
            for (int from = 0; from < keys.size(); from += BATCH) {
                List<Long> some = keys.subList(from, Math.min(keys.size(), from + BATCH));
                Map<Long, String> found = cache(client).getAll(some).done();
                lost += some.stream()
                        .filter(key -> !Objects.equals(acknowledged.get(key), found.get(key)))
                        .count();
            }
        }
        return lost;
    }
}
