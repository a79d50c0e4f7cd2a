package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;

/** Defines the rows in which all connections change one large collection or bitmap, through the first node. */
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
    private final String value;

    /** Creates the loads for the server of a generator, with {@code value} as each job and stream entry. */
    LargeValueLoads(LoadGenerator generator, String value) {
        this.members = generator.with(CLIENTS, MEMBERS);
        this.newMembers = generator.with(CLIENTS, Integer.MAX_VALUE);
        this.value = value;
    }

    /** Creates the value of a row, unless it exists. */
    void prepare(Row row) throws IOException, InterruptedException {
        String key = key(row);
        try (Jedis redis = JedisClients.connect(members.server().port())) {
            if (redis.exists(key)) {
                return;
            }
            switch (row) {
                case ZINCRBY -> batches(MEMBERS).forEach(batch -> redis.zadd(key, randomScores(batch)));
                case SADD -> batches(MEMBERS).forEach(batch -> redis.sadd(key, batch));
                case QUEUE -> members.pipe(JOBS, number -> List.of("RPUSH", key, value));
                case XADD -> members.pipe(STREAM_ENTRIES, number -> List.of("XADD", key, "*", "job", value));
                case SETBIT -> redis.setbit(key, BITS - 1, true);
                default -> throw new IllegalArgumentException("the row " + row + " has no large value");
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

    /** Takes one measurement. */
    Sample measure(Row row) throws IOException, InterruptedException {
        String key = key(row);
        return switch (row) {
            case ZINCRBY -> members.timed(1, "ZINCRBY", key, RANDOM, "member:" + RANDOM);
            case SADD -> newMembers.timed(1, "SADD", key, "joined:" + RANDOM);
            case QUEUE ->
                members.repeat(2, redis -> {
                    redis.rpush(key, value);
                    Verify.verify(value.equals(redis.lpop(key)), "LPOP did not return a job");
                });
            case XADD -> members.timed(1, "XADD", key, "MAXLEN", "~", "" + STREAM_ENTRIES, "*", "job", value);
            case SETBIT ->
                members.repeat(1, redis -> {
                    // redis-benchmark pads numbers with zeros, which an offset must not have.
                    ThreadLocalRandom random = ThreadLocalRandom.current();
                    redis.setbit(key, random.nextInt(BITS), random.nextBoolean());
                });
            default -> throw new IllegalArgumentException("the row " + row + " has no large value");
        };
    }

    private static String key(Row row) {
        return "large:" + row.name().toLowerCase(Locale.ROOT);
    }
}
