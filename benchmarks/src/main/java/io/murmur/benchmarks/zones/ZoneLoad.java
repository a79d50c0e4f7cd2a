package io.murmur.benchmarks.zones;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.fixtures.SampleValues;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Protocol.Command;

/** The rows of {@code bench zones}. All values but the JSON are incompressible. */
enum ZoneLoad {
    GET("GET of 100 bytes"),
    SET("SET of 100 bytes"),
    INCR("INCR"),
    SET_NX("SET NX of a new key"),
    HSET("HSET of the only field"),
    MULTI("MULTI with HSET, INCR and SET"),
    SCRIPT("the same in a script that also creates an undeclared key"),
    MSET("MSET of 20 values of 100 bytes"),
    EXPIRE("EXPIRE of 10 kB"),
    HSET_2_KB("HSET of one field in a hash of 2 kB"),
    SET_JSON("SET of 10 kB of JSON");

    private static final int FIELDS_IN_2_KB = 80;
    private static final String SOURCE = """
            redis.call('HSET', KEYS[1], 'field:0', ARGV[1])
            redis.call('INCR', KEYS[2])
            redis.call('SET', KEYS[3], ARGV[2])
            return redis.call('HSET', ARGV[3], 'field:0', ARGV[1])""";

    private final String title;

    ZoneLoad(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** Queues the commands that create the keys for {@link #send}. */
    void prepare(Pipeline redis, String key) {
        switch (this) {
            case SET_NX -> {}
            case GET -> SET.send(redis, key);
            case EXPIRE -> queue(redis, Command.SET, key, random(10_000));
            case HSET_2_KB -> {
                List<Object> arguments = new ArrayList<>(List.of(key));
                IntStream.range(0, FIELDS_IN_2_KB)
                        .forEach(n -> Collections.addAll(arguments, "field:" + n, random(16)));
                queue(redis, Command.HSET, arguments.toArray());
            }
            default -> send(redis, key);
        }
    }

    /** Queues the measured command. The names of further keys start with {@code key}. */
    void send(Pipeline redis, String key) {
        switch (this) {
            case GET -> queue(redis, Command.GET, key);
            case SET -> queue(redis, Command.SET, key, random(100));
            case INCR -> queue(redis, Command.INCR, key);
            case SET_NX -> queue(redis, Command.SET, key, random(16), "NX");
            case HSET -> queue(redis, Command.HSET, key, "field:0", random(16));
            case MULTI -> {
                queue(redis, Command.MULTI);
                HSET.send(redis, key);
                INCR.send(redis, key + "a");
                SET.send(redis, key + "b");
                queue(redis, Command.EXEC);
            }
            case SCRIPT ->
                queue(redis, Command.EVAL, SOURCE, 3, key, key + "a", key + "b", random(16), random(100), random(12));
            case MSET -> {
                List<Object> arguments = new ArrayList<>(List.of(key, random(100)));
                IntStream.range(1, 20).forEach(n -> Collections.addAll(arguments, key + n, random(100)));
                queue(redis, Command.MSET, arguments.toArray());
            }
            case EXPIRE -> queue(redis, Command.EXPIRE, key, 1800);
            case HSET_2_KB -> queue(redis, Command.HSET, key, "field:" + FIELDS_IN_2_KB / 2, random(16));
            case SET_JSON -> queue(redis, Command.SET, key, SampleValues.json(ThreadLocalRandom.current(), 10_000));
        }
    }

    private static void queue(Pipeline redis, Command command, Object... arguments) {
        redis.sendCommand(
                command,
                Stream.of(arguments)
                        .map(it -> it instanceof byte[] bytes
                                ? bytes
                                : it.toString().getBytes(UTF_8))
                        .toArray(byte[][]::new));
    }

    private static byte[] random(int length) {
        return SampleValues.incompressible(ThreadLocalRandom.current(), length);
    }
}
