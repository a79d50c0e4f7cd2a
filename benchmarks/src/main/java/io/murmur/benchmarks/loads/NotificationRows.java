package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.asList;
import static io.murmur.benchmarks.loads.Replies.is;
import static io.murmur.benchmarks.loads.Replies.isAtLeast;

import com.google.common.io.Closer;
import java.io.IOException;
import java.util.List;

/** The rows in which a Redis client at the first node acts, and one at the last node waits until it is notified. */
final class NotificationRows {

    static final List<Row> ROWS = List.of(
            Row.of("publish", "`PUBLISH`, a batch at a time, until it has arrived", NotificationRows::publish),
            Row.unsized("blpop", "`RPUSH`, until it wakes a `BLPOP`", NotificationRows::wake),
            Row.unsized("tracking", "`GET`, then `SET` until `CLIENT TRACKING` reports it", NotificationRows::track),
            Row.unsized(
                    "keyspace-event",
                    "`SET`, until its keyspace notification arrives",
                    NotificationRows::notifyKeyspace));

    private NotificationRows() {}

    /** Creates a load for the two connections of a turn. */
    private interface Pair {
        Load open(RespConnection actor, RespConnection listener, Closer resources) throws IOException;
    }

    private static Load pair(Clients clients, Pair pair) {
        List<Integer> ports = clients.redisPorts();
        return new ReopenedLoad(
                clients,
                resources -> pair.open(
                        resources.register(new RespConnection(ports.getFirst())),
                        resources.register(new RespConnection(ports.getLast())),
                        resources));
    }

    private static Load publish(Clients clients, Data data) {
        String channel = data.name("news");
        int batch = data.size().batch();
        return pair(clients, (actor, listener, _) -> {
            listener.subscribe(channel);
            return Turn.onThreads(1, batch, _ -> {
                for (int number = 0; number < batch; number++) {
                    actor.send(isAtLeast(0), "PUBLISH", channel, data.value(number, 0));
                }
                actor.await();
                for (int number = 0; number < batch; number++) {
                    data.verifyValue(number, listener.awaitPush().getLast());
                }
            });
        });
    }

    private static Load wake(Clients clients, Data data) {
        String key = data.name("tasks");
        return pair(
                clients,
                (actor, listener, _) -> Turn.onThreads(1, _ -> {
                    String task = data.value(data.nextKey(), 0);
                    listener.send(is(List.of(key, task)), "BLPOP", key, 0);
                    listener.flush();
                    is(1L).accept(actor.call("RPUSH", key, task));
                    listener.await();
                }));
    }

    private static Load track(Clients clients, Data data) throws Exception {
        StringRows.fill(clients, data);
        return pair(clients, (actor, listener, _) -> {
            listener.call("HELLO", 3);
            listener.call("CLIENT", "TRACKING", "ON");
            return Turn.onThreads(1, _ -> {
                int key = data.nextKey();
                data.verifyValue(key, listener.call("GET", data.key(key)));
                actor.call("SET", data.key(key), data.value(key, 0));
                // A server may invalidate further keys, or all keys.
                Object keys;
                do {
                    keys = listener.awaitPush().getLast();
                } while (!keys.equals(Replies.NIL) && !asList(keys).contains(data.key(key)));
            });
        });
    }

    private static Load notifyKeyspace(Clients clients, Data data) {
        return pair(clients, (actor, listener, resources) -> {
            actor.call("CONFIG", "SET", "notify-keyspace-events", "E$");
            resources.register(() -> actor.call("CONFIG", "SET", "notify-keyspace-events", ""));
            listener.subscribe("__keyevent@0__:set");
            return Turn.onThreads(1, _ -> {
                int key = data.newKey();
                actor.call("SET", data.key(key), data.value(key, 0));
                is(data.key(key)).accept(listener.awaitPush().getLast());
            });
        });
    }
}
