package io.murmur.benchmarks.cost;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.base.Verify;
import com.google.common.io.Closer;
import io.murmur.fixtures.SampleValues;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Sends {@code SET}s of random keys from one thread, like {@code redis-benchmark}, but with a new random value in each.
 * Nodes would replicate a repeated value as a small delta.
 *
 * @param pipelined the number of commands that a connection sends before it waits for their replies
 */
record RandomSets(int connections, int pipelined, int keys, int valueBytes, boolean isBySlot, boolean hasTtl) {
    private static final String OK = "+OK\r\n";
    private static final byte[] END = "\r\n".getBytes(US_ASCII);
    private static final byte[] END_WITH_TTL = "\r\n$2\r\nEX\r\n$5\r\n86400\r\n".getBytes(US_ASCII);
    private static final long TIMEOUT_MILLIS = 60_000;

    /** Runs the load on the first node. The p99 is per pipeline. Throws after an error reply. */
    Sample measure(Server server, Duration time) throws IOException, InterruptedException {
        try (Closer resources = Closer.create()) {
            Selector selector = resources.register(Selector.open());
            List<Client> clients = new ArrayList<>();
            while (clients.size() < connections) {
                SocketChannel channel = resources.register(
                        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port())));
                if (isBySlot) {
                    channel.write(US_ASCII.encode("MURMUR ORDER SLOT\r\n"));
                    Verify.verify(OK.equals(
                            new String(channel.socket().getInputStream().readNBytes(OK.length()), US_ASCII)));
                }
                channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
                clients.add(new Client(this, channel));
                channel.register(selector, SelectionKey.OP_READ, clients.getLast());
            }
            List<Long> latencies = new ArrayList<>();
            Meter meter = new Meter(server);
            long end = System.nanoTime() + time.toNanos();
            for (Client client : clients) {
                client.send();
            }
            for (int active = connections; active > 0; selector.selectedKeys().clear()) {
                if (selector.select(TIMEOUT_MILLIS) == 0) {
                    throw new IOException(server.name() + " does not reply to SET");
                }
                for (SelectionKey key : selector.selectedKeys()) {
                    Client client = (Client) key.attachment();
                    if (client.receive()) {
                        latencies.add(System.nanoTime() - client.sentNanos);
                        if (System.nanoTime() - end < 0) {
                            client.send();
                        } else {
                            active--;
                        }
                    }
                }
            }
            return meter.stop((long) latencies.size() * pipelined, latencies);
        }
    }

    private static final class Client {
        private final RandomSets load;
        private final SocketChannel channel;
        private final ByteBuffer commands;
        private final ByteBuffer replies;
        private final ByteBuffer expected;
        private long sentNanos;

        Client(RandomSets load, SocketChannel channel) {
            this.load = load;
            this.channel = channel;
            this.commands = ByteBuffer.allocate(load.pipelined * (100 + load.valueBytes));
            this.replies = ByteBuffer.allocate(load.pipelined * OK.length());
            this.expected = ByteBuffer.wrap(OK.repeat(load.pipelined).getBytes(US_ASCII));
        }

        void send() throws IOException {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            commands.clear();
            for (int i = 0; i < load.pipelined; i++) {
                String key = RedisLoads.key(RedisLoads.STRING, random.nextInt(load.keys));
                String head = (load.hasTtl ? "*5" : "*3") + "\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$"
                        + load.valueBytes + "\r\n";
                commands.put(head.getBytes(US_ASCII)).put(SampleValues.incompressible(random, load.valueBytes));
                commands.put(load.hasTtl ? END_WITH_TTL : END);
            }
            sentNanos = System.nanoTime();
            for (commands.flip(); commands.hasRemaining(); ) {
                channel.write(commands);
            }
        }

        /** Reads replies, and returns whether the pipeline is complete. */
        boolean receive() throws IOException {
            if (channel.read(replies) < 0) {
                throw new IOException("a server has closed the connection; see the logs in --data");
            }
            if (replies.hasRemaining()) {
                return false;
            }
            if (!replies.flip().equals(expected)) {
                throw new IOException("SET failed; the replies start with " + US_ASCII.decode(replies));
            }
            return true;
        }
    }
}
