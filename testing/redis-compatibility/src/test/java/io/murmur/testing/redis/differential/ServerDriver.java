package io.murmur.testing.redis.differential;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Runs steps on one server, over several connections of which half use RESP3. */
final class ServerDriver implements AutoCloseable {

    private static final int CONNECTIONS = 16;

    /**
     * The normalized result of a step.
     *
     * @param replies one for each command; a queued command has the reply that {@code EXEC} returned for it
     * @param state the value and the expiry time of each key afterwards, or {@link #ABSENT}
     * @param events the keyspace notifications, if they are enabled
     */
    record Outcome(List<Resp> replies, Map<String, String> state, List<String> events) {
        static final String ABSENT = "absent";
    }

    private static final List<String> SKIP_REPLY = List.of("CLIENT", "REPLY", "SKIP");

    private final List<Pipeline> connections = new ArrayList<>();
    private final Normalizer normalizer;
    private final @Nullable EventSubscriber subscriber;

    /** Connects to a server, and sets its {@code notify-keyspace-events}. */
    ServerDriver(int port, Normalizer normalizer, String events) throws IOException {
        this.normalizer = normalizer;
        for (int lane = 0; lane < CONNECTIONS; lane++) {
            connections.add(new Pipeline(port));
            connection(lane).call("HELLO", Integer.toString(protocol(lane)));
        }
        call("CONFIG", "SET", "notify-keyspace-events", events);
        connections.add(new Pipeline(port));
        subscriber = events.isEmpty() ? null : new EventSubscriber(connections.getLast());
    }

    static int protocol(int lane) {
        return 2 + lane % 2;
    }

    private Pipeline connection(int lane) {
        return connections.get(lane % CONNECTIONS);
    }

    Resp call(String... command) throws IOException {
        return connection(0).call(command);
    }

    /** Sends the steps without waiting. Each must then be passed to {@link #receive}, in the same order. */
    void send(List<Step> steps) throws IOException {
        for (Step step : steps) {
            Pipeline connection = connection(step.lane());
            markers(step).forEach(connection::add);
            step.commands().forEach(connection::add);
            if (subscriber != null) {
                step.keys().forEach(key -> expireIfDue(connection, key));
            }
            markers(step).forEach(connection::add);
            for (String key : step.keys()) {
                connection.add(List.of("DUMP", key));
                connection.add(List.of("PEXPIRETIME", key));
            }
        }
        for (Pipeline connection : connections) {
            connection.flush();
        }
    }

    /** Makes Redis notice an expired key now, with a write that changes nothing and causes no {@code keymiss}. */
    private static void expireIfDue(Pipeline connection, String key) {
        connection.add(SKIP_REPLY);
        connection.add(List.of("SETRANGE", key, "0", ""));
    }

    /** Returns the commands that delimit a step's notifications. They have no replies. */
    private List<List<String>> markers(Step step) {
        return subscriber == null ? List.of() : List.of(SKIP_REPLY, EventSubscriber.marker(step));
    }

    Outcome receive(Step step) throws IOException {
        Pipeline connection = connection(step.lane());
        List<Resp> replies = new ArrayList<>();
        for (List<String> command : step.commands()) {
            Resp reply = connection.read();
            if (step.commands().size() == 1 && command.getFirst().equals("SCAN")) {
                reply = completeScan(connection, command, reply);
            }
            if (command.getFirst().equals("EXEC")) {
                int count = reply.items().size();
                replies.subList(replies.size() - count, replies.size())
                        .removeIf(each -> each.text().equals("QUEUED"));
                replies.addAll(reply.items());
                reply = reply.withItems(List.of());
            }
            replies.add(reply);
        }
        for (int i = 0; i < replies.size(); i++) {
            replies.set(i, normalizer.normalize(step.commands().get(i), replies.get(i)));
        }
        Map<String, String> state = new TreeMap<>();
        for (String key : step.keys()) {
            Resp value = normalizer.normalize(List.of("DUMP"), connection.read());
            Resp expiry = normalizer.normalize(List.of("PEXPIRETIME"), connection.read());
            state.put(key, value.type() == Resp.NULL ? Outcome.ABSENT : value.text() + " expires " + expiry.text());
        }
        return new Outcome(replies, state, subscriber == null ? List.of() : subscriber.receive(step, replies));
    }

    /** Follows the cursor of a SCAN, which may return early whatever its COUNT. No other reply may be pending. */
    private static Resp completeScan(Pipeline connection, List<String> command, Resp first) throws IOException {
        Resp page = first;
        List<Resp> keys = new ArrayList<>(page.items().get(1).items());
        while (!page.items().getFirst().text().equals("0")) {
            String[] next = command.toArray(String[]::new);
            next[1] = page.items().getFirst().text();
            page = connection.call(next);
            keys.addAll(page.items().get(1).items());
        }
        return page.withItems(
                List.of(page.items().getFirst(), page.items().get(1).withItems(keys)));
    }

    @Override
    public void close() throws IOException {
        for (Pipeline connection : connections) {
            connection.close();
        }
    }
}
