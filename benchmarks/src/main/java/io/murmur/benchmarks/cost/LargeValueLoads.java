package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.fixtures.SampleValues;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;

/** Runs the loads in which all connections change one large collection or bitmap, through the first node. */
final class LargeValueLoads {
    private static final int CLIENTS = 32;
    private static final int MEMBERS = 100_000;
    private static final int JOBS = 20_000;
    private static final int STREAM_ENTRIES = 10_000;
    private static final int BITS = 8 << 20;
    private static final int FILL_BATCH = 5_000;
    private static final String RANDOM = RedisLoads.RANDOM;

    private final LoadGenerator members;
    private final LoadGenerator newMembers;
    private final int jobBytes;

    /** Creates the loads for the server of a generator, with jobs and stream entries of the given size. */
    LargeValueLoads(LoadGenerator generator, int jobBytes) {
        this.members = generator.with(CLIENTS, MEMBERS);
        this.newMembers = generator.with(CLIENTS, Integer.MAX_VALUE);
        this.jobBytes = jobBytes;
    }

    /** Increments the scores of random members. */
    Sample zincrby() throws IOException, InterruptedException {
        String key = "large:zincrby";
        createIfAbsent(key, redis -> batches(MEMBERS).forEach(batch -> redis.zadd(key, randomScores(batch))));
        return members.timed(1, "ZINCRBY", key, RANDOM, "member:" + RANDOM);
    }

    Sample sadd() throws IOException, InterruptedException {
        String key = "large:sadd";
        createIfAbsent(key, redis -> batches(MEMBERS).forEach(batch -> redis.sadd(key, batch)));
        return newMembers.timed(1, "SADD", key, "joined:" + RANDOM);
    }

    Sample queue() throws IOException, InterruptedException {
        String key = "large:queue";
        createIfAbsent(key, redis -> members.pipe(JOBS, number -> List.of("RPUSH", key, job())));
        return members.repeat(2, redis -> {
            redis.rpush(key, job());
            Verify.verify(redis.lpop(key) != null, "LPOP did not return a job");
        });
    }

    Sample xadd() throws IOException, InterruptedException {
        String key = "large:xadd";
        createIfAbsent(key, redis -> members.pipe(STREAM_ENTRIES, number -> List.of("XADD", key, "*", "job", job())));
        // The load generator replaces each placeholder with another number.
        String value = RedisLoads.RANDOM.repeat(jobBytes).substring(0, jobBytes);
        return members.timed(1, "XADD", key, "MAXLEN", "~", "" + STREAM_ENTRIES, "*", "job", value);
    }

    Sample setbit() throws IOException, InterruptedException {
        String key = "large:setbit";
        createIfAbsent(key, redis -> redis.setbit(key, BITS - 1, true));
        return members.repeat(1, redis -> {
            // redis-benchmark pads numbers with zeros, which an offset must not have.
            ThreadLocalRandom random = ThreadLocalRandom.current();
            redis.setbit(key, random.nextInt(BITS), random.nextBoolean());
        });
    }

    private interface Creator {
        void create(Jedis redis) throws IOException, InterruptedException;
    }

    private void createIfAbsent(String key, Creator creator) throws IOException, InterruptedException {
        try (Jedis redis = ClusterOptions.connectRedis(members.server().port())) {
            if (!redis.exists(key)) {
                creator.create(redis);
            }
        }
    }

    /** Returns the names that {@code redis-benchmark} can generate, in batches. */
    private static List<String[]> batches(int count) {
        return IntStream.range(0, count / FILL_BATCH)
                .mapToObj(batch -> IntStream.range(batch * FILL_BATCH, (batch + 1) * FILL_BATCH)
                        .mapToObj(number -> RedisLoads.key("member:", number))
                        .toArray(String[]::new))
                .toList();
    }

    private static Map<String, Double> randomScores(String[] names) {
        Map<String, Double> scores = new HashMap<>();
        for (String name : names) {
            scores.put(name, (double) Math.floorMod(name.hashCode() * 0x9E3779B9, MEMBERS));
        }
        return scores;
    }

    /** Returns a random job, because pages of equal jobs would compress unrealistically well. */
    private String job() {
        return SampleValues.text(ThreadLocalRandom.current().nextLong(), jobBytes);
    }
}
