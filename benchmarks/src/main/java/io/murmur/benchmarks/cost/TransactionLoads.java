package io.murmur.benchmarks.cost;

import static redis.clients.jedis.Protocol.Command.HINCRBY;
import static redis.clients.jedis.Protocol.Command.HSET;
import static redis.clients.jedis.Protocol.Command.INCR;
import static redis.clients.jedis.Protocol.Command.RPUSH;
import static redis.clients.jedis.Protocol.Command.SET;
import static redis.clients.jedis.Protocol.Command.XADD;
import static redis.clients.jedis.Protocol.Command.ZADD;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntBiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;

/** Defines the load of each {@link TransactionRow}, and runs it on one server. Each turn uses new keys. */
final class TransactionLoads {
    private static final int CLIENTS = 32;
    private static final int KEYS = 100_000;

    /** Twice the concurrency of three workers. */
    private static final int MIN_BACKLOG = 300;

    private final Server server;
    private final BullMq bullMq;
    private final Duration time;

    /** The last measured throughput of each row. */
    private final Map<TransactionRow, Double> rates = new EnumMap<>(TransactionRow.class);

    private final AtomicLong ids = new AtomicLong();
    private int turn;

    TransactionLoads(Server server, BullMq bullMq, Duration time) {
        this.server = server;
        this.bullMq = bullMq;
        this.time = time;
    }

    Server server() {
        return server;
    }

    /**
     * Takes one measurement, and then verifies the server's data.
     *
     * @throws com.google.common.base.VerifyException if the data contradicts the replies
     */
    Sample measure(TransactionRow row) throws IOException, InterruptedException {
        turn++;
        List<Integer> first = List.of(server.port());
        List<Integer> all = server.ports();
        Sample sample = switch (row) {
            case INCR -> pipeline(INCR);
            case RPUSH -> pipeline(RPUSH);
            case XADD -> pipeline(XADD);
            case ZADD -> pipeline(ZADD);
            case BULLMQ_DRAIN -> bullMq.drain(server, first, "queue" + turn, backlog(row));
            case BULLMQ_DRAIN_ALL -> bullMq.drain(server, all, "queue" + turn, backlog(row));
            case MSET -> repeat(CLIENTS, first, (log, redis) -> log.mset(redis, random(SET, 20, KEYS)));
            case MULTI ->
                repeat(CLIENTS, first, (log, redis) -> log.multi(redis, List.of(any(HSET), any(INCR), any(SET))));
            case LISTS -> repeat(CLIENTS, all, (log, redis) -> log.multi(redis, random(RPUSH, between(2, 5), 200)));
            case BULLMQ_ADD -> bullMq.add(server, "queue" + turn, time);
            case LARGE_MULTI ->
                repeat(1, first, (log, redis) -> log.multi(redis, on(HINCRBY, IntStream.range(0, 800))));
        };
        rates.put(row, sample.callsPerSecond());
        return sample;
    }

    /** Returns the number of jobs that takes about one turn to drain. */
    private int backlog(TransactionRow row) {
        return Math.max(MIN_BACKLOG, (int) (rates.getOrDefault(row, 0.0) * time.toMillis() / 1000));
    }

    private Sample pipeline(Command command) throws IOException, InterruptedException {
        return repeat(
                1,
                List.of(server.port()),
                (log, redis) -> log.pipeline(
                        redis,
                        Stream.generate(() -> write(command, 0)).limit(100).toList()));
    }

    private Sample repeat(int connections, List<Integer> ports, ToIntBiFunction<WriteLog, Jedis> operation)
            throws IOException, InterruptedException {
        WriteLog log = new WriteLog();
        Sample sample =
                new JedisClients(server, connections, ports).repeat(time, redis -> operation.applyAsInt(log, redis));
        try (Jedis redis = JedisClients.connect(server.ports().getLast())) {
            log.verify(redis);
        }
        return sample.withErrors(log.errors());
    }

    /** Returns a write of each of the numbered keys. */
    private List<Write> on(Command command, IntStream keys) {
        return keys.mapToObj(key -> write(command, key)).toList();
    }

    /** Returns writes of {@code count} different keys among the first {@code keys}. */
    private List<Write> random(Command command, int count, int keys) {
        return on(command, ThreadLocalRandom.current().ints(0, keys).distinct().limit(count));
    }

    private Write any(Command command) {
        return write(command, between(0, KEYS - 1));
    }

    private Write write(Command command, int key) {
        return new Write(command, turn + ":" + command + ":" + key, ids.incrementAndGet());
    }

    private static int between(int min, int max) {
        return ThreadLocalRandom.current().nextInt(min, max + 1);
    }
}
