package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.asList;
import static io.murmur.benchmarks.loads.Replies.hasSize;
import static io.murmur.benchmarks.loads.Replies.is;
import static io.murmur.benchmarks.loads.Replies.isAtLeast;
import static io.murmur.benchmarks.loads.Replies.number;

import com.google.common.base.Verify;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/** The rows of Redis' collections. No load changes the size of a collection for long. */
final class CollectionRows {
    private static final int ELEMENTS_PER_FILL = 500;
    private static final int POINTS_PER_LATITUDE = 200;
    private static final String GROUP = "workers";

    /** Five standard errors of a HyperLogLog. */
    private static final double MAX_COUNT_ERROR = 0.04;

    static final List<Row> ROWS = List.of(
            Row.of("hset", "`HSET` of one field", CollectionRows::hset),
            Row.of("hget", "`HGET`", CollectionRows::hget),
            Row.of("hgetall", "`HGETALL`", CollectionRows::hgetall),
            Row.of("hexpire", "`HEXPIRE` of one field", CollectionRows::hexpire),
            Row.of("sadd", "`SADD` of a new member, then `SREM`", CollectionRows::sadd),
            Row.of("sinter", "`SINTER` with a set of one batch", CollectionRows::sinter),
            Row.of("zincrby", "`ZINCRBY`", CollectionRows::zincrby),
            Row.of("zrank", "`ZRANK`", CollectionRows::zrank),
            Row.of("zrange", "`ZRANGE` of a batch at any rank", (clients, data) -> range(clients, data, "ZRANGE")),
            Row.of("queue", "`RPUSH`, then `LPOP`", CollectionRows::queue),
            Row.of("lrange", "`LRANGE` of a batch at any index", (clients, data) -> range(clients, data, "LRANGE")),
            Row.of("xadd", "`XADD MAXLEN ~`", CollectionRows::xadd),
            Row.of("xreadgroup", "`XADD`, then `XREADGROUP`, then `XACK` and `XDEL`", CollectionRows::consume),
            Row.of("pfadd", "`PFADD` of a new element", CollectionRows::pfadd),
            Row.of("geosearch", "`GEOSEARCH` for the nearest batch within 3 km", CollectionRows::geosearch));

    private CollectionRows() {}

    /** Creates the collections of a type, with a command that adds any number of elements. */
    private static void fill(Clients clients, Data data, String type, String command, IntFunction<List<Object>> element)
            throws Exception {
        RedisPool pool = clients.redis();
        clients.once(data.name(type), () -> {
            for (List<Integer> chunk : Data.chunks(data.size().elements(), ELEMENTS_PER_FILL)) {
                pool.fill(data.size().collections(), number -> {
                    List<Object> words = new ArrayList<>(List.of(command, data.collection(type, number)));
                    chunk.forEach(index -> words.addAll(element.apply(index)));
                    return words;
                });
            }
        });
    }

    private static void fillHashes(Clients clients, Data data, String type) throws Exception {
        fill(clients, data, type, "HSET", index -> List.of(Data.member(index), data.element(index, 0)));
    }

    private static void fillSets(Clients clients, Data data) throws Exception {
        fill(clients, data, "set", "SADD", index -> List.of(Data.member(index)));
    }

    private static void fillSortedSets(Clients clients, Data data) throws Exception {
        fill(clients, data, "zset", "ZADD", index -> List.of(index, Data.member(index)));
    }

    private static void fillLists(Clients clients, Data data) throws Exception {
        fill(clients, data, "list", "RPUSH", index -> List.of(data.element(index, 0)));
    }

    private static void fillStreams(Clients clients, Data data, String type) throws Exception {
        int elements = data.size().elements();
        clients.redisInSlotOrder(0)
                .fill(
                        data.size().collections() * elements,
                        n -> List.of("XADD", data.collection(type, n / elements), "*", "job", job(data)));
    }

    private static String job(Data data) {
        return data.element(data.nextElement(), 0);
    }

    private static Load repeat(Clients clients, Data data, Consumer<RespConnection> operation) throws Exception {
        return clients.redis().repeat(data.size().clients(), operation);
    }

    /** Returns a step that checks the reply to a command for each collection of a type. */
    private static Load.Step forEach(Clients clients, Data data, String type, String command, Consumer<Object> check) {
        List<List<String>> commands = Lists.transform(data.collections(type), key -> List.of(command, key));
        return () -> clients.redisOnLastNode().callAll(commands).forEach(check);
    }

