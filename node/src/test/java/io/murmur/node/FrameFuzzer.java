package io.murmur.node;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.SyncReply;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.lock.Permits;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import io.murmur.transport.SystemClock;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/** Generates invalid frames: with a corrupt length, checksum or body, truncated, or well-formed but meaningless. */
final class FrameFuzzer {

    private final SplittableRandom random;
    private final List<byte[]> wellFormed = new ArrayList<>();

    FrameFuzzer(long seed) {
        this.random = new SplittableRandom(seed);
        MessageCodec codec = new PeerMessageCodec(new SystemClock());
        for (Message message : messages()) {
            WireWriter out = new WireWriter();
            codec.write(message, out);
            wellFormed.add(out.toByteArray());
        }
    }

    private static List<Message> messages() {
        long deadline = Requests.inFiveSeconds();
        Key key = Key.of("default", "key{7}");
        NodeId node = new NodeId(5, 6);
        Version version = new Version(1L << 40, node);
        Cell.Live live = new Cell.Live(version, Cell.NEVER, TypedValue.string(new byte[] {1, 2, 3}));
        ClientRequest.PutEntry entry = new ClientRequest.PutEntry(key, TypedValue.string(new byte[] {4, 5}));
        return List.of(
                RawConnection.hello(null, "fuzz"),
                RawConnection.hello(node, "fuzz"),
                new Handshake.Welcome(1, "murmur", node, "fuzz", 1, null),
                new Handshake.Rejected("no"),
                new Handshake.GoAway(),
                Requests.get(1, "key", Consistency.QUORUM),
                Requests.put(2, "key", new byte[20], Consistency.ONE),
                new ClientRequest.Delete(3, 1, deadline, key, new Consistency.Count(2)),
                new ClientRequest.GetAll(4, 1, deadline, List.of(key, key, key), null),
                new ClientRequest.PutAll(5, 1, deadline, List.of(entry, entry), 1000, Consistency.ANY),
                new ClientRequest.BulkPut(
                        43,
                        1,
                        deadline,
                        List.of(new ClientRequest.BulkEntry(key, entry.value(), 1L << 42)),
                        null,
                        null),
                new ClientRequest.DeleteAll(40, 1, deadline, List.of(key, key), Consistency.ONE, true, null),
                new ClientRequest.GetKeys(41, 1, deadline, key.cache(), 0, null, 10, null, 0, new byte[] {'k'}, false),
                new ClientRequest.AtomicUpdate(42, 1, deadline, key, new AtomicOperation.GetAndTouch(1000)),
                new ClientRequest.GetRing(6, 1, deadline),
                new ClientRequest.Transfer(7, 1, deadline, key, ClientRequest.TransferStep.READ, new byte[32], false),
                new ClientRequest.View(
                        64,
                        1,
                        deadline,
                        Key.of(key.cache(), "map"),
                        ViewOperation.of(
                                ViewOperation.Opcode.MAP_INCREMENT, List.of(ViewElement.named(key.bytes())), 1),
                        1000,
                        Consistency.SERIAL,
                        null),
                new ClientRequest.View(
                        65,
                        1,
                        deadline,
                        key,
                        ViewOperation.of(ViewOperation.Opcode.QUEUE_AWAIT, List.of(), 1, 1, 0),
                        0,
                        null,
                        null),
                new ClientRequest.AcquireTag(27, 1, deadline, key.cache(), "tag", 1000),
                new ClientRequest.AcquireTag(9, 1, deadline, key.cache(), "tag", 1000, Consistency.LOCAL_SERIAL),
                new ClientRequest.PutAll(
                        27, 1, deadline, List.of(entry), 1000, null, false, null, List.of(new TagGeneration("tag", 1))),
                new ClientRequest.AtomicUpdate(22, 1, deadline, key, new AtomicOperation.Increment(-3, 1000)),
                new ClientRequest.AtomicUpdate(
                        70, 1, deadline, key, new AtomicOperation.IncrementWithin(-3, 0, 9, 1000)),
                new ClientRequest.CountKeys(71, 1, deadline, key.cache(), 0, null),
                new ClientRequest.Script(
                        72,
                        1,
                        deadline,
                        key.cache(),
                        "return KEYS[1]".getBytes(StandardCharsets.UTF_8),
                        List.of(key.bytes()),
                        List.of(),
                        Consistency.SERIAL,
                        null,
                        null),
                new ClientRequest.AtomicUpdate(
                        60, 1, deadline, Permits.lockKey("a"), new AtomicOperation.AcquireLease(1, 1, 1, 1000, 0)),
                new ClientRequest.AtomicUpdate(
                        61, 1, deadline, Permits.lockKey("a"), new AtomicOperation.RenewLease(1)),
                new ClientRequest.AtomicUpdate(
                        62, 1, deadline, Permits.lockKey("a"), new AtomicOperation.ReleaseLease(1, true)),
                new ClientRequest.AtomicUpdate(
                        63, 1, deadline, Permits.limiterKey("a"), new AtomicOperation.TakePermits(1, 5, 1_000_000, 0)),
                new ClientRequest.AtomicUpdate(
                        64, 1, deadline, Permits.limiterKey("a"), new AtomicOperation.SetRate(5, 1_000_000, true)),
                new ClientRequest.AtomicUpdate(65, 1, deadline, Permits.limiterKey("a"), new AtomicOperation.GetRate()),
                new ClientRequest.AtomicUpdate(
                        66, 1, deadline, Permits.lockKey("a"), new AtomicOperation.DowngradeLease(1)),
                new ClientRequest.AtomicUpdate(
                        23,
                        1,
                        deadline,
                        key,
                        new AtomicOperation.CompareAndSet(
                                TypedValue.string(new byte[] {1}), TypedValue.string(new byte[] {2}), 0),
                        true,
                        new IdempotencyKey(version, 0, true, 1),
                        List.of(),
                        Consistency.SERIAL),
                new ClientReply.One(
                        24, 1, new ClientReply.Changed(false, TypedValue.string(new byte[] {1, 2}), version)),
                new ClientReply.One(7, 1, new ClientReply.Written(version, 1, 2, 0)),
                new ClientReply.One(21, 1, new ClientReply.Written(version, 1, 2, 0), trace(key, node)),
                new ClientReply.Many(8, 1, List.of(new ClientReply.Value(live, version, 2))),
                new ClientReply.One(9, 1, new ClientReply.Failed(new Failure.Overloaded("here"))),
                new PeerRequest.Write(10, 1, deadline, key, live),
                new PeerRequest.Write(26, 1, deadline, key, live, IdempotencyKey.ofNode(version, 0)),
                new PeerReply.DuplicateWrite(27, 1),
                new PeerRequest.Write(11, 1, deadline, key, new Cell.Tombstone(version)),
                new PeerRequest.Read(12, 1, deadline, key),
                new PeerRequest.ReadDigest(13, 1, deadline, key),
                new PeerRequest.Hint(19, 1, deadline, node, key, live),
                new PeerReply.WriteReply(14, 1, version),
                new PeerReply.HintStored(20, 1),
                new PeerReply.Locked(20, 1),
                new PeerRequest.Prepare(21, 1, deadline, key, version, version),
                new PeerRequest.Accept(
                        22,
                        1,
                        deadline,
                        key,
                        live,
                        List.of(new PeerReply.AncestryLink(version, version)),
                        version,
                        null),
                new PeerRequest.Accept(
                        22,
                        1,
                        deadline,
                        key,
                        live,
                        List.of(new PeerReply.AncestryLink(version, null)),
                        null,
                        Digest.ABSENT),
                new PeerReply.Promised(23, 1, live, true, List.of(new PeerReply.AncestryLink(version, version))),
                new PeerReply.Accepted(24, 1),
                new PeerReply.BallotRejected(25, 1, version),
                new PeerReply.ReadReply(15, 1, live),
                new PeerReply.DigestReply(16, 1, new Digest(version, 17)),
                new ForwardedOperation(32, 1, deadline, key, live, new IdempotencyKey(version, 0, false, 1)),
                new ForwardedOperation(33, 1, deadline, key, null, null),
                new PeerRequest.Accept(
                        34,
                        1,
                        deadline,
                        key,
                        live,
                        List.of(new PeerReply.AncestryLink(version, Version.ZERO)),
                        null,
                        Digest.ABSENT,
                        true),
                new RequestBatch(
                        30,
                        List.of(
                                new PeerRequest.ReadDigest(30, 1, deadline, key),
                                new PeerRequest.Write(31, 1, deadline, key, live))),
                new ReplyBatch(30, 1, List.of(new PeerReply.Accepted(30, 1))),
                new TransactionMessage.Requests(
                        32, 1, deadline, version, version, List.of(new PeerRequest.Lock(33, 1, deadline, key, false))),
                new TransactionMessage.ChangeLocks(
                        34, 1, deadline, version, version, TransactionMessage.LockAction.RENEW, List.of(key.slot())),
                new TransactionMessage.Replies(
                        32, 1, List.of(new PeerReply.Accepted(33, 1)), TransactionMessage.Contention.WAITED, version),
                new TransactionMessage.Vote(
                        32,
                        1,
                        deadline,
                        0,
                        version,
                        0,
                        version.wallMillis(),
                        true,
                        new VoteHeader(version, key, Consistency.SERIAL, List.of(version.node()), List.of(key.slot())),
                        List.of(new VotedKey(key, 1, null, live, true))),
                new TransactionMessage.Voted(
                        32, 1, 0, SyncReply.Shard.ONLY, TransactionMessage.Verdict.NO, version, null),
                new TransactionMessage.Resolve(
                        35, 1, deadline, version, version, TransactionMessage.Outcome.COMMITTED, List.of(key.slot())),
                new TransactionMessage.Resolved(35, 1, SyncReply.Shard.ONLY, List.of(version)),
                new TransactionMessage.Forget(36, 1, deadline, List.of(version)),
                new TransactionMessage.Query(37, 1, deadline, version, List.of(key.slot())),
                new TransactionMessage.Answer(37, 1, SyncReply.Shard.ONLY, TransactionMessage.VoteState.OPEN),
                new PeerReply.Refused(18, 1, new Failure.BadRequest("no")));
    }

