package io.murmur.benchmarks.cost;

import com.google.common.base.Strings;
import com.google.common.base.Verify;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/**
 * Defines the load of each row, and keeps one server's data in the state that the load needs. The rows share three sets
 * of keys, so that the number of live keys stays constant: strings, hashes, and temporary keys that expire or are
 * deleted.
 */
final class RedisLoads {
    /** {@code redis-benchmark} replaces each occurrence with a different random number of the same length. */
    static final String RANDOM = "__rand_int__";

    private static final String STRING = "key:";
    private static final String HASH = "hash:";
    private static final String TEMPORARY = "tmp:";
    private static final String ABSENT = "absent:";

    private static final String LIMITER = "local n = redis.call('INCR', KEYS[1])"
            + " if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";
    private static final String TRANSFER = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])";

    private static final int COLD_SETS = 40_000;
    private static final int MAX_DELETIONS = 15_000;
    private static final int PIPELINED = 16;
    private static final int MGET_KEYS = 20;
    private static final int PUT_ALL_ENTRIES = 100;
    private static final int CONTENDING_CLIENTS = 16;

    private final LoadGenerator generator;
    private final int keys;
    private final String value;
    private final int bulkKeys;
    private final LargeValueLoads largeValues;

    /** The value that the strings were last filled with. */
    private String filledValue = "";

    private int bulkLoads;

    RedisLoads(LoadGenerator generator, int keys, int valueBytes, int bulkKeys) {
        this.generator = generator;
        this.keys = keys;
        this.value = "x".repeat(valueBytes);
        this.bulkKeys = bulkKeys;
        this.largeValues = new LargeValueLoads(generator, value);
    }

    Server server() {
        return generator.server();
    }

    /** Creates all strings and hashes. */
    void fill() throws IOException, InterruptedException {
        prepare(Row.SET);
        generator.pipe(keys, number -> List.of("HSET", key(HASH, number), "field", "0"));
    }

    /** Creates the row's large value, or overwrites the strings if the row needs other values than they have. */
    void prepare(Row row) throws IOException, InterruptedException {
        String needed = row == Row.INCR || row == Row.INCR_PIPELINED ? "0" : value;
        if (row.hasLargeValue()) {
            largeValues.prepare(row);
        } else if (!needed.equals(filledValue)) {
            set(STRING, keys, needed);
            filledValue = needed;
        }
    }

    /** Takes one measurement. */
    Sample measure(Row row) throws IOException, InterruptedException {
        return switch (row) {
            // The count is fixed, because the cost falls steeply during JIT warm-up.
            case COLD -> generator.random(COLD_SETS, 1, "SET", STRING + RANDOM, value);
            case SET -> generator.timed(1, "SET", STRING + RANDOM, value);
            case GET -> generator.timed(1, "GET", STRING + RANDOM);
            case SET_PIPELINED -> generator.timed(PIPELINED, "SET", STRING + RANDOM, value);
            case GET_PIPELINED -> generator.timed(PIPELINED, "GET", STRING + RANDOM);
            case MGET -> generator.timed(1, ("MGET" + (" " + STRING + RANDOM).repeat(MGET_KEYS)).split(" ", -1));
            case PUT -> generator.put(1, number -> key(STRING, number), value);
            case PUT_ALL -> generator.put(PUT_ALL_ENTRIES, number -> key(STRING, number), value);
            case HOT_KEY -> generator.repeat(CONTENDING_CLIENTS, server().ports(), this::setOrGetHotKey);
            case SETNX -> generator.timed(1, "SET", TEMPORARY + RANDOM, "1", "NX", "PX", "50");
            case SETNX_TAKEN -> generator.timed(1, "SET", STRING + RANDOM, "1", "NX", "PX", "50");
            case DEL -> deleteExisting();
            case DEL_ABSENT -> generator.timed(1, "DEL", ABSENT + RANDOM);
            case HSET -> generator.timed(1, "HSET", HASH + RANDOM, "field", RANDOM);
            case HSET_PIPELINED -> generator.timed(PIPELINED, "HSET", HASH + RANDOM, "field", RANDOM);
            case LIMITER ->
                generator.timed(1, "EVALSHA", generator.loadScript(LIMITER), "1", TEMPORARY + RANDOM, "1000");
            case INCR -> generator.timed(1, "INCR", STRING + RANDOM);
            case INCR_PIPELINED -> generator.timed(PIPELINED, "INCR", STRING + RANDOM);
            case CONTENDED -> contend(server().ports());
            case CONTENDED_ONE -> contend(List.of(server().port()));
            case DBSIZE -> repeat(redis -> Verify.verify(redis.dbSize() >= 2L * keys, "DBSIZE is too low"));
            case KEYS -> repeat(redis -> verifyNoMatch(redis.keys(ABSENT + "*").size()));
            case SCAN -> repeat(RedisLoads::scan);
            case BULK -> set("bulk" + bulkLoads++ + ":", bulkKeys, value);
            case ZINCRBY, SADD, QUEUE, XADD, SETBIT -> largeValues.measure(row);
            case MEMORY -> throw new IllegalArgumentException("the row " + row + " has no load");
        };
    }

    private Sample deleteExisting() throws IOException, InterruptedException {
        int count = Math.min(keys, MAX_DELETIONS);
        set(TEMPORARY, count, "1");
        return generator.sequential(count, "DEL", TEMPORARY + RANDOM);
    }

    private void setOrGetHotKey(Jedis redis) {
        if (ThreadLocalRandom.current().nextBoolean()) {
            redis.set(key(STRING, 0), value);
        } else {
            redis.get(key(STRING, 0));
        }
    }

    private Sample contend(List<Integer> ports) throws IOException, InterruptedException {
        return generator.repeat(
                CONTENDING_CLIENTS, ports, redis -> redis.eval(TRANSFER, 2, "{account}:from", "{account}:to"));
    }

    private Sample repeat(Consumer<Jedis> operation) throws IOException, InterruptedException {
        return generator.repeat(1, server().ports(), operation);
    }

    private static void scan(Jedis redis) {
        ScanParams params = new ScanParams().match(ABSENT + "*").count(1000);
        String cursor = ScanParams.SCAN_POINTER_START;
        do {
            ScanResult<String> page = redis.scan(cursor, params);
            verifyNoMatch(page.getResult().size());
            cursor = page.getCursor();
        } while (!cursor.equals(ScanParams.SCAN_POINTER_START));
    }

    private static void verifyNoMatch(int matches) {
        Verify.verify(matches == 0, "found %s keys that were never written", matches);
    }

    private Sample set(String prefix, int count, String newValue) throws IOException, InterruptedException {
        return generator.pipe(count, number -> List.of("SET", key(prefix, number), newValue));
    }

    static String key(String prefix, int number) {
        return prefix + Strings.padStart(String.valueOf(number), RANDOM.length(), '0');
    }
}
