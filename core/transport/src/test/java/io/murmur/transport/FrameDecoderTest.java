package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FrameDecoderTest {

    private static final int MAX_BODY_BYTES = 1000;
    private static final Message SMALL = new Handshake.Rejected("no");

    private final MessageCodec codec = new PeerMessageCodec(new SystemClock());
    private final EmbeddedChannel channel = new EmbeddedChannel(new FrameDecoder(codec, MAX_BODY_BYTES));

    @Property(tries = 200, seed = "20261124")
    void decodesArbitrarilyFragmentedInput(
            @ForAll @Size(max = 5) List<@IntRange(max = 200) Integer> sizes,
            @ForAll @IntRange(min = 1, max = 300) int pieceBytes) {
        List<Message> sent = new ArrayList<>();
        sizes.forEach(size -> sent.add(new Handshake.Rejected("x".repeat(size))));
        EmbeddedChannel fresh = new EmbeddedChannel(new FrameDecoder(codec, MAX_BODY_BYTES));

        ByteBuf bytes = Unpooled.wrappedBuffer(frames(sent));
        while (bytes.isReadable()) {
            fresh.writeInbound(bytes.readBytes(Math.min(pieceBytes, bytes.readableBytes())));
        }

        assertThat(fresh.inboundMessages()).containsExactlyElementsOf(sent);
    }

    @Test
    void decodesFrameOfMaximumSize() {
        Message message = new Handshake.Rejected("x".repeat(MAX_BODY_BYTES - 3));
        assertThat(frames(List.of(message))).hasSize(MessageCodec.HEADER_BYTES + MAX_BODY_BYTES);

        channel.writeInbound(Unpooled.wrappedBuffer(frames(List.of(message))));

        assertThat(channel.<Message>readInbound()).isEqualTo(message);
    }

    @Test
    void rejectsOversizedFrameBeforeBodyArrives() {
        assertRejected(header(MAX_BODY_BYTES + 1), "invalid frame length 1001; expected 1 to 1000 bytes");
    }

    @Test
    void rejectsNegativeLength() {
        assertRejected(header(-1), "invalid frame length -1; expected 1 to 1000 bytes");
    }

    @Test
    void reportsWrongPortForHttpResponse() {
        assertRejected(
                Unpooled.wrappedBuffer(new byte[] {'H', 'T', 'T', 'P'}),
                "received an HTTP response, so this is probably the wrong port; " + FrameDecoder.PORT_ADVICE);
    }

    @Test
    void reportsWrongPortForRedisReply() {
        assertRejected(
                Unpooled.wrappedBuffer(new byte[] {'-', 'E', 'R', 'R'}),
                "received a Redis reply, so this is probably the wrong port; " + FrameDecoder.PORT_ADVICE);
    }

    @Test
    void rejectsEmptyFrame() {
        assertRejected(header(0), "invalid frame length 0; expected 1 to 1000 bytes");
    }

    @Test
    void rejectsFlippedBit() {
        byte[] frame = frames(List.of(new Handshake.Rejected("no")));
        frame[frame.length - 1] ^= 1;

        assertRejected(Unpooled.wrappedBuffer(frame), "wrong checksum");
    }

    @Test
    void discardsInputAfterCorruptFrame() {
        byte[] broken = frames(List.of(new Handshake.Rejected("broken")));
        broken[broken.length - 1] ^= 1;
        byte[] good = frames(List.of(new Handshake.Rejected("good")));

        assertThatThrownBy(() -> channel.writeInbound(Unpooled.wrappedBuffer(broken, good)))
                .hasRootCauseInstanceOf(MalformedException.class);
        channel.writeInbound(Unpooled.wrappedBuffer(good));
        channel.finish();

        assertThat(channel.inboundMessages()).isEmpty();
    }

    @Test
    void discardsInputAfterOversizedFrame() {
        byte[] good = frames(List.of(new Handshake.Rejected("good")));

        assertThatThrownBy(() -> channel.writeInbound(header(MAX_BODY_BYTES + 1)))
                .hasRootCauseInstanceOf(MalformedException.class);
        channel.writeInbound(Unpooled.wrappedBuffer(good));
        channel.finish();

        assertThat(channel.inboundMessages()).isEmpty();
    }

    @Test
    void dropsPartialFrameOnClose() {
        byte[] frame = frames(List.of(new Handshake.Rejected("half")));

        channel.writeInbound(Unpooled.wrappedBuffer(frame, 0, frame.length - 1));
        channel.finish();

        assertThat(channel.inboundMessages()).isEmpty();
    }

    @Property(tries = 8, seed = "20261220")
    void decodesChunksInterleavedWithSmallFrames(
            @ForAll @Size(min = 1, max = 5) List<@IntRange(min = 1, max = 70_000) Integer> parts,
            @ForAll @IntRange(min = 1, max = 100_000) int pieceBytes) {
        byte[] largeFrame = largeFrame();
        byte[] small = frames(List.of(SMALL));
        EmbeddedChannel fresh = new EmbeddedChannel(new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES));
        ByteBuf bytes = Unpooled.buffer().writeBytes(largeFrame, 0, MessageCodec.HEADER_BYTES);
        int smalls = 0;
        for (int at = MessageCodec.HEADER_BYTES, part = 0; at < largeFrame.length; part++) {
            int length = Math.min(parts.get(part % parts.size()), largeFrame.length - at);
            bytes.writeBytes(small).writeInt(-length).writeBytes(largeFrame, at, length);
            smalls++;
            at += length;
            if (part == 20 && at < largeFrame.length) {
                bytes.writeInt(-(largeFrame.length - at)).writeBytes(largeFrame, at, largeFrame.length - at);
                break;
            }
        }

        while (bytes.isReadable()) {
            fresh.writeInbound(bytes.readBytes(Math.min(pieceBytes, bytes.readableBytes())));
        }

        assertThat(fresh.inboundMessages()).hasSize(smalls + 1).endsWith(codec.read(largeFrame));
    }

    @Test
    @Tag("random")
    void decodesLargeFramesUnderManySplits() {
        Seeds.runFor(Duration.ofSeconds(3), seed -> {
            Random random = new Random(seed);
            List<Integer> parts =
                    random.ints(random.nextInt(1, 6), 1, 70_001).boxed().toList();
            decodesChunksInterleavedWithSmallFrames(parts, random.nextInt(1, 100_001));
        });
    }

    @Test
    void pausesReadingUntilMemoryIsAvailable() {
        byte[] frame = largeFrame();
        int length = frame.length - MessageCodec.HEADER_BYTES;
        ByteBuf bytes = Unpooled.buffer()
                .writeBytes(frame, 0, MessageCodec.HEADER_BYTES)
                .writeInt(-length)
                .writeBytes(frame, MessageCodec.HEADER_BYTES, length);
        boolean[] hasMemory = {false};
        int[] reads = {0};
        EmbeddedChannel full = new EmbeddedChannel(
                new ChannelOutboundHandlerAdapter() {
                    @Override
                    public void read(ChannelHandlerContext context) {
                        reads[0]++;
                    }
                },
                new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES, wanted -> hasMemory[0]));
        full.config().setAutoRead(false);
        int before = reads[0];

        full.writeInbound(bytes);

        assertThat(reads[0]).isEqualTo(before);
        assertThat(full.<Message>readInbound()).isNull();
        hasMemory[0] = true;
        FrameDecoder.resume(full);
        assertThat(full.<Message>readInbound()).isEqualTo(codec.read(frame));
    }

    @Test
    void rejectsChunkLargerThanRestOfFrame() {
        assertRejectedWithinLargeFrame(
                Unpooled.buffer().writeInt(-1_000_000), "chunk of 1000000 bytes exceeds the remaining 100");
        assertRejectedWithinLargeFrame(Unpooled.buffer().writeInt(Integer.MIN_VALUE), "chunk of 2147483648 bytes");
    }

    @Test
    void rejectsNestedLargeFrame() {
        assertRejectedWithinLargeFrame(header(70_000), "a chunked frame started before the previous one ended");
    }

    private void assertRejectedWithinLargeFrame(ByteBuf bytes, String reason) {
        EmbeddedChannel fresh = new EmbeddedChannel(new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES));
        fresh.writeInbound(Unpooled.copiedBuffer(largeFrame()).slice(0, MessageCodec.HEADER_BYTES));
        assertThatThrownBy(() -> fresh.writeInbound(bytes))
                .hasRootCauseInstanceOf(MalformedException.class)
                .hasStackTraceContaining(reason);
    }

    private byte[] largeFrame() {
        return frames(List.of(new PeerReply.ReadReply(
                1,
                1,
                new Cell.Live(new Version(1, new NodeId(1, 2)), Cell.NEVER, TypedValue.string(new byte[100_000])))));
    }

    private void assertRejected(ByteBuf bytes, String reason) {
        assertThatThrownBy(() -> channel.writeInbound(bytes))
                .hasRootCauseInstanceOf(MalformedException.class)
                .hasRootCauseMessage(reason);
    }

    private static ByteBuf header(int length) {
        return Unpooled.buffer().writeInt(length).writeInt(0);
    }

    private byte[] frames(List<Message> messages) {
        WireWriter out = new WireWriter();
        messages.forEach(message -> codec.write(message, out));
        return out.toByteArray();
    }
}