    private static Load.Step keepsSize(Clients clients, Data data, String type, String command) {
        return forEach(clients, data, type, command, is((long) data.size().elements()));
    }

    private static Load hset(Clients clients, Data data) throws Exception {
        fillHashes(clients, data, "hash");
        return RedisWrites.of(clients, data, (redis, ledger) -> {
            String key = data.nextCollection("hash");
            int index = data.nextElement();
            String field = Data.member(index);
            Consumer<Object> check = is(0L).andThen(_ -> ledger.wrote(List.of("HGET", key, field)));
            redis.send(check, "HSET", key, field, data.element(index, ledger.stamp()));
        });
    }

    private static Load hget(Clients clients, Data data) throws Exception {
        fillHashes(clients, data, "hash");
        return repeat(clients, data, redis -> {
            int index = data.nextElement();
            redis.send(
                    value -> data.verifyElement(index, value), "HGET", data.nextCollection("hash"), Data.member(index));
        });
    }

    private static Load hgetall(Clients clients, Data data) throws Exception {
        fillHashes(clients, data, "hash");
        int elements = data.size().elements();
        return clients.redis()
                .repeat(
                        data.clientsFor(elements),
                        redis -> redis.send(hasSize(2 * elements), "HGETALL", data.nextCollection("hash")));
    }

    private static Load hexpire(Clients clients, Data data) throws Exception {
        fillHashes(clients, data, "expiring");
        return repeat(
                clients,
                data,
                redis -> redis.send(
                        is(List.of(1L)),
                        "HEXPIRE",
                        data.nextCollection("expiring"),
                        86_400 + Data.random(86_400),
                        "FIELDS",
                        1,
                        Data.member(data.nextElement())));
    }

    private static Load sadd(Clients clients, Data data) throws Exception {
        fillSets(clients, data);
        return repeat(clients, data, redis -> {
                    String key = data.nextCollection("set");
                    String member = Data.member(data.size().elements() + data.newKey());
                    redis.send(is(1L).andThen(_ -> redis.send(is(1L), "SREM", key, member)), "SADD", key, member);
                })
                .checkedBy(keepsSize(clients, data, "set", "SCARD"));
    }

    private static Load sinter(Clients clients, Data data) throws Exception {
        fillSets(clients, data);
        String other = data.name("favourites");
        int batch = data.size().batch();
        clients.redis().fill(batch, index -> List.of("SADD", other, Data.member(index)));
        return repeat(clients, data, redis -> redis.send(hasSize(batch), "SINTER", data.nextCollection("set"), other));
    }

    private static Load zincrby(Clients clients, Data data) throws Exception {
        fillSortedSets(clients, data);
        return RedisWrites.of(clients, data, (redis, ledger) -> {
            String key = data.nextCollection("zset");
            int index = data.nextElement();
            String member = Data.member(index);
            int delta = data.nextElement() + 1;
            redis.send(_ -> ledger.added(List.of("ZSCORE", key, member), index, delta), "ZINCRBY", key, delta, member);
        });
    }

    private static Load zrank(Clients clients, Data data) throws Exception {
        fillSortedSets(clients, data);
        List<Object> last = new ArrayList<>();
        return repeat(clients, data, redis -> {
                    String key = data.nextCollection("zset");
                    String member = Data.member(data.nextElement());
                    Consumer<Object> check = isAtLeast(0).andThen(rank -> {
                        last.clear();
                        last.addAll(List.of(key, rank, member));
                    });
                    redis.send(check, "ZRANK", key, member);
                })
                .checkedBy(() -> is(List.of(last.get(2)))
                        .accept(clients.redis().call("ZRANGE", last.get(0), last.get(1), last.get(1))));
    }

    private static Load range(Clients clients, Data data, String command) throws Exception {
        boolean isList = command.equals("LRANGE");
        if (isList) {
            fillLists(clients, data);
        } else {
            fillSortedSets(clients, data);
        }
        int batch = data.size().batch();
        return repeat(clients, data, redis -> {
            int first = Data.random(data.size().elements() - batch + 1);
            redis.send(
                    hasSize(batch), command, data.nextCollection(isList ? "list" : "zset"), first, first + batch - 1);
        });
    }

