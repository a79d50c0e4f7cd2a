package io.murmur.benchmarks.growth;

import static com.google.common.base.Verify.verify;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.math.Quantiles;
import io.murmur.benchmarks.common.ClusterOptions;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.params.SetParams;

/** Measures the delay of {@code expired} events while one key expires in each millisecond. */
final class ExpiryDelays extends JedisPubSub {

    private static final int KEYS = 30_000;

    /** Enough writes to move the expiring keys from the memtables to SSTables. */
    private static final int OVERWRITES = 200_000;

    private static final long LEAD_MILLIS = 45_000;
    private static final long MAX_DELAY_MILLIS = 30_000;

    private final Map<String, Long> delays = new ConcurrentHashMap<>();
    private final AtomicInteger duplicates = new AtomicInteger();
    private final CountDownLatch missing = new CountDownLatch(KEYS);

    /** Adds the figures of one measurement. A key is named after its deadline. */
    void measure(LoadedCluster cluster, Map<String, Double> figures) throws IOException, InterruptedException {
        try (Jedis writer = ClusterOptions.connectRedis(cluster.nodes().respPort(0));
                Jedis listener = ClusterOptions.connectRedis(cluster.nodes().respPort(1))) {
            writer.configSet("notify-keyspace-events", "Ex");
            Thread subscriber =
                    Thread.ofPlatform().daemon().start(() -> listener.subscribe(this, "__keyevent@0__:expired"));
            long firstMillis = System.currentTimeMillis() + LEAD_MILLIS;
            try (Pipeline commands = writer.pipelined()) {
                for (long millis = firstMillis; millis < firstMillis + KEYS; millis++) {
                    commands.set(
                            Long.toString(millis).getBytes(US_ASCII),
                            Entries.value(0),
                            SetParams.setParams().pxAt(millis));
                }
            }
            cluster.overwriteRandom(OVERWRITES);
            verify(System.currentTimeMillis() < firstMillis, "the first keys have expired during the preparation");
            boolean isComplete = missing.await(
                    firstMillis + KEYS + MAX_DELAY_MILLIS - System.currentTimeMillis(), TimeUnit.MILLISECONDS);
            unsubscribe();
            subscriber.join();
            writer.configSet("notify-keyspace-events", "");
            figures.put("expiry: missing events", isComplete ? 0.0 : missing.getCount());
        }
        figures.put("expiry: repeated events", duplicates.doubleValue());
        figures.put(
                "expiry: p99 ms of the events",
                delays.isEmpty()
                        ? Double.NaN
                        : Quantiles.percentiles().index(99).compute(delays.values()));
    }

    @Override
    public void onMessage(String channel, String key) {
        if (delays.putIfAbsent(key, System.currentTimeMillis() - Long.parseLong(key)) == null) {
            missing.countDown();
        } else {
            duplicates.incrementAndGet();
        }
    }
}
