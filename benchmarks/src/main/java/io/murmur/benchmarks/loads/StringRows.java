package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.asList;
import static io.murmur.benchmarks.loads.Replies.hasSize;
import static io.murmur.benchmarks.loads.Replies.is;
import static io.murmur.benchmarks.loads.Replies.isAtLeast;

import com.google.common.base.Strings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The rows of Redis' strings, counters and bitmaps. */
final class StringRows {
    private static final int PIPELINED = 16;
    private static final int LONG_PIPELINE = 100;
    private static final int DAY_SECONDS = 86_400;

    /** The bitmaps of a size have this many bytes for each element of its collections. */
    private static final int BYTES_PER_ELEMENT = 25;

    private static final int RANGE_BYTES = 10;

    static final List<Row> ROWS = List.of(
            Row.of("set", "`SET`", (clients, data) -> set(clients, data, clients.redis(), 1)),
            Row.of("get", "`GET`", (clients, data) -> get(clients, data, clients.redis(), 1)),
            Row.of(
                    "set-pipelined",
                    "`SET`, 16 in a pipeline",
                    (clients, data) -> set(clients, data, clients.redis(), PIPELINED)),
            Row.of(
                    "set-pipelined-slot",
                    "`SET`, 16 in a pipeline, in slot order",
                    (clients, data) -> set(clients, data, clients.redisInSlotOrder(0), PIPELINED)),
            Row.of(
                    "get-pipelined",
                    "`GET`, 16 in a pipeline",
                    (clients, data) -> get(clients, data, clients.redis(), PIPELINED)),
            Row.unsized("get-one", "`GET` at `ONE`", (clients, data) -> get(clients, data, atOne(clients), 1)),
            Row.unsized(
                    "get-one-pipelined",
                    "`GET` at `ONE`, 16 in a pipeline",
                    (clients, data) -> get(clients, data, atOne(clients), PIPELINED)),
            Row.of("set-new", "`SET EX` of a new key, 100 in one pipeline, in slot order", StringRows::setNew),
            Row.of("mset", "`MSET` of a batch", StringRows::mset),
            Row.of("mget", "`MGET` of a batch", StringRows::mget),
            Row.of("setnx", "`SET NX EX` of a new key, then `DEL`", StringRows::setAndDelete),
            Row.of("expire", "`EXPIREAT`", StringRows::expire),
            Row.unsized(
                    "incr",
                    "`INCR`",
                    (clients, data) -> RedisWrites.of(
                            clients, data, (redis, ledger) -> increment(redis, ledger, data.key(data.nextKey())))),
            Row.unsized(
                    "incr-pipelined",
                    "`INCR` of one key, 100 in one pipeline",
                    (clients, data) -> RedisWrites.of(
                            clients,
                            clients.redis(),
                            1,
                            LONG_PIPELINE,
                            (redis, ledger) -> increment(redis, ledger, data.name("visits")))),
            Row.of("setrange", "`SETRANGE` of 10 bytes in a bitmap", StringRows::setRange),
            Row.of("setbit", "`SETBIT`", StringRows::setBit),
            Row.of("bitcount", "`BITCOUNT` of a whole bitmap", StringRows::countBits));

    private StringRows() {}

    /** Creates the keys of a size. */
    static void fill(Clients clients, Data data) throws Exception {
        RedisPool pool = clients.redisInSlotOrder(0);
        clients.once(
                data.name("strings"),
                () -> pool.fill(data.size().keys(), key -> List.of("SET", data.key(key), data.value(key, 0))));
    }

    private static RedisPool atOne(Clients clients) throws Exception {
        clients.requireMurmur();
        return clients.redis(List.of(List.of("AUTH", "default?level=one", "none")));
    }

    private static Load set(Clients clients, Data data, RedisPool pool, int pipelined) throws Exception {
        fill(clients, data);
        return RedisWrites.of(clients, pool, data.size().clients(), pipelined, (redis, ledger) -> {
            int key = data.nextKey();
            String name = data.key(key);
            redis.send(acknowledge(ledger, List.of(name)), "SET", name, data.value(key, ledger.stamp()));
        });
    }

    private static Consumer<Object> acknowledge(Ledger<List<Object>> ledger, List<String> keys) {
        return Replies.OK.andThen(_ -> keys.forEach(key -> ledger.wrote(List.of("GET", key))));
    }

    private static Load get(Clients clients, Data data, RedisPool pool, int pipelined) throws Exception {
        fill(clients, data);
        return pool.repeat(data.size().clients(), pipelined, redis -> {
            int key = data.nextKey();
            redis.send(value -> data.verifyValue(key, value), "GET", data.key(key));
        });
    }

