package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.VersionRange;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.protocol.WireCredentials;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MessageCodecTest {

    /** Sender and receiver have unrelated monotonic clocks, like two machines. */
    private final MessageCodec sender = new PeerMessageCodec(new SettableClock(Messages.NOW_NANOS, 0));

    private static final long RECEIVED_NANOS = -77_000_000_000_000L;
    private final MessageCodec receiver = new PeerMessageCodec(new SettableClock(RECEIVED_NANOS, 0));

    @Provide
    Arbitrary<Message> messages() {
        return Messages.any();
    }

    @Test
    void roundTripsEveryKindOfMessageResultAndOperation() {
        Random random = new Random(1);
        Messages.kinds(Message.class).forEach(kind -> roundTripsMessage(Messages.sample(kind, random)));
        Messages.kinds(ClientReply.Result.class)
                .forEach(kind -> roundTripsMessage(new ClientReply.One(1, 1, Messages.sample(kind, random))));
        for (Class<? extends AtomicOperation> kind : Messages.kinds(AtomicOperation.class)) {
            roundTripsMessage(new ClientRequest.AtomicUpdate(1, 1, 0, Key.of("c", "k"), Messages.sample(kind, random)));
        }
    }

    @Property(seed = "1", tries = 250)
    void roundTripsMessage(@ForAll("messages") Message message) {
        Message read = receiver.read(frame(message));

        assertThat(read)
                .usingRecursiveComparison()
                .withStrictTypeChecking()
                .ignoringFieldsMatchingRegexes(".*deadlineNanos", ".*sinceNanos")
                .isEqualTo(message);
    }

    @Test
    void rejectsClientRequestWithoutClientId() {
        IdempotencyKey origin = IdempotencyKey.ofNode(new Version(7, new NodeId(1, 2)), Messages.NOW_NANOS);
        byte[] frame = frame(
                new ClientRequest.Delete(1, 1, Messages.NOW_NANOS, Key.of("cache", "key"), null, false, false, origin));

        assertThatThrownBy(() -> receiver.read(frame))
                .isInstanceOf(MalformedException.class)
                .hasMessageContaining("no client id");
    }

    @Test
    void encodesOriginTimeAsAge() {
        IdempotencyKey origin =
                new IdempotencyKey(new Version(7, new NodeId(1, 2)), Messages.NOW_NANOS - 5_000, true, 3);
        ClientRequest.Delete sent =
                new ClientRequest.Delete(1, 1, Messages.NOW_NANOS, Key.of("cache", "key"), null, false, false, origin);

        ClientRequest.Delete received = (ClientRequest.Delete) receiver.read(frame(sent));

        assertThat(received.origin()).isEqualTo(new IdempotencyKey(origin.version(), RECEIVED_NANOS - 5_000, true, 3));
    }

    @Property(seed = "2", tries = 250)
    void reencodesToSameBytes(@ForAll("messages") Message message) {
        byte[] frame = frame(message);

        assertThat(frame(sender.read(frame))).isEqualTo(frame);
    }

    @Test
    @Tag("random")
    void roundTripsManyMessages() {
        Seeds.runFor(Duration.ofSeconds(10), seed -> {
            Message message = Messages.sample(Message.class, new Random(seed));
            roundTripsMessage(message);
            reencodesToSameBytes(message);
        });
    }

    @Property(seed = "3", tries = 500)
    void encodesDeadlineAsRemainingTime(@ForAll("messages") Message message) {
        if (message instanceof Message.Request sent) {
            Message.Request received = (Message.Request) receiver.read(frame(message));

            long leftMicros = Math.max(0, (sent.deadlineNanos() - Messages.NOW_NANOS) / 1000);
            assertThat(received.deadlineNanos() - RECEIVED_NANOS).isEqualTo(leftMicros * 1000);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {36L * 60, 3 * 3600, 100L * 365 * 86400})
    void clampsDistantDeadline(long seconds) {
        Message request = get(Messages.NOW_NANOS + Duration.ofSeconds(seconds).toNanos());

        Message.Request received = (Message.Request) receiver.read(frame(request));

        assertThat(received.deadlineNanos() - RECEIVED_NANOS).isEqualTo(Integer.MAX_VALUE * 1000L);
    }

    @Property(seed = "4", tries = 125)
    void rejectsTruncatedFrame(@ForAll("messages") Message message) {
        byte[] frame = frame(message);
        for (int length = 0; length < frame.length; length++) {
            assertMalformed(Arrays.copyOf(frame, length));
        }
    }

    @Property(seed = "5", tries = 125)
    void rejectsTruncatedBodyWithValidHeader(@ForAll("messages") Message message) {
        byte[] frame = frame(message);
        int whole = frame(withoutOptionalFields(message)).length;
        for (int length = MessageCodec.HEADER_BYTES; length < frame.length; length++) {
            if (length != whole) {
                assertMalformed(Frames.framed(frame, MessageCodec.HEADER_BYTES, length));
            }
        }
    }

    /** Strips the optional trailing handshake fields. */
    private static Message withoutOptionalFields(Message message) {
        return switch (message) {
            case Handshake.Hello m -> new Handshake.Hello(m.versions(), m.cluster(), m.node(), m.name());
            case Handshake.Welcome m ->
                new Handshake.Welcome(m.protocol(), m.cluster(), m.node(), m.name(), m.epoch(), null);
            case Handshake.Rejected m -> new Handshake.Rejected(m.reason());
            default -> message;
        };
    }

    @Property(seed = "6", tries = 125)
    void rejectsTrailingBytes(@ForAll("messages") Message message, @ForAll byte extra) {
        // An extra byte after a rejection could be decoded as its optional cause.
        Assume.that(!(message instanceof Handshake.Rejected));
        byte[] frame = frame(message);
        byte[] longer = Arrays.copyOf(frame, frame.length + 1);
        longer[frame.length] = extra;

        assertMalformed(longer);
        assertMalformed(Frames.framed(longer, MessageCodec.HEADER_BYTES, longer.length));
    }

    @Property(seed = "7", tries = 200)
    void rejectsAnyFlippedBit(@ForAll("messages") Message message) {
        byte[] frame = frame(message);
        for (int bit = 0; bit < frame.length * 8; bit++) {
            frame[bit / 8] ^= (byte) (1 << bit % 8);
            assertMalformed(frame);
            frame[bit / 8] ^= (byte) (1 << bit % 8);
        }
    }

    @Test
    void appendsFramesToOneBuffer() {
        WireWriter out = new WireWriter();
        sender.write(new Handshake.Rejected("first"), out);
        int first = out.size();
        sender.write(new Handshake.Rejected("second"), out);

        byte[] both = out.toByteArray();

        assertThat(receiver.read(Arrays.copyOf(both, first))).isEqualTo(new Handshake.Rejected("first"));
        assertThat(receiver.read(Arrays.copyOfRange(both, first, both.length)))
                .isEqualTo(new Handshake.Rejected("second"));
    }

    @Test
    void zeroCopyWriterProducesSameFrames() {
        Key key = new Key("default", new byte[] {1});
        byte[] value = new byte[WireWriter.LARGE_VALUE_BYTES];
        Arrays.fill(value, (byte) 7);
        Message put = new ClientRequest.PutAll(
                1,
                2,
                0,
                List.of(
                        new ClientRequest.PutEntry(key, TypedValue.string(value)),
                        new ClientRequest.PutEntry(key, TypedValue.string(value))),
                0,
                Consistency.ONE);
        ClientRequest.PutEntry longest =
                new ClientRequest.PutEntry(key, TypedValue.string(new byte[Limits.VALUE_CEILING_BYTES]));
        Message tooLong = new ClientRequest.PutAll(1, 2, 0, List.of(longest, longest), 0, Consistency.ONE);
        WireWriter copying = new WireWriter();
        WireWriter sharing = WireWriter.zeroCopy();
        for (WireWriter out : List.of(copying, sharing)) {
            sender.write(put, out);
            // A failed write must leave no bytes in the buffer.
            assertThatThrownBy(() -> sender.write(tooLong, out)).isInstanceOf(IllegalArgumentException.class);
            sender.write(put, out);
        }

        ByteBuffer merged = ByteBuffer.allocate(sharing.length());
        sharing.copyTo(merged);
        assertThat(sharing.shared()).hasSize(4);
        assertThat(sharing.size()).isLessThan(1000);
        assertThat(merged.array()).isEqualTo(copying.toByteArray());
    }

    @Test
    void truncatesOversizedErrorText() {
        String detail = "ä".repeat(5000);

        PeerReply.Refused read = (PeerReply.Refused) receiver.read(
                frame(new PeerReply.Refused(1, 1, new Failure.StorageFailed(detail, Failure.Effect.UNKNOWN))));
        Handshake.Rejected rejected = (Handshake.Rejected) receiver.read(frame(new Handshake.Rejected("x" + detail)));

        assertThat(read.failure()).isEqualTo(new Failure.StorageFailed("ä".repeat(2048), Failure.Effect.UNKNOWN));
        assertThat(rejected.reason()).isEqualTo("x" + "ä".repeat(2047));
    }

    /** These bytes must never change, because nodes of different versions rely on them to detect the mismatch. */
    @Test
    void handshakePrefixMatchesFirstProtocolVersion() {
        byte[] hello = frame(new Handshake.Hello(new VersionRange(1, 2), "c", null, "x"));
        byte[] rejected = frame(new Handshake.Rejected("no"));

        assertThat(Arrays.copyOfRange(hello, 8, hello.length)).containsExactly(1, 1, 2, 1, 'c', 0, 1, 'x');
        assertThat(Arrays.copyOfRange(rejected, 8, rejected.length)).containsExactly(3, 2, 'n', 'o');
        byte[] withToken = frame(
                new Handshake.Hello(new VersionRange(1, 2), "c", null, "x", new WireCredentials.Token("t"), null));
        assertThat(Arrays.copyOfRange(withToken, 8, withToken.length)).startsWith(1, 1, 2, 1, 'c', 0, 1, 'x');
    }

    @Test
    void hidesSecretsInToStringAndErrors() {
        Handshake.Hello password = new Handshake.Hello(
                new VersionRange(1, 3), "c", null, "x", new WireCredentials.Password("alice", "hunter2"), null);
        Handshake.Hello token =
                new Handshake.Hello(new VersionRange(1, 3), "c", null, "x", new WireCredentials.Token("hunter2"), null);

        assertThat(password.toString()).contains("alice").doesNotContain("hunter2");
        assertThat(token.toString()).doesNotContain("hunter2");
        String tooLong = "hunter2".repeat(100);
        assertThatThrownBy(() -> frame(new Handshake.Hello(
                        new VersionRange(1, 3), "c", null, "x", new WireCredentials.Token(tooLong), null)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void truncatesLongNodeNameButRejectsLongClusterName() {
        NodeId node = new NodeId(1, 2);
        Handshake.Welcome read = (Handshake.Welcome)
                receiver.read(frame(new Handshake.Welcome(1, "c".repeat(255), node, "n".repeat(300), 1, null)));

        assertThat(read.name()).isEqualTo("n".repeat(255));
        assertEncodingFails(new Handshake.Welcome(1, "c".repeat(256), node, "n", 1, null));
    }

    @Test
    void rejectsOutOfRangeFieldsWhenEncoding() {
        Version version = new Version(1, new NodeId(1, 1));
        byte[] large = new byte[Limits.VALUE_CEILING_BYTES + 1];
        List<Key> keys = Collections.nCopies(ClientRequest.MAX_BATCH + 1, Key.of("c", "k"));

        assertEncodingFails(new ClientRequest.GetAll(1, 1, 0, keys, null));
        assertEncodingFails(new ClientRequest.Put(1, 1, 0, Key.of("c", "k"), TypedValue.string(large), 0, null));
        assertEncodingFails(new PeerRequest.Write(
                1, 1, 0, Key.of("c", "k"), new Cell.Live(version, Cell.NEVER, TypedValue.string(large))));
        assertEncodingFails(new PeerReply.Refused(1, 1, new Failure.Unavailable(-1, 2)));
        assertEncodingFails(new ClientReply.One(1, 1, new ClientReply.Written(version, 1, -2, 0)));
    }

    @Test
    void rejectsOversizedBodyWhenEncoding() {
        Version version = new Version(1, new NodeId(1, 1));
        Cell.Live large = new Cell.Live(version, Cell.NEVER, TypedValue.string(new byte[Limits.VALUE_CEILING_BYTES]));
        ClientReply.Result value = new ClientReply.Value(large, version, 1);

        assertEncodingFails(new ClientReply.Many(1, 1, List.of(value, value)));
    }

    @Test
    void theLargestValueFitsIntoAFullVote() {
        Version version = new Version(1, new NodeId(1, 1));
        Key key = new Key("c".repeat(64), new byte[Limits.KEY_CEILING_BYTES]);
        List<Integer> slots = Collections.nCopies(Slots.COUNT, Slots.COUNT - 1);
        VoteHeader header = new VoteHeader(version, key, Consistency.SERIAL, List.of(version.node()), slots);
        List<VotedKey> keys = IntStream.of(TransactionMessage.FULL_BYTES, Limits.VALUE_CEILING_BYTES)
                .mapToObj(bytes -> new Cell.Live(version, Cell.NEVER, TypedValue.string(new byte[bytes])))
                .map(cell -> new VotedKey(key, 1, Digest.of(cell), cell, true))
                .toList();
        Message message = new TransactionMessage.Vote(1, 1, Messages.NOW_NANOS, 0, version, 0, 0, false, header, keys);

        assertThat(frame(receiver.read(frame(message)))).hasSameSizeAs(frame(message));
    }

    @Test
    void theLargestKeyAndValueFitIntoAFrame() {
        Key key = new Key("c".repeat(64), new byte[Limits.KEY_CEILING_BYTES]);
        Message put = new ClientRequest.Put(
                1, 1, Messages.NOW_NANOS, key, TypedValue.string(new byte[Limits.VALUE_CEILING_BYTES]), 0, null);

        ClientRequest.Put read = (ClientRequest.Put) receiver.read(frame(put));

        assertThat(read.key()).isEqualTo(key);
        assertThat(read.value().bytes()).hasSize(Limits.VALUE_CEILING_BYTES);
    }

    @Test
    void limitsTraceSteps() {
        NodeId node = new NodeId(1, 2);
        Trace.TracedCall step = new Trace.TracedCall(
                node,
                Trace.Action.CELL,
                null,
                Trace.Reason.LEVEL,
                1,
                0,
                Trace.TracedCall.NEVER,
                Trace.StepResponse.Plain.NONE);
        Message largest = traced(Collections.nCopies(Trace.MAX_STEPS, step));

        assertThat(receiver.read(frame(largest))).isEqualTo(largest);
        assertEncodingFails(traced(Collections.nCopies(Trace.MAX_STEPS + 1, step)));
    }

    private static ClientReply.One traced(List<Trace.TracedCall> steps) {
        return new ClientReply.One(
                1,
                1,
                new ClientReply.Failed(new Failure.Overloaded("here")),
                new Trace(
                        Trace.Kind.GET,
                        Key.of("c", "k"),
                        7,
                        new NodeId(3, 4),
                        Consistency.QUORUM,
                        5,
                        6,
                        new Trace.RequestOutcome.InFlight(),
                        steps,
                        0));
    }

    /**
     * The frame ends with one byte each for action, target, reason, attempt, send time, reply time, response and
     * omitted steps.
     */
    @ParameterizedTest
    @ValueSource(ints = {8, 7, 6, 2})
    void rejectsTraceWithUnknownCode(int beforeTheEnd) {
        Trace.TracedCall step = new Trace.TracedCall(
                new NodeId(1, 2),
                Trace.Action.HINT,
                null,
                Trace.Reason.SAMPLE,
                1,
                0,
                0,
                Trace.StepResponse.Plain.NOT_KEPT);
        byte[] frame = frame(traced(List.of(step)));

        frame[frame.length - beforeTheEnd] = 0x7E;

        assertMalformed(Frames.framed(frame, MessageCodec.HEADER_BYTES, frame.length));
    }

    private void assertEncodingFails(Message message) {
        WireWriter out = new WireWriter();
        sender.write(new Handshake.Rejected("before"), out);
        byte[] before = out.toByteArray();

        assertThatThrownBy(() -> sender.write(message, out)).isInstanceOf(IllegalArgumentException.class);
        assertThat(out.toByteArray()).isEqualTo(before);
    }

    private void assertMalformed(byte[] frame) {
        assertThatThrownBy(() -> receiver.read(frame)).isInstanceOf(MalformedException.class);
    }

    private byte[] frame(Message message) {
        WireWriter out = new WireWriter();
        sender.write(message, out);
        return out.toByteArray();
    }

    private static ClientRequest.Get get(long deadlineNanos) {
        return new ClientRequest.Get(1, 1, deadlineNanos, Key.of("c", "k"), null);
    }
}