    private static Trace trace(Key key, NodeId node) {
        Trace.StepResponse rejected =
                new Trace.StepResponse.Refused(new Failure.StorageFailed("full", Failure.Effect.UNKNOWN));
        Trace.TracedCall step =
                new Trace.TracedCall(node, Trace.Action.HINT, node, Trace.Reason.ABSENCE, 1, 10, 20, rejected);
        return new Trace(
                Trace.Kind.PUT,
                key,
                3,
                node,
                Consistency.QUORUM,
                1L << 40,
                30,
                new Trace.RequestOutcome.Done(2),
                List.of(step, step),
                0);
    }

    /** Returns the next fuzzed frame. */
    byte[] next() {
        byte[] frame = wellFormed.get(random.nextInt(wellFormed.size())).clone();
        return switch (random.nextInt(6)) {
            case 0 -> randomBytes(1 + random.nextInt(200));
            case 1 -> flipBit(frame);
            case 2 -> withValidHeader(mutated(frame));
            case 3 -> withValidHeader(concatenated(new byte[8], randomBytes(1 + random.nextInt(100))));
            case 4 -> withLength(frame, random.nextInt());
            default -> Arrays.copyOf(frame, random.nextInt(frame.length));
        };
    }

    /** Returns a frame with an invalid checksum, which makes the receiver close the connection. */
    byte[] withBadChecksum() {
        byte[] frame = wellFormed.get(0).clone();
        frame[4] ^= 1;
        return frame;
    }

    private byte[] flipBit(byte[] frame) {
        frame[random.nextInt(frame.length)] ^= (byte) (1 << random.nextInt(8));
        return frame;
    }

    private byte[] mutated(byte[] frame) {
        for (int i = random.nextInt(4); i >= 0; i--) {
            int at = 8 + random.nextInt(frame.length - 8);
            frame[at] = (byte) (random.nextBoolean() ? random.nextInt() : frame[at] ^ (1 << random.nextInt(8)));
        }
        return frame;
    }

    private byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static byte[] concatenated(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .array();
    }

    private static byte[] withLength(byte[] frame, int length) {
        ByteBuffer.wrap(frame).putInt(0, length);
        return frame;
    }

    /** Sets the correct length and checksum, so that the receiver decodes the body. */
    private static byte[] withValidHeader(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame, 8, frame.length - 8);
        ByteBuffer.wrap(frame).putInt(0, frame.length - 8).putInt(4, (int) crc.getValue());
        return frame;
    }
}
