package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.wire.PeerMessageCodec;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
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
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class FrameDecoderTest {

    private static final int MAX_BODY_BYTES = 1000;
    private static final Message SMALL = new Handshake.Rejected("no");

    private final MessageCodec codec = new PeerMessageCodec(new SystemClock());
    private final EmbeddedChannel channel = new EmbeddedChannel(new FrameDecoder(codec, MAX_BODY_BYTES));

    @Property(tries = 200, seed = "20261124")
    void framesAreReadHoweverTheirBytesAreCut(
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
    void aFrameAsLargeAsAllowedIsRead() {
        Message message = new Handshake.Rejected("x".repeat(MAX_BODY_BYTES - 3));
        assertThat(frames(List.of(message))).hasSize(MessageCodec.HEADER_BYTES + MAX_BODY_BYTES);

        channel.writeInbound(Unpooled.wrappedBuffer(frames(List.of(message))));

        assertThat(channel.<Message>readInbound()).isEqualTo(message);
    }

    @Test
    void aFrameThatClaimsTooManyBytesIsRefusedBeforeTheyCome() {
        assertRefused(header(MAX_BODY_BYTES + 1), "a frame of 1001 bytes where 1 to 1000 are allowed");
    }

    @Test
    void aFrameThatClaimsANegativeLengthIsRefused() {
        assertRefused(header(-1), "a frame of -1 bytes where 1 to 1000 are allowed");
    }

    @Test
    void anEmptyFrameIsRefused() {
        assertRefused(header(0), "a frame of 0 bytes where 1 to 1000 are allowed");
    }

    @Test
    void aFlippedBitIsRefused() {
        byte[] frame = frames(List.of(new Handshake.Rejected("no")));
        frame[frame.length - 1] ^= 1;

        assertRefused(Unpooled.wrappedBuffer(frame), "wrong checksum");
    }

    @Test
    void nothingBehindABrokenFrameIsRead() {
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
    void nothingIsReadBehindAFrameThatClaimsTooMuch() {
        byte[] good = frames(List.of(new Handshake.Rejected("good")));

        assertThatThrownBy(() -> channel.writeInbound(header(MAX_BODY_BYTES + 1)))
                .hasRootCauseInstanceOf(MalformedException.class);
        channel.writeInbound(Unpooled.wrappedBuffer(good));
        channel.finish();

        assertThat(channel.inboundMessages()).isEmpty();
    }

    @Test
    void aConnectionThatEndsWithinAFrameGivesNothing() {
        byte[] frame = frames(List.of(new Handshake.Rejected("half")));

        channel.writeInbound(Unpooled.wrappedBuffer(frame, 0, frame.length - 1));
        channel.finish();

        assertThat(channel.inboundMessages()).isEmpty();
    }

    @Property(tries = 25, seed = "20261220")
    void longFramesAreReadHoweverTheirPartsAreCutAndWhatStandsBetween(
            @ForAll @Size(min = 1, max = 5) List<@IntRange(min = 1, max = 70_000) Integer> parts,
            @ForAll @IntRange(min = 1, max = 100_000) int pieceBytes) {
        byte[] longFrame = longFrame();
        byte[] small = frames(List.of(SMALL));
        EmbeddedChannel fresh = new EmbeddedChannel(new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES));
        ByteBuf bytes = Unpooled.buffer().writeBytes(longFrame, 0, MessageCodec.HEADER_BYTES);
        int smalls = 0;
        for (int at = MessageCodec.HEADER_BYTES, part = 0; at < longFrame.length; part++) {
            int length = Math.min(parts.get(part % parts.size()), longFrame.length - at);
            bytes.writeBytes(small).writeInt(-length).writeBytes(longFrame, at, length);
            smalls++;
            at += length;
            if (part == 20) {
                bytes.writeInt(-(longFrame.length - at)).writeBytes(longFrame, at, longFrame.length - at);
                break;
            }
        }

        while (bytes.isReadable()) {
            fresh.writeInbound(bytes.readBytes(Math.min(pieceBytes, bytes.readableBytes())));
        }

        assertThat(fresh.inboundMessages()).hasSize(smalls + 1).endsWith(codec.read(longFrame));
    }

    @Property(tries = 100, seed = "20261220")
    @Tag("soak")
    void readsLongFramesUnderManySplits(
            @ForAll @Size(min = 1, max = 5) List<@IntRange(min = 1, max = 70_000) Integer> parts,
            @ForAll @IntRange(min = 1, max = 100_000) int pieceBytes) {
        longFramesAreReadHoweverTheirPartsAreCutAndWhatStandsBetween(parts, pieceBytes);
    }

    @Test
    void nothingIsReadWhileAFrameWaitsForRoomAndThenWhatHasComeAlready() {
        byte[] frame = longFrame();
        int length = frame.length - MessageCodec.HEADER_BYTES;
        ByteBuf bytes = Unpooled.buffer()
                .writeBytes(frame, 0, MessageCodec.HEADER_BYTES)
                .writeInt(-length)
                .writeBytes(frame, MessageCodec.HEADER_BYTES, length);
        boolean[] isThere = {false};
        int[] reads = {0};
        EmbeddedChannel full = new EmbeddedChannel(
                new ChannelOutboundHandlerAdapter() {
                    @Override
                    public void read(ChannelHandlerContext context) {
                        reads[0]++;
                    }
                },
                new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES, wanted -> isThere[0]));
        full.config().setAutoRead(false);
        int before = reads[0];

        full.writeInbound(bytes);

        assertThat(reads[0]).isEqualTo(before);
        assertThat(full.<Message>readInbound()).isNull();
        isThere[0] = true;
        FrameDecoder.readOn(full);
        assertThat(full.<Message>readInbound()).isEqualTo(codec.read(frame));
    }

    @Test
    void aPartThatIsLongerThanWhatIsMissingIsRefused() {
        assertRefusedWithinALongFrame(Unpooled.buffer().writeInt(-1_000_000), "a part of 1000000 bytes where 100");
        assertRefusedWithinALongFrame(Unpooled.buffer().writeInt(Integer.MIN_VALUE), "a part of 2147483648 bytes");
    }

    @Test
    void aLongFrameWithinAnotherIsRefused() {
        assertRefusedWithinALongFrame(header(70_000), "a long frame within another");
    }

    private void assertRefusedWithinALongFrame(ByteBuf bytes, String reason) {
        EmbeddedChannel fresh = new EmbeddedChannel(new FrameDecoder(codec, MessageCodec.MAX_BODY_BYTES));
        fresh.writeInbound(Unpooled.copiedBuffer(longFrame()).slice(0, MessageCodec.HEADER_BYTES));
        assertThatThrownBy(() -> fresh.writeInbound(bytes))
                .hasRootCauseInstanceOf(MalformedException.class)
                .hasStackTraceContaining(reason);
    }

    private byte[] longFrame() {
        return frames(List.of(new PeerReply.ReadReply(
                1, 1, new Cell.Live(new Version(1, new NodeId(1, 2)), Cell.NEVER, new byte[100_000]))));
    }

    private void assertRefused(ByteBuf bytes, String reason) {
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
