package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.hasSize;
import static io.murmur.benchmarks.loads.Replies.is;
import static io.murmur.benchmarks.loads.Replies.isAtLeast;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** The rows of Redis' transactions and scripts, and of a job queue that is built from scripts. */
final class TransactionRows {
    private static final Consumer<Object> QUEUED = is("QUEUED");

    /** Gives the small size a backlog of about twice the concurrency of three workers. */
    private static final int JOBS_PER_CLIENT = 12;

    private static final String LIMITER = "local n = redis.call('INCR', KEYS[1])"
            + " if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";
    private static final String TRANSFER = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])";

    static final List<Row> ROWS = List.of(
            Row.of("multi", "`MULTI` with `HSET`, `INCR` and `SET` on three keys", TransactionRows::multi),
            Row.of("multi-batch", "`MULTI` with `HINCRBY` on a batch, through all nodes", TransactionRows::multiBatch),
            Row.unsized(
                    "watch", "`WATCH` and `GET`, then `MULTI` with `SET`, until it commits", TransactionRows::watch),
            Row.unsized("script", "a script with `INCR` and `PEXPIRE`", TransactionRows::limiter),
            Row.unsized(
                    "script-contended", "a script on the same two keys, through all nodes", TransactionRows::transfer),
            Row.unsized(
                    "bullmq-add",
                    "BullMQ adds one job after another",
                    (clients, _) -> bullMq(clients).add()),
            Row.unsized(
                    "bullmq-drain",
                    "a BullMQ worker at each node completes a job, 50 at a time",
                    (clients, data) ->
                            bullMq(clients).drain(JOBS_PER_CLIENT * data.size().clients())));

    private TransactionRows() {}

    private static BullMq bullMq(Clients clients) throws Exception {
        List<Integer> ports = clients.redisPorts();
        return clients.shared(BullMq.class, "", () -> new BullMq(ports));
    }

    private static Load multi(Clients clients, Data data) throws Exception {
        return RedisWrites.of(clients, data, (redis, ledger) -> {
            int field = data.nextKey();
            int value = data.nextKey();
            String hash = "order:" + data.key(field);
            String counter = "stock:" + data.key(data.nextKey());
            String string = "receipt:" + data.key(value);
            redis.send(Replies.OK, "MULTI");
            redis.send(QUEUED, "HSET", hash, "state", data.element(field, ledger.stamp()));
            redis.send(QUEUED, "INCR", counter);
            redis.send(QUEUED, "SET", string, data.value(value, ledger.stamp()));
            redis.send(
                    hasSize(3).andThen(_ -> {
                        ledger.wrote(List.of("HGET", hash, "state"));
                        ledger.incremented(List.of("GET", counter));
                        ledger.wrote(List.of("GET", string));
                    }),
                    "EXEC");
        });
    }

    private static Load multiBatch(Clients clients, Data data) throws Exception {
        int batch = data.size().batch();
        return RedisWrites.of(clients, clients.redisOnAllNodes(), data.clientsFor(batch), 1, (redis, ledger) -> {
            List<String> keys = data.nextBatch().stream()
                    .map(key -> "views:" + data.key(key))
                    .toList();
            redis.send(Replies.OK, "MULTI");
            keys.forEach(key -> redis.send(QUEUED, "HINCRBY", key, "total", 1));
            redis.send(
                    hasSize(batch).andThen(_ -> keys.forEach(key -> ledger.incremented(List.of("HGET", key, "total")))),
                    "EXEC");
        });
    }

    private static Load watch(Clients clients, Data data) throws Exception {
        return RedisWrites.of(
                clients,
                data,
                (redis, ledger) -> incrementWatched(redis, ledger, "watched:" + data.key(data.nextKey())));
    }

    private static void incrementWatched(RespConnection redis, Ledger<List<Object>> ledger, String key) {
        Consumer<Object> retryIfAborted = results -> {
            if (results.equals(Replies.NIL)) {
                incrementWatched(redis, ledger, key);
            } else {
                is(List.of("OK")).accept(results);
                ledger.incremented(List.of("GET", key));
            }
        };
        redis.send(Replies.OK, "WATCH", key);
        redis.send(
                value -> {
                    redis.send(Replies.OK, "MULTI");
                    redis.send(QUEUED, "SET", key, value.equals(Replies.NIL) ? 1 : Data.stampOrNumber(value) + 1);
                    redis.send(retryIfAborted, "EXEC");
                },
                "GET",
                key);
    }

    private static Load limiter(Clients clients, Data data) throws Exception {
        Object digest = clients.redis().call("SCRIPT", "LOAD", LIMITER);
        long window = Duration.ofDays(1).toMillis();
        return RedisWrites.of(clients, data, (redis, ledger) -> {
            String key = "limit:" + data.key(data.nextKey());
            Consumer<Object> check = isAtLeast(1).andThen(_ -> ledger.incremented(List.of("GET", key)));
            redis.send(check, "EVALSHA", digest, 1, key, window);
        });
    }

    private static Load transfer(Clients clients, Data data) throws Exception {
        String from = "{account}:" + data.name("from");
        String to = "{account}:" + data.name("to");
        return RedisWrites.of(clients, clients.redisOnAllNodes(), data.size().clients(), 1, (redis, ledger) -> {
            Consumer<Object> check = isAtLeast(1).andThen(_ -> {
                ledger.added(List.of("GET", from), 0, -1);
                ledger.incremented(List.of("GET", to));
            });
            redis.send(check, "EVAL", TRANSFER, 2, from, to);
        });
    }
}
