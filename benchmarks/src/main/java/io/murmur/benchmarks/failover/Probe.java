package io.murmur.benchmarks.failover;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Measure of how long a key takes no write: a few keys are written every few milliseconds, whatever became of the writes before, and the time between
 * one acknowledgement and the next is measured.
 */
final class Probe {

    private static final int KEYS = 6;
    private static final long EVERY_MILLIS = 10;
    private static final int MAX_ON_THE_WAY = 2_000;

    private final MurmurClient client;
    private final Supplier<Act> act;
    private final Map<String, Gap> longest = new ConcurrentHashMap<>();
    private final Map<String, Gap> longestBesideTheDisk = new ConcurrentHashMap<>();
    private final DiskWatch disk;
    private final long[] last = new long[KEYS];
    private final long[] diskStoodStill = new long[KEYS];
    private final AtomicInteger onTheWay = new AtomicInteger();
    private final Thread thread = new Thread(this::run, "probe");
    private volatile boolean stopped;

    /** What is going on with the nodes, and since when by {@link System#nanoTime()}. */
    record Act(String title, long sinceNanos) {

        static Act now(String title) {
            return new Act(title, System.nanoTime());
        }
    }

    /** Time in which a key took no write, and how long after the beginning of what was going on it ended. */
    record Gap(long millis, long endedAfterMillis) {

        static final Gap NONE = new Gap(0, 0);

        private static Gap longer(Gap one, Gap other) {
            return other.millis > one.millis ? other : one;
        }
    }

    /**
     * Begins to write.
     *
     * @param act says what is going on now
     * @param data a folder on the nodes' disk
     */
    Probe(List<String> nodes, Supplier<Act> act, Path data) {
        disk = new DiskWatch(data);
        MurmurClient.Builder builder = MurmurClient.builder();
        nodes.forEach(builder::seed);
        client = builder.build();
        this.act = act;
        thread.start();
    }

    private void run() {
        Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
        while (!stopped) {
            for (int each = 0; each < KEYS && onTheWay.get() < MAX_ON_THE_WAY; each++) {
                int key = each;
                onTheWay.incrementAndGet();
                cache.put("probe-" + key, "written").whenComplete((receipt, failure) -> {
                    onTheWay.decrementAndGet();
                    if (failure == null) {
                        written(key, System.nanoTime());
                    }
                });
            }
            try {
                TimeUnit.MILLISECONDS.sleep(EVERY_MILLIS);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private synchronized void written(int key, long now) {
        Act current = act.get();
        long stoodStill = disk.stoodStillNanos(now);
        if (last[key] != 0) {
            Gap gap = new Gap(millis(now - last[key]), millis(now - current.sinceNanos()));
            longest.merge(current.title(), gap, Gap::longer);
            long ownMillis = gap.millis - millis(stoodStill - diskStoodStill[key]);
            longestBesideTheDisk.merge(current.title(), new Gap(ownMillis, gap.endedAfterMillis), Gap::longer);
        }
        diskStoodStill[key] = stoodStill;
        last[key] = now;
    }

    /** Returns the longest time in which one key took no write, which ended during an act. */
    Gap longest(String act) {
        return longest.getOrDefault(act, Gap.NONE);
    }

    /** The same, where times in which the disk stood still do not count. */
    Gap longestBesideTheDisk(String act) {
        return longestBesideTheDisk.getOrDefault(act, Gap.NONE);
    }

    private static long millis(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
        disk.stop();
        client.close();
    }
}
