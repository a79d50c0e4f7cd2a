package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.is;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking connection to a local Redis port, which passes each reply to the check of its command. A check may
 * send further commands. Not thread-safe.
 */
final class RespConnection implements Closeable {
    private static final int INITIAL_BUFFER_BYTES = 16 << 10;

    private final SocketChannel channel;
    private final RespParser parser = new RespParser();
    private final Deque<Consumer<Object>> checks = new ArrayDeque<>();
    private final Deque<List<Object>> pushes = new ArrayDeque<>();
    private final StringBuilder out = new StringBuilder();
    private ByteBuffer in = ByteBuffer.allocate(INITIAL_BUFFER_BYTES);

    /** Serves the methods that wait. */
    private @Nullable Selector selector;

    RespConnection(int port) throws IOException {
        channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
    }

    void register(Selector readable, Object attachment) throws IOException {
        channel.register(readable, SelectionKey.OP_READ, attachment);
    }

    /** Queues a command until the next flush. */
    void send(Consumer<Object> check, Object... words) {
        checks.add(check);
        encode(out, words);
    }

    /** Appends a command, with one character for each byte. */
    static void encode(StringBuilder out, Object... words) {
        out.append('*').append(words.length).append("\r\n");
        for (Object word : words) {
            String text = word.toString();
            out.append('$').append(text.length()).append("\r\n").append(text).append("\r\n");
        }
    }

    /** Sends a command and waits for its reply. */
    Object call(Object... words) throws IOException {
        List<Object> reply = new ArrayList<>();
        send(reply::add, words);
        await();
        return reply.getFirst();
    }

    /** Subscribes to a channel with RESP3, and waits for the confirmation. */
    void subscribe(String name) throws IOException {
        call("HELLO", 3);
        encode(out, "SUBSCRIBE", name);
        is("subscribe").accept(awaitPush().getFirst());
    }

    /** Writes the queued commands. */
    void flush() throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(out.toString().getBytes(ISO_8859_1));
        out.setLength(0);
        long start = System.nanoTime();
        while (bytes.hasRemaining()) {
            if (channel.write(bytes) == 0) {
                if (System.nanoTime() - start > Turn.TIMEOUT.toNanos()) {
                    throw new IOException("the server did not read a command within " + Turn.TIMEOUT);
                }
                LockSupport.parkNanos(50_000);
            }
        }
    }

    /** Handles the replies that have arrived, and returns whether all commands have one. */
    boolean poll() throws IOException {
        if (!in.hasRemaining()) {
            in = ByteBuffer.allocate(2 * in.capacity()).put(in.flip());
        }
        if (channel.read(in) < 0) {
            throw new IOException("the server has closed the connection; see the logs in --data");
        }
        in.flip();
        for (Object reply = parser.next(in); reply != null; reply = parser.next(in)) {
            if (reply instanceof RespParser.Push push) {
                pushes.add(push.elements());
            } else {
                checks.remove().accept(reply);
            }
        }
        in.compact();
        flush();
        return checks.isEmpty();
    }

    /** Waits until all commands have a reply. */
    void await() throws IOException {
        awaitUntil(checks::isEmpty);
    }

    List<Object> awaitPush() throws IOException {
        awaitUntil(() -> !pushes.isEmpty());
        return pushes.remove();
    }

    private void awaitUntil(BooleanSupplier condition) throws IOException {
        flush();
        if (selector == null) {
            selector = Selector.open();
            register(selector, this);
        }
        while (!condition.getAsBoolean()) {
            select(selector);
            poll();
        }
    }

    /** Waits for readable connections, and returns their keys. */
    static Set<SelectionKey> select(Selector readable) throws IOException {
        readable.selectedKeys().clear();
        if (readable.select(Turn.TIMEOUT.toMillis()) == 0) {
            throw new IOException("the server did not reply within " + Turn.TIMEOUT);
        }
        return readable.selectedKeys();
    }

    @Override
    public void close() throws IOException {
        channel.close();
        if (selector != null) {
            selector.close();
        }
    }
}