    private static Load setNew(Clients clients, Data data) throws Exception {
        return RedisWrites.of(clients, clients.redisInSlotOrder(0), 1, LONG_PIPELINE, (redis, ledger) -> {
            int key = data.newKey();
            String name = data.key(key);
            redis.send(
                    acknowledge(ledger, List.of(name)),
                    "SET",
                    name,
                    data.value(key, ledger.stamp()),
                    "EX",
                    DAY_SECONDS);
        });
    }

    private static Load mset(Clients clients, Data data) throws Exception {
        fill(clients, data);
        return RedisWrites.of(
                clients, clients.redis(), data.clientsFor(data.size().batch()), 1, (redis, ledger) -> {
                    List<Integer> keys = data.nextBatch();
                    List<String> names = keys.stream().map(data::key).toList();
                    List<Object> words = new ArrayList<>(List.of("MSET"));
                    for (int i = 0; i < keys.size(); i++) {
                        words.addAll(List.of(names.get(i), data.value(keys.get(i), ledger.stamp())));
                    }
                    redis.send(acknowledge(ledger, names), words.toArray());
                });
    }

    private static Load mget(Clients clients, Data data) throws Exception {
        fill(clients, data);
        return clients.redis().repeat(data.clientsFor(data.size().batch()), redis -> {
            List<Integer> keys = data.nextBatch();
            redis.send(
                    hasSize(keys.size()).andThen(values -> {
                        for (int i = 0; i < keys.size(); i++) {
                            data.verifyValue(keys.get(i), asList(values).get(i));
                        }
                    }),
                    Stream.concat(Stream.of("MGET"), keys.stream().map(data::key))
                            .toArray());
        });
    }

    private static Load setAndDelete(Clients clients, Data data) throws Exception {
        return clients.redis().repeat(data.size().clients(), redis -> {
            int key = data.newKey();
            Consumer<Object> delete = _ -> redis.send(is(1L), "DEL", data.key(key));
            redis.send(Replies.OK.andThen(delete), "SET", data.key(key), data.value(key, 0), "NX", "EX", DAY_SECONDS);
        });
    }

    private static Load expire(Clients clients, Data data) throws Exception {
        fill(clients, data);
        long tomorrow = Instant.now().getEpochSecond() + DAY_SECONDS;
        return RedisWrites.of(clients, data, (redis, ledger) -> {
            String key = data.key(data.nextKey());
            long time = tomorrow + ledger.stamp();
            redis.send(is(1L).andThen(_ -> ledger.wrote(List.of("EXPIRETIME", key), time)), "EXPIREAT", key, time);
        });
    }

    private static void increment(RespConnection redis, Ledger<List<Object>> ledger, String name) {
        String key = "counter:" + name;
        redis.send(isAtLeast(1).andThen(_ -> ledger.incremented(List.of("GET", key))), "INCR", key);
    }

    /** Creates bitmaps in which every second bit is set, and returns their length in bytes. */
    private static int fillBitmaps(Clients clients, Data data, String type) throws Exception {
        int bytes = data.size().elements() * BYTES_PER_ELEMENT;
        String bitmap = "U".repeat(bytes);
        clients.redis().fill(data.size().collections(), n -> List.of("SETRANGE", data.collection(type, n), 0, bitmap));
        return bytes;
    }

    private static Load setRange(Clients clients, Data data) throws Exception {
        int bytes = fillBitmaps(clients, data, "text");
        return RedisWrites.of(clients, data, (redis, ledger) -> {
            String key = data.nextCollection("text");
            int offset = Data.random(bytes / RANGE_BYTES) * RANGE_BYTES;
            List<Object> read = List.of("GETRANGE", key, offset, offset + RANGE_BYTES - 1);
            String part = Strings.padStart(String.valueOf(ledger.stamp()), RANGE_BYTES, '0');
            redis.send(is((long) bytes).andThen(_ -> ledger.wrote(read)), "SETRANGE", key, offset, part);
        });
    }

    private static Load setBit(Clients clients, Data data) throws Exception {
        int bytes = fillBitmaps(clients, data, "bitmap");
        return RedisWrites.of(clients, data, (redis, ledger) -> {
            String key = data.nextCollection("bitmap");
            int offset = Data.random(bytes * 8);
            // All writes of a turn give a bit the same value, and the next turn may change it again.
            long bit = Long.bitCount(offset * 0x9E37_79B9L * ledger.stamp()) % 2;
            List<Object> read = List.of("GETBIT", key, offset);
            redis.send(isAtLeast(0).andThen(_ -> ledger.wrote(read, bit)), "SETBIT", key, offset, bit);
        });
    }

    private static Load countBits(Clients clients, Data data) throws Exception {
        long bits = 4L * fillBitmaps(clients, data, "constant");
        return clients.redis()
                .repeat(
                        data.size().clients(),
                        redis -> redis.send(is(bits), "BITCOUNT", data.nextCollection("constant")));
    }
}
