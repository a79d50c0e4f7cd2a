package io.murmur.benchmarks.cost;

import com.google.common.base.Strings;
import com.google.common.base.Verify;
import io.murmur.benchmarks.cost.JavaClient.Request;
import io.murmur.fixtures.SampleValues;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/**
 * Defines the load of each row, and keeps one server's data in the state that the load needs. The rows share three sets
 * of keys, so that the number of live keys stays constant: strings, hashes, and temporary keys that expire or are
 * deleted.
 */
final class RedisLoads implements RowBenchmark.Loads {
    /** {@code redis-benchmark} replaces each occurrence with a different random number of the same length. */
    static final String RANDOM = "__rand_int__";

    static final String STRING = "key:";
    private static final String HASH = "hash:";
    private static final String TEMPORARY = "tmp:";
    private static final String ABSENT = "absent:";

    private static final String LIMITER = "local n = redis.call('INCR', KEYS[1])"
            + " if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";
    private static final String TRANSFER = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])";

    private static final int COLD_SETS = 40_000;
    private static final int MAX_DELETIONS = 15_000;
    private static final int PIPELINED = 16;
    private static final int HOT_KEYS = 2_000;
    private static final int MGET_KEYS = 20;
    private static final int CONTENDING_CLIENTS = 16;

    /** The count is fixed, because the cost falls steeply during JIT warm-up. */
    static final Row<RedisLoads> COLD = Row.of(
            "cold",
            "first 40,000 SETs",
            loads -> loads.generator.random(COLD_SETS, 1, "SET", STRING + RANDOM, loads.randomValue()));

    static final Row<RedisLoads> SET_PIPELINED = Row.of(
            "set-pipelined",
            "SET, 16 in a pipeline",
            loads -> loads.strings().setRandom(PIPELINED, loads.valueBytes, false, false));

    static final List<Row<RedisLoads>> SMALL_VALUES = List.of(
            Row.of("set", "SET", loads -> loads.strings().setRandom(1, loads.valueBytes, false, false)),
            Row.of("get", "GET", loads -> loads.strings().timed(1, "GET", STRING + RANDOM)),
            SET_PIPELINED,
            Row.of(
                    "set-pipelined-slot",
                    "SET, 16 in a pipeline, in slot order",
                    loads -> loads.strings().setRandom(PIPELINED, loads.valueBytes, true, false)),
            Row.of(
                    "setex-pipelined-slot",
                    "SET with EX, 16 in a pipeline, in slot order",
                    loads -> loads.strings().setRandom(PIPELINED, loads.valueBytes, true, true)),
            Row.of(
                    "get-pipelined",
                    "GET, 16 in a pipeline",
                    loads -> loads.strings().timed(PIPELINED, "GET", STRING + RANDOM)),
            Row.of("get-hot", "GET of 2,000 hot keys", loads -> loads.getHot(loads.hotKeys, 1)),
            new Row<>(
                    "get-hot-one",
                    "GET of 2,000 hot keys at ONE",
                    loads -> loads.getHot(loads.hotKeysAtOne, 1),
                    Server::isMurmur),
            Row.of(
                    "get-hot-pipelined",
                    "GET of 2,000 hot keys, 16 in a pipeline",
                    loads -> loads.getHot(loads.hotKeys, PIPELINED)),
            new Row<>(
                    "get-hot-one-pipelined",
                    "GET of 2,000 hot keys at ONE, 16 in a pipeline",
                    loads -> loads.getHot(loads.hotKeysAtOne, PIPELINED),
                    Server::isMurmur),
            Row.of(
                    "shared",
                    "50 threads on one connection, 10 % SET",
                    loads -> loads.strings().shareConnection(loads::randomValue, false)),
            Row.of(
                    "shared-slot",
                    "50 threads on one connection, 10 % SET, in slot order",
                    loads -> loads.strings().shareConnection(loads::randomValue, true)),
            Row.of("mget", "MGET of 20 keys", RedisLoads::mget),
            new Row<>("put", "put of the Java client", loads -> loads.send(Request.PUT), Server::isMurmur),
            new Row<>("java-get", "get of the Java client", loads -> loads.send(Request.GET), Server::isMurmur),
            new Row<>(
                    "put-all",
                    "putAll of the Java client, per entry of 100",
                    loads -> loads.send(Request.PUT_ALL),
                    Server::isMurmur),
            new Row<>(
                    "get-all",
                    "getAll of the Java client, per entry of 100",
                    loads -> loads.send(Request.GET_ALL),
                    Server::isMurmur),
            Row.of(
                    "hot-key",
                    "SET or GET of one key, all nodes",
                    loads -> loads.strings()
                            .repeat(CONTENDING_CLIENTS, loads.server().ports(), loads::setOrGetHotKey)),
            Row.of("setnx", "SET NX PX, key free", loads -> loads.setIfAbsent(TEMPORARY)),
            Row.of("setnx-taken", "SET NX PX, key taken", loads -> loads.setIfAbsent(STRING)),
            Row.of("del", "DEL, key exists", RedisLoads::deleteExisting),
            Row.of("del-absent", "DEL, key absent", loads -> loads.strings().timed(1, "DEL", ABSENT + RANDOM)),
            Row.of("hset", "HSET", loads -> loads.hset(1)),
            Row.of("hset-pipelined", "HSET, 16 in a pipeline", loads -> loads.hset(PIPELINED)),
            Row.of("limiter", "limiter script", RedisLoads::limitRate),
            Row.of("incr", "INCR", loads -> loads.increment(1)),
            Row.of("incr-pipelined", "INCR, 16 in a pipeline", loads -> loads.increment(PIPELINED)),
            Row.of(
                    "contended",
                    "script on the same two keys, all nodes",
                    loads -> loads.contend(loads.server().ports())),
            Row.of(
                    "contended-one",
                    "script on the same two keys, one node",
                    loads -> loads.contend(List.of(loads.server().port()))));

    static final List<Row<RedisLoads>> LARGE_VALUES = List.of(
            Row.of("zincrby", "ZINCRBY, one sorted set of 100,000", loads -> loads.largeValues.zincrby()),
            Row.of("sadd", "SADD of new members, one set of 100,000", loads -> loads.largeValues.sadd()),
            Row.of("queue", "RPUSH and LPOP, one list of 20,000", loads -> loads.largeValues.queue()),
            Row.of("xadd", "XADD MAXLEN ~ 10000, one stream", loads -> loads.largeValues.xadd()),
            Row.of("setbit", "SETBIT, one bitmap of 1 MB", loads -> loads.largeValues.setbit()));

    static final Row<RedisLoads> BULK = Row.of(
            "bulk",
            "SETs of new keys over one connection, in slot order",
            loads -> loads.set("bulk" + loads.bulkLoads++ + ":", loads.bulkKeys, loads::randomValue));

    static final List<Row<RedisLoads>> MANY_KEYS = List.of(
            Row.of(
                    "dbsize",
                    "DBSIZE",
                    loads -> loads.repeat(
                            redis -> Verify.verify(redis.dbSize() >= 2L * loads.keys, "DBSIZE is too low"))),
            Row.of(
                    "keys",
                    "KEYS, no match",
                    loads -> loads.repeat(
                            redis -> verifyNoMatch(redis.keys(ABSENT + "*").size()))),
            Row.of("scan", "full SCAN, no match", loads -> loads.repeat(RedisLoads::scan)),
            BULK);

    private final LoadGenerator generator;
    private final LoadGenerator hotKeys;
    private final LoadGenerator hotKeysAtOne;
    private final int keys;
    private final @Nullable JavaClient javaClient;
    private final int valueBytes;
    private final int bulkKeys;
    private final LargeValueLoads largeValues;

    /** The current values of the string keys. */
    private enum Contents {
        NOTHING,
        RANDOM_VALUES,
        COUNTERS
    }

    private Contents contents = Contents.NOTHING;
    private boolean hasHashes;
    private int bulkLoads;

    /** Creates the loads. Without a Java client, its rows cannot run. */
    RedisLoads(LoadGenerator generator, @Nullable JavaClient javaClient, int keys, int valueBytes, int bulkKeys) {
        this.generator = generator;
        this.hotKeys = generator.withAtMostKeys(HOT_KEYS);
        this.hotKeysAtOne = hotKeys.atLevelOne();
        this.keys = keys;
        this.javaClient = javaClient;
        this.valueBytes = valueBytes;
        this.bulkKeys = bulkKeys;
        this.largeValues = new LargeValueLoads(generator, valueBytes);
    }

    @Override
    public Server server() {
        return generator.server();
    }

    /** Returns the generator once all strings have random values. */
    private LoadGenerator strings() throws IOException, InterruptedException {
        return stringsOf(Contents.RANDOM_VALUES, this::randomValue);
    }

    private LoadGenerator stringsOf(Contents needed, Supplier<String> values) throws IOException, InterruptedException {
        if (needed != contents) {
            set(STRING, keys, values);
            contents = needed;
        }
        return generator;
    }

    /** Returns the generator once all strings and hashes exist. */
    private LoadGenerator stringsAndHashes() throws IOException, InterruptedException {
        if (!hasHashes) {
            generator.pipe(keys, number -> List.of("HSET", key(HASH, number), "field", "0"));
            hasHashes = true;
        }
        return strings();
    }

    /** Reads each key about five times first, so that the measured reads are repeated ones. */
    private Sample getHot(LoadGenerator hot, int pipelined) throws IOException, InterruptedException {
        strings();
        hot.random(5L * HOT_KEYS, pipelined, "GET", STRING + RANDOM);
        return hot.timed(pipelined, "GET", STRING + RANDOM);
    }

    private Sample mget() throws IOException, InterruptedException {
        return strings().timed(1, ("MGET" + (" " + STRING + RANDOM).repeat(MGET_KEYS)).split(" ", -1));
    }

    private String randomValue() {
        return SampleValues.text(ThreadLocalRandom.current().nextLong(), valueBytes);
    }

    private Sample send(Request request) throws IOException, InterruptedException {
        return strings().repeat(Objects.requireNonNull(javaClient), request);
    }

    private Sample setIfAbsent(String prefix) throws IOException, InterruptedException {
        return strings().timed(1, "SET", prefix + RANDOM, "1", "NX", "PX", "50");
    }

    private Sample hset(int pipelined) throws IOException, InterruptedException {
        return stringsAndHashes().timed(pipelined, "HSET", HASH + RANDOM, "field", RANDOM);
    }

    private Sample limitRate() throws IOException, InterruptedException {
        return strings().timed(1, "EVALSHA", generator.loadScript(LIMITER), "1", TEMPORARY + RANDOM, "1000");
    }

    private Sample increment(int pipelined) throws IOException, InterruptedException {
        return stringsOf(Contents.COUNTERS, () -> "0").timed(pipelined, "INCR", STRING + RANDOM);
    }

    private Sample deleteExisting() throws IOException, InterruptedException {
        int count = Math.min(keys, MAX_DELETIONS);
        set(TEMPORARY, count, () -> "1");
        return strings().sequential(count, "DEL", TEMPORARY + RANDOM);
    }

    private void setOrGetHotKey(Jedis redis) {
        if (ThreadLocalRandom.current().nextBoolean()) {
            redis.set(key(STRING, 0), randomValue());
        } else {
            redis.get(key(STRING, 0));
        }
    }

    private Sample contend(List<Integer> ports) throws IOException, InterruptedException {
        return strings()
                .repeat(CONTENDING_CLIENTS, ports, redis -> redis.eval(TRANSFER, 2, "{account}:from", "{account}:to"));
    }

    private Sample repeat(Consumer<Jedis> operation) throws IOException, InterruptedException {
        return stringsAndHashes().repeat(1, server().ports(), operation);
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

    private Sample set(String prefix, int count, Supplier<String> values) throws IOException, InterruptedException {
        return generator.pipe(count, number -> List.of("SET", key(prefix, number), values.get()));
    }

    static String key(String prefix, int number) {
        return prefix + Strings.padStart(String.valueOf(number), RANDOM.length(), '0');
    }
}
