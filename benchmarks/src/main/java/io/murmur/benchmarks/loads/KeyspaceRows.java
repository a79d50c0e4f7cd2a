package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.asList;
import static io.murmur.benchmarks.loads.Replies.is;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The rows that read all keys of a Redis database, which has as many keys as a collection has elements. */
final class KeyspaceRows {

    static final List<Row> ROWS = List.of(
            Row.of(
                    "scan",
                    "a full `SCAN` of a database, with `COUNT 1000`",
                    (clients, data) -> repeat(clients, data, redis -> scan(redis, data, "0", new HashSet<>()))),
            Row.of(
                    "keys",
                    "`KEYS` with one match in a database",
                    (clients, data) -> repeat(clients, data, redis -> {
                        int index = data.nextElement();
                        redis.send(is(List.of(Data.member(index))), "KEYS", "*-" + index);
                    })),
            Row.of(
                    "dbsize",
                    "`DBSIZE`",
                    (clients, data) -> repeat(
                            clients,
                            data,
                            redis -> redis.send(is((long) data.size().elements()), "DBSIZE"))));

    private KeyspaceRows() {}

    /** Fills the database of a size. */
    static RedisPool fill(Clients clients, Data data) throws Exception {
        RedisPool pool = clients.redisInSlotOrder(data.size().database());
        clients.once(
                data.name("database"),
                () -> pool.fill(data.size().elements(), n -> List.of("SET", Data.member(n), data.element(n, 0))));
        return pool;
    }

    private static Load repeat(Clients clients, Data data, Consumer<RespConnection> operation) throws Exception {
        return fill(clients, data).repeat(1, operation);
    }

    private static void scan(RespConnection redis, Data data, Object cursor, Set<Object> found) {
        redis.send(
                page -> {
                    found.addAll(asList(asList(page).getLast()));
                    if (asList(page).getFirst().equals("0")) {
                        is(data.size().elements()).accept(found.size());
                    } else {
                        scan(redis, data, asList(page).getFirst(), found);
                    }
                },
                "SCAN",
                cursor,
                "COUNT",
                1000);
    }
}
