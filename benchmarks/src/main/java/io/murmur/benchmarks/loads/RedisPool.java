package io.murmur.benchmarks.loads;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/** Connections to some Redis ports, all of which one thread serves. Not thread-safe. */
final class RedisPool implements Closeable {
    private static final int FILL_CONNECTIONS = 8;
    private static final int FILL_PIPELINE = 64;

    private final List<Integer> ports;
    private final List<List<Object>> setup;
    private final List<RespConnection> connections = new ArrayList<>();

    /** Whether an exchange has failed, which may have left replies unread. */
    private boolean isBroken;

    /** Creates a pool whose connections use the ports in turn, and start with the commands {@code setup}. */
    RedisPool(List<Integer> ports, List<List<Object>> setup) {
        this.ports = ports;
        this.setup = setup;
    }

    /** Returns a load in which each connection repeats an operation. */
    Load repeat(int count, Consumer<RespConnection> operation) {
        return repeat(count, 1, operation);
    }

    /** Returns a load in which each connection sends several operations before it waits for their replies. */
    Load repeat(int count, int pipelined, Consumer<RespConnection> operation) {
        Load load = time -> {
            Turn turn = new Turn(time);
            AtomicInteger started = new AtomicInteger();
            exchange(count, turn, connection -> {
                boolean continues = started.getAndIncrement() < count || turn.hasTimeLeft();
                for (int i = 0; continues && i < pipelined; i++) {
                    operation.accept(connection);
                }
                return continues;
            });
            return turn.end(pipelined);
        };
        return load.preparedBy(() -> open(count));
    }

    /** Sends a command for each number below {@code count}, in any order. */
    void fill(int count, IntFunction<List<Object>> command) throws IOException {
        AtomicInteger next = new AtomicInteger();
        exchange(FILL_CONNECTIONS, new Turn(Duration.ZERO), connection -> {
            int first = next.getAndAdd(FILL_PIPELINE);
            for (int number = first; number < Math.min(count, first + FILL_PIPELINE); number++) {
                connection.send(_ -> {}, command.apply(number).toArray());
            }
            return first < count;
        });
    }

    Object call(Object... words) throws IOException {
        return callAll(List.of(List.of(words))).getFirst();
    }

    /** Sends commands in one pipeline, and returns their replies. */
    List<Object> callAll(List<? extends List<?>> commands) throws IOException {
        RespConnection connection = open(1).getFirst();
        List<Object> replies = new ArrayList<>();
        isBroken = true;
        commands.forEach(command -> connection.send(replies::add, command.toArray()));
        connection.await();
        isBroken = false;
        return replies;
    }

    /** Lets each idle connection send, until the sender returns false for it. */
    private void exchange(int count, Turn turn, Predicate<RespConnection> sender) throws IOException {
        List<RespConnection> used = open(count);
        long[] startNanos = new long[count];
        isBroken = true;
        try (Selector selector = Selector.open()) {
            int busy = 0;
            for (int index = 0; index < count; index++) {
                startNanos[index] = System.nanoTime();
                if (start(used.get(index), sender)) {
                    used.get(index).register(selector, index);
                    busy++;
                }
            }
            while (busy > 0) {
                for (SelectionKey key : RespConnection.select(selector)) {
                    int index = (Integer) key.attachment();
                    if (used.get(index).poll()) {
                        turn.record(startNanos[index]);
                        startNanos[index] = System.nanoTime();
                        if (!start(used.get(index), sender)) {
                            key.cancel();
                            busy--;
                        }
                    }
                }
            }
        }
        isBroken = false;
    }

    private static boolean start(RespConnection connection, Predicate<RespConnection> sender) throws IOException {
        boolean hasSent = sender.test(connection);
        connection.flush();
        return hasSent;
    }

    private List<RespConnection> open(int count) throws IOException {
        if (isBroken) {
            close();
        }
        while (connections.size() < count) {
            isBroken = true;
            RespConnection connection = new RespConnection(ports.get(connections.size() % ports.size()));
            connections.add(connection);
            setup.forEach(command -> connection.send(Replies.OK, command.toArray()));
            connection.call("PING");
        }
        isBroken = false;
        return connections.subList(0, count);
    }

    @Override
    public void close() throws IOException {
        for (RespConnection connection : connections) {
            connection.close();
        }
        connections.clear();
    }
}