    private static Load queue(Clients clients, Data data) throws Exception {
        fillLists(clients, data);
        return repeat(clients, data, redis -> {
                    String key = data.nextCollection("list");
                    Consumer<Object> pop = _ -> redis.send(data::verifyElement, "LPOP", key);
                    redis.send(isAtLeast(data.size().elements() + 1L).andThen(pop), "RPUSH", key, job(data));
                })
                .checkedBy(keepsSize(clients, data, "list", "LLEN"));
    }

    private static Load xadd(Clients clients, Data data) throws Exception {
        fillStreams(clients, data, "stream");
        int elements = data.size().elements();
        Map<String, Object> lastEntries = new HashMap<>();
        return repeat(clients, data, redis -> {
                    String key = data.nextCollection("stream");
                    redis.send(
                            id -> lastEntries.put(key, id),
                            "XADD",
                            key,
                            "MAXLEN",
                            "~",
                            elements,
                            "*",
                            "job",
                            job(data));
                })
                .checkedBy(forEach(clients, data, "stream", "XLEN", isAtLeast(elements)))
                .checkedBy(() -> clients.redisOnLastNode()
                        .callAll(lastEntries.entrySet().stream()
                                .map(entry -> List.of("XRANGE", entry.getKey(), entry.getValue(), "+", "COUNT", 1))
                                .toList())
                        .forEach(hasSize(1)));
    }

    private static Load consume(Clients clients, Data data) throws Exception {
        fillStreams(clients, data, "jobs");
        clients.redis()
                .fill(
                        data.size().collections(),
                        n -> List.of("XGROUP", "CREATE", data.collection("jobs", n), GROUP, 0));
        return repeat(clients, data, redis -> {
                    String key = data.nextCollection("jobs");
                    Consumer<Object> acknowledge = streams -> {
                        Object entries = asList(asList(streams).getFirst()).getLast();
                        List<?> entry = asList(asList(entries).getFirst());
                        data.verifyElement(asList(entry.getLast()).getLast());
                        redis.send(is(1L), "XACK", key, GROUP, entry.getFirst());
                        redis.send(is(1L), "XDEL", key, entry.getFirst());
                    };
                    Consumer<Object> receive = _ -> redis.send(
                            acknowledge, "XREADGROUP", "GROUP", GROUP, "worker", "COUNT", 1, "STREAMS", key, ">");
                    redis.send(receive, "XADD", key, "*", "job", job(data));
                })
                .checkedBy(keepsSize(clients, data, "jobs", "XLEN"));
    }

    private static Load pfadd(Clients clients, Data data) throws Exception {
        fill(clients, data, "visitors", "PFADD", index -> List.of(Data.member(index)));
        Map<String, Integer> counts = new HashMap<>(
                Maps.toMap(data.collections("visitors"), _ -> data.size().elements()));
        return repeat(clients, data, redis -> {
                    String key = data.nextCollection("visitors");
                    redis.send(isAtLeast(0), "PFADD", key, Data.member(counts.merge(key, 1, Integer::sum) - 1));
                })
                .checkedBy(() -> {
                    for (Map.Entry<String, Integer> added : counts.entrySet()) {
                        long counted = number(clients.redisOnLastNode().call("PFCOUNT", added.getKey()));
                        double error = Math.abs(counted - added.getValue());
                        Verify.verify(error <= MAX_COUNT_ERROR * counted + 2, "counted %s for %s", counted, added);
                    }
                });
    }

    /** Searches a grid whose points are about 1 km apart. */
    private static Load geosearch(Clients clients, Data data) throws Exception {
        fill(
                clients,
                data,
                "places",
                "GEOADD",
                index -> List.of(
                        index % POINTS_PER_LATITUDE / 100.0,
                        40 + Math.floorDiv(index, POINTS_PER_LATITUDE) / 100.0,
                        Data.member(index)));
        return repeat(clients, data, redis -> {
            String centre = Data.member(data.nextElement());
            redis.send(
                    nearest -> is(centre).accept(asList(nearest).getFirst()),
                    "GEOSEARCH",
                    data.nextCollection("places"),
                    "FROMMEMBER",
                    centre,
                    "BYRADIUS",
                    3,
                    "km",
                    "ASC",
                    "COUNT",
                    data.size().batch());
        });
    }
}
