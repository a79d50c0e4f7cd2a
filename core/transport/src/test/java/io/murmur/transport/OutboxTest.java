package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OutboxTest {

    private static final long MAX_WAITING_BYTES = 100_000;
    private static final Message SMALL = new Handshake.Rejected("no");
    private static final Message LARGE = new Handshake.Rejected("x".repeat(4000));

    private final MessageCodec codec = new PeerMessageCodec(new SystemClock());
    private final Socket socket = new Socket();
    private final EmbeddedChannel channel = new EmbeddedChannel(socket);
    private final Outbox outbox = new Outbox(channel, codec, new WireWriter(), MAX_WAITING_BYTES);

    @Test
    void combinesMessagesIntoOneWrite() {
        outbox.send(SMALL);
        outbox.send(LARGE);
        outbox.send(SMALL);
        channel.runPendingTasks();

        assertThat(socket.writes).hasSize(1);
        assertThat(read(socket.writes.get(0))).containsExactly(SMALL, LARGE, SMALL);
        assertThat(socket.flushes).isEqualTo(1);
    }

    @Test
    void preservesMessageOrderAcrossWrites() {
        List<Message> sent = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            Message message = new Handshake.Rejected(i + "x".repeat(i * 70));
            sent.add(message);
            assertThat(outbox.send(message)).isTrue();
            if (i % 7 == 0) {
                channel.runPendingTasks();
                socket.drain(channel);
            }
        }
        channel.runPendingTasks();

        List<Message> left = new ArrayList<>();
        socket.writes.forEach(write -> left.addAll(read(write)));
        assertThat(left).containsExactlyElementsOf(sent);
    }

    @Test
    void rejectsMessageWhenQueueIsFull() {
        int accepted = 0;
        while (outbox.send(LARGE)) {
            accepted++;
            assertThat(accepted).isLessThan(100);
        }

        assertThat(outbox.waitingBytes()).isBetween(MAX_WAITING_BYTES, MAX_WAITING_BYTES + 5000);
    }

    @Test
    void largeMessagesHaveSeparateLimit() {
        Outbox sharing = new Outbox(channel, codec, WireWriter.zeroCopy(), MAX_WAITING_BYTES);
        Message write = write("long", 8 << 20);
        int accepted = 0;
        while (sharing.send(write)) {
            accepted++;
            assertThat(accepted).isLessThan(10);
        }

        assertThat(accepted).isEqualTo(3);
        assertThat(sharing.send(SMALL)).isTrue();
        for (int parts = 0; parts < 100; parts++) {
            channel.runPendingTasks();
            socket.drain(channel);
        }
        assertThat(sharing.waitingBytes()).isZero();
        assertThat(sharing.send(write)).isTrue();
    }

    @Test
    void limitGrowsWithTheNumberOfSenders() {
        Outbox shared = new Outbox(channel, codec, WireWriter.zeroCopy(), MAX_WAITING_BYTES, 4);
        Message write = write("long", 8 << 20);

        assertThat(IntStream.range(0, 20).filter(_ -> shared.send(write)).count())
                .isEqualTo(9);
    }

    @Test
    void smallMessagesOvertakeLargeOnesUnlessKeysOverlap() {
        SlowSocket slow = new SlowSocket();
        EmbeddedChannel slowChannel = new EmbeddedChannel(slow);
        Outbox sharing = new Outbox(slowChannel, codec, WireWriter.zeroCopy(), MAX_WAITING_BYTES);
        List<Message> sent = List.of(
                write("long", 1 << 20),
                write("other", 1 << 20),
                read("other"),
                read("long"),
                readAll("both", "long"),
                read("both"),
                read("short"),
                SMALL);
        for (Message message : sent) {
            assertThat(sharing.send(message)).isTrue();
            slowChannel.runPendingTasks();
        }
        EmbeddedChannel reader = new EmbeddedChannel(new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES));
        while (!slow.waiting.isEmpty()) {
            reader.writeInbound(slow.bytes.remove());
            slow.completeFirst();
            slowChannel.runPendingTasks();
        }

        // Compare only types and keys, because encoding changes the deadlines.
        assertThat(reader.inboundMessages())
                .extracting(message -> switch (message) {
                    case PeerRequest request -> message.getClass().getSimpleName() + " " + request.key();
                    case ClientRequest.GetAll all -> "GetAll " + all.keys().get(0);
                    default -> "small";
                })
                .containsExactly(
                        "ReadDigest " + key("short"),
                        "small",
                        "Write " + key("long"),
                        "Write " + key("other"),
                        "ReadDigest " + key("other"),
                        "ReadDigest " + key("long"),
                        "GetAll " + key("both"),
                        "ReadDigest " + key("both"));
        assertThat(sharing.waitingBytes()).isZero();
    }

    @Test
    void batchWaitsForLargeWriteOfSameKey() {
        Message reads = new RequestBatch(2, List.of(new PeerRequest.ReadDigest(2, 1, Long.MAX_VALUE, key("long"))));
        Message writes = new RequestBatch(3, List.of((PeerRequest.Write) write("long", 1)));
        LargeMessageQueue waiting = new LargeMessageQueue();
        WireWriter frame = new WireWriter();
        frame.writeLong(0);
        frame.writeLong(0);

        waiting.add(write("other", 1), frame);
        assertThat(waiting.wouldDelay(reads)).isFalse();
        assertThat(waiting.wouldDelay(writes)).isFalse();
        waiting.add(write("long", 1), frame);
        assertThat(waiting.wouldDelay(reads)).isTrue();
        assertThat(waiting.wouldDelay(writes)).isTrue();
    }

    /** Otherwise the receiver would treat the large report as lost, and its consumers would have to scan the cache. */
    @Test
    void changeReportWaitsForEarlierLargeReport() {
        Message report = new TrackingMessage.Changes(
                1, 1, 0, 1, 0, List.of(), List.of(), new TrackingMessage.AsOf(1, 1, List.of()));
        LargeMessageQueue waiting = new LargeMessageQueue();
        WireWriter frame = new WireWriter();
        frame.writeLong(0);
        frame.writeLong(0);

        waiting.add(write("other", 1), frame);
        assertThat(waiting.wouldDelay(report)).isFalse();
        waiting.add(report, frame);
        assertThat(waiting.wouldDelay(report)).isTrue();
    }

    private static Key key(String text) {
        return Key.of("default", text);
    }

    private static Message write(String key, int bytes) {
        return new PeerRequest.Write(
                1,
                1,
                Long.MAX_VALUE,
                key(key),
                new Cell.Live(new Version(1, new NodeId(1, 2)), Cell.NEVER, TypedValue.string(new byte[bytes])));
    }

    private static Message read(String key) {
        return new PeerRequest.ReadDigest(1, 1, Long.MAX_VALUE, key(key));
    }

    private static Message readAll(String... keys) {
        return new ClientRequest.GetAll(
                1, 1, Long.MAX_VALUE, Stream.of(keys).map(OutboxTest::key).toList(), null);
    }

    @Test
    void acceptsMessagesAfterQueueDrains() {
        while (outbox.send(LARGE)) {
            assertThat(outbox.waitingBytes()).isLessThan(2 * MAX_WAITING_BYTES);
        }
        channel.runPendingTasks();
        socket.drain(channel);

        assertThat(outbox.send(SMALL)).isTrue();
    }

    @Test
    void rejectsMessageAfterClose() {
        channel.close();

        assertThat(outbox.send(SMALL)).isFalse();
    }

    @Test
    void releasesBuffersOnClose() {
        List<ByteBuf> writes = new ArrayList<>();
        EmbeddedChannel closing = new EmbeddedChannel(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
                writes.add((ByteBuf) message);
                ctx.write(message, promise);
            }
        });
        new Outbox(closing, codec, new WireWriter(), MAX_WAITING_BYTES).send(SMALL);
        closing.pipeline().close();
        closing.runPendingTasks();

        assertThat(writes).extracting(ByteBuf::refCnt).containsExactly(0);
    }

    @Test
    void bufferedWriteCountsAsUnsent() {
        outbox.send(SMALL);

        assertThat(outbox.mayHaveBeenSent(outbox.lastWrite())).isFalse();
    }

    @Test
    void onlyFirstIncompleteWriteMayHaveBeenSent() {
        SlowSocket slow = new SlowSocket();
        EmbeddedChannel slowChannel = new EmbeddedChannel(slow);
        Outbox numbered = new Outbox(slowChannel, codec, new WireWriter(), MAX_WAITING_BYTES);
        List<Long> writes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            numbered.send(SMALL);
            writes.add(numbered.lastWrite());
            slowChannel.runPendingTasks();
        }

        assertThat(writes).containsExactly(1L, 2L, 3L);
        assertThat(writes).extracting(numbered::mayHaveBeenSent).containsExactly(true, false, false);
        slow.completeFirst();
        assertThat(writes).extracting(numbered::mayHaveBeenSent).containsExactly(true, true, false);
    }

    @Test
    void messageThatFillsBufferGetsItsWriteNumber() {
        long first = 0;
        while (socket.writes.isEmpty()) {
            assertThat(outbox.send(LARGE)).isTrue();
            first = outbox.lastWrite();
        }
        outbox.send(SMALL);

        assertThat(first).isEqualTo(1);
        assertThat(outbox.lastWrite()).isEqualTo(2);
    }

    private List<Message> read(ByteBuf write) {
        EmbeddedChannel reader = new EmbeddedChannel(new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES));
        reader.writeInbound(write.retainedDuplicate());
        List<Message> messages = new ArrayList<>();
        reader.inboundMessages().forEach(message -> messages.add((Message) message));
        return messages;
    }

    /** Simulates a socket that accepts no data until the test drains it. */
    private static final class Socket extends ChannelOutboundHandlerAdapter {
        private final List<ByteBuf> writes = new ArrayList<>();
        private int flushes;

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            writes.add(((ByteBuf) message).retainedDuplicate());
            ctx.write(message, promise);
        }

        @Override
        public void flush(ChannelHandlerContext ctx) {
            flushes++;
        }

        void drain(EmbeddedChannel channel) {
            channel.pipeline().context(this).flush();
        }
    }

    /** Simulates a socket whose writes the test completes one at a time. */
    private static final class SlowSocket extends ChannelOutboundHandlerAdapter {
        private final Deque<ChannelPromise> waiting = new ArrayDeque<>();
        private final Deque<ByteBuf> bytes = new ArrayDeque<>();

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            ByteBuf written = (ByteBuf) message;
            bytes.add(Unpooled.copiedBuffer(written));
            written.release();
            waiting.add(promise);
        }

        void completeFirst() {
            waiting.remove().setSuccess();
        }
    }
}
