package io.murmur.benchmarks.collections;

import static java.util.stream.Collectors.toMap;

import com.google.common.math.Quantiles;
import io.murmur.fixtures.SampleValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.XAddParams;

/** Runs one {@link Load} on one collection over one connection, and records the latencies. */
final class CollectionLoad {

    private static final int JOB_BYTES = 200;
    private static final int FILL_BATCH = 5000;
    private static final String FILL_STREAM =
            "for i = 1, #ARGV do redis.call('XADD', KEYS[1], '*', 'job', ARGV[i]) end";

    private final Jedis redis;
    private final Load load;
    private final int size;
    private final String key;
    private final Random random;
    private final List<Double> latenciesMillis = new ArrayList<>();

    private CollectionLoad(Jedis redis, Load load, int size) {
        this.redis = redis;
        this.load = load;
        this.size = size;
        this.key = load.key(size);
        this.random = new Random(load.title().hashCode());
    }

    /** Creates the collection, unless an earlier load has done so. */
    static CollectionLoad prepare(Jedis redis, Load load, int size) {
        CollectionLoad prepared = new CollectionLoad(redis, load, size);
        if (!redis.exists(prepared.key)) {
            for (int from = 0; from < size; from += FILL_BATCH) {
                prepared.add(IntStream.range(from, Math.min(size, from + FILL_BATCH))
                        .boxed()
                        .toList());
            }
        }
        prepared.checkSize();
        return prepared;
    }

    private void add(List<Integer> indexes) {
        switch (load) {
            case QUEUE -> redis.rpush(key, indexes.stream().map(index -> job()).toArray(String[]::new));
            case HSET -> redis.hset(key, indexes.stream().collect(toMap(CollectionLoad::member, String::valueOf)));
            case ZINCRBY, ZRANK ->
                redis.zadd(key, indexes.stream().collect(toMap(CollectionLoad::member, Integer::doubleValue)));
            // Pipelined commands on one key would each wait for an fsync.
            case XADD ->
                redis.eval(
                        FILL_STREAM,
                        List.of(key),
                        indexes.stream().map(index -> job()).toList());
        }
    }

    /** Returns a random job, because pages of equal jobs would compress unrealistically well. */
    static String job() {
        return SampleValues.text(ThreadLocalRandom.current().nextLong(), JOB_BYTES);
    }

    private static String member(int index) {
        return "member:" + index;
    }

    /** Repeats the operation for the given time, and at least once. */
    void run(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        do {
            long start = System.nanoTime();
            runOnce();
            latenciesMillis.add((System.nanoTime() - start) / 1e6);
        } while (System.nanoTime() - end < 0);
        checkSize();
    }

    private void runOnce() {
        String member = member(random.nextInt(size));
        switch (load) {
            case QUEUE -> {
                redis.rpush(key, job());
                redis.lpop(key);
            }
            case HSET -> redis.hset(key, member, String.valueOf(random.nextInt(1_000_000)));
            case ZINCRBY -> redis.zincrby(key, (random.nextDouble() - 0.5) * size, member);
            case ZRANK -> Objects.requireNonNull(redis.zrank(key, member), "ZRANK did not find an existing member");
            case XADD -> redis.xadd(key, XAddParams.xAddParams().maxLen(size), Map.of("job", job()));
        }
    }

    private void checkSize() {
        long actual = switch (load) {
            case QUEUE -> redis.llen(key);
            case HSET -> redis.hlen(key);
            case ZINCRBY, ZRANK -> redis.zcard(key);
            case XADD -> redis.xlen(key);
        };
        if (actual != size) {
            throw new IllegalStateException(key + " has " + actual + " elements instead of " + size);
        }
    }

    void clearLatencies() {
        latenciesMillis.clear();
    }

    /** Returns a percentile, from 0 to 100, of the recorded latencies. */
    double percentileMillis(int percentile) {
        return Quantiles.percentiles().index(percentile).compute(latenciesMillis);
    }
}
