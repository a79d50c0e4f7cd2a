package io.murmur.scenarios.redis;

import io.murmur.model.NodeId;
import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.ListIterator;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** The client of a {@link SimulatedSocket}. It sends pipelines, and closes the socket if a reply takes too long. */
final class ClientConnection implements SimulatedSocket.Client {

    private final World world;
    private final RandomGenerator random;
    private final NodeId node;
    private final String name;
    private final boolean isFullOrder;
    private final Duration timeout;
    private final SimulatedSocket socket;
    private final Queue<Pending> pending = new ArrayDeque<>();
    private final List<RedisReply> replies = new ArrayList<>();
    private final List<String> lines = new ArrayList<>();
    private String partialLine = "";
    private BiConsumer<String, String> onMessage = (channel, message) -> {};
    private Timers.Timer deadline = () -> {};
    private int requests;
    private long packets;
    private boolean isOpen = true;

    private record Pending(
            int number, long packet, List<List<String>> commands, long startNanos, Consumer<Exchange> callback) {}

    ClientConnection(World world, NodeId node, String name, boolean isFullOrder, Duration timeout) {
        this.world = world;
        this.random = world.newRandom();
        this.node = node;
        this.name = name;
        this.isFullOrder = isFullOrder;
        this.timeout = timeout;
        this.socket = new SimulatedSocket(world, this);
    }

    String name() {
        return name;
    }

    NodeId node() {
        return node;
    }

    SimulatedSocket socket() {
        return socket;
    }

    boolean isOpen() {
        return isOpen;
    }

    /** Sets the receiver of the channel and the content of each message that matches a subscribed pattern. */
    void onMessage(BiConsumer<String, String> receiver) {
        onMessage = receiver;
    }

    /**
     * Sends requests on the open connection, in packets that may end anywhere.
     *
     * @param callback receives each request in order, after its replies or the end of the connection
     */
    void send(List<String> pipeline, Consumer<Exchange> callback) {
        world.log(name, "sends from " + (requests + 1) + ": " + pipeline);
        boolean isSplit = random.nextInt(3) == 0;
        StringBuilder packet = new StringBuilder();
        for (String request : pipeline) {
            List<List<String>> commands = Exchange.commandsOf(request);
            String encoded = commands.stream().map(ClientConnection::encode).collect(Collectors.joining());
            int split = isSplit && random.nextInt(4) == 0 ? random.nextInt(1, encoded.length()) : 0;
            if (split > 0) {
                flush(packet.append(encoded, 0, split));
            }
            packet.append(encoded, split, encoded.length());
            pending.add(new Pending(++requests, packets, commands, world.nowNanos(), callback));
        }
        flush(packet);
        restartTimeout();
    }

    static String encode(List<String> words) {
        return words.stream()
                .map(word -> "$" + word.length() + "\r\n" + word + "\r\n")
                .collect(Collectors.joining("", "*" + words.size() + "\r\n", ""));
    }

    private void flush(StringBuilder packet) {
        socket.sendFromClient(packet.toString());
        packet.setLength(0);
        packets++;
    }

    private void restartTimeout() {
        deadline.cancel();
        if (!pending.isEmpty()) {
            deadline = world.after(timeout, this::close);
        }
    }

    @Override
    public void onData(String data) {
        Collections.addAll(lines, (partialLine + data).split("\r\n", -1));
        partialLine = lines.removeLast();
        while (isOpen) {
            ListIterator<String> unparsed = lines.listIterator();
            RedisReply reply = RedisReply.parse(unparsed);
            if (reply == null) {
                break;
            }
            lines.subList(0, unparsed.nextIndex()).clear();
            onReply(reply);
        }
        restartTimeout();
    }

    private void onReply(RedisReply reply) {
        List<RedisReply> items = reply.items();
        if (!items.isEmpty() && "pmessage".equals(items.getFirst().text())) {
            world.log(name, "receives " + reply);
            onMessage.accept(items.get(2).toString(), items.get(3).toString());
        } else if (pending.isEmpty()) {
            world.violation(new Violation("each command has one reply", name + " also received " + reply));
        } else {
            replies.add(reply);
            if (replies.size() == pending.element().commands().size()) {
                completeNext();
            }
        }
    }

    private void completeNext() {
        Pending next = pending.remove();
        Exchange exchange = new Exchange(
                name,
                next.number(),
                isFullOrder,
                next.packet(),
                next.commands(),
                List.copyOf(replies),
                next.startNanos(),
                world.nowNanos());
        replies.clear();
        world.log(name, exchange.toString());
        next.callback().accept(exchange);
    }

    @Override
    public void onClosed() {
        close();
    }

    /** Closes the socket, and ends the pending requests without their replies. */
    void close() {
        if (isOpen) {
            isOpen = false;
            world.log(name, "is closed");
            socket.closeFromClient();
            while (!pending.isEmpty()) {
                completeNext();
            }
        }
    }
}
