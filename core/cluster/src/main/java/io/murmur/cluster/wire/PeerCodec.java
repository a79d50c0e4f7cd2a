package io.murmur.cluster.wire;

import io.murmur.cluster.message.Ballot;
import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.PubSubMessage;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.ClientFormat;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the parts of messages between nodes that do not follow the rules of {@link Wire}. */
final class PeerCodec {
    // The flags of a compact proposal.
    private static final int IS_CONDITIONAL = 1;
    private static final int HAS_IMPLIED_LINK = 2;
    private static final int IS_BLIND = 4;

    // The flags of a promise.
    private static final int IS_SETTLED = 1;
    private static final int HAS_ACKNOWLEDGED_CELLS = 2;

    /** A flag in the byte of a settled state. */
    private static final int HAS_CHANGE_TIMES = 0x40;

    /** The list index is the wire code, so only append entries. */
    private static final List<PeerReply.SettledState> SETTLED_STATES =
            List.of(PeerReply.SettledState.SETTLED, PeerReply.SettledState.UNSETTLED, PeerReply.SettledState.FORGOTTEN);

    private PeerCodec() {}

    static void writeOrigin(WireWriter out, @Nullable IdempotencyKey origin, HeaderCodec header, Cell cell) {
        header.writeOrigin(out, origin, cell.version());
    }

    @Wire.Reader("origin of cell")
    static @Nullable IdempotencyKey readOrigin(WireReader in, HeaderCodec header, Cell cell) {
        return header.readOrigin(in, cell.version());
    }

    /** Writes a batch, and reads the clock only once for all its times. */
    static void writeBatch(WireWriter out, StoreWrites batch, HeaderCodec header) {
        HeaderCodec now = header.now();
        now.writeDeadline(out, batch.deadlineNanos());
        out.writeCount(batch.writes().size(), PeerCalls.MAX_PARTS);
        for (PeerRequest.Store write : batch.writes()) {
            PeerFormat.writePeerRequestStore(out, write, now);
        }
    }

    @Wire.Reader
    static StoreWrites readBatch(WireReader in, HeaderCodec header, long id, long epoch) {
        HeaderCodec now = header.now();
        return new StoreWrites(
                id,
                epoch,
                now.readDeadline(in),
                FieldCodec.readList(in, PeerCalls.MAX_PARTS, from -> PeerFormat.readPeerRequestStore(from, now)));
    }

    static void writePriority(WireWriter out, @Nullable Version priority) {
        if (priority != null) {
            CellCodec.writeVersion(out, priority);
        }
    }

    @Wire.Reader("priority")
    static @Nullable Version readPriority(WireReader in, int typeCode) {
        return typeCode == PeerRequest.Prepare.TYPE_PLAIN ? null : CellCodec.readVersion(in);
    }

    static void writeAccept(WireWriter out, PeerRequest.Accept accept) {
        if (accept.isCompact()) {
            writeCompactAccept(out, accept);
            return;
        }
        writeLinks(out, accept.links());
        FieldCodec.writeOptionalVersion(out, accept.next());
        if (accept.basis() != null) {
            CellCodec.writeDigest(out, accept.basis());
        }
    }

    @Wire.Reader
    static PeerRequest.Accept readAccept(
            WireReader in, int typeCode, long id, long epoch, long deadlineNanos, Key key, Cell cell) {
        if (typeCode == PeerRequest.Accept.TYPE_COMPACT) {
            return readCompactAccept(in, id, epoch, deadlineNanos, key, cell);
        }
        List<PeerReply.ProposalRecord> links = readLinks(in);
        Version next = FieldCodec.readOptionalVersion(in);
        Digest basis = typeCode == PeerRequest.Accept.TYPE_PLAIN ? null : CellCodec.readDigest(in);
        return new PeerRequest.Accept(id, epoch, deadlineNanos, key, cell, links, next, basis);
    }

    /** Writes a compact proposal. Its only link usually leads from the cell to the basis, and is then abbreviated. */
    private static void writeCompactAccept(WireWriter out, PeerRequest.Accept accept) {
        Digest basis = accept.basis();
        List<PeerReply.ProposalRecord> links = accept.links();
        boolean hasImpliedLink = basis != null
                && links.size() == 1
                && links.get(0).version().equals(accept.cell().version())
                && Objects.equals(parentOf(basis), links.get(0).basis());
        out.writeByte((basis == null ? 0 : IS_CONDITIONAL)
                | (hasImpliedLink ? HAS_IMPLIED_LINK : 0)
                | (accept.isBlind() ? IS_BLIND : 0));
        if (basis != null) {
            CellCodec.writeDigest(out, basis);
        }
        if (hasImpliedLink) {
            writeOperations(out, links.get(0).operations());
        } else {
            writeLinks(out, links);
        }
        FieldCodec.writeOptionalVersion(out, accept.next());
    }

    private static PeerRequest.Accept readCompactAccept(
            WireReader in, long id, long epoch, long deadline, Key key, Cell cell) {
        int flags = in.readByte();
        boolean isConditional = (flags & IS_CONDITIONAL) != 0;
        if ((flags & ~(IS_BLIND | (isConditional ? IS_CONDITIONAL | HAS_IMPLIED_LINK : 0))) != 0) {
            throw new MalformedException("unknown flags in a proposal: " + flags);
        }
        Digest basis = isConditional ? CellCodec.readDigest(in) : null;
        List<PeerReply.ProposalRecord> links = basis != null && (flags & HAS_IMPLIED_LINK) != 0
                ? List.of(new PeerReply.ProposalRecord(cell.version(), parentOf(basis), readOperations(in)))
                : readLinks(in);
        return new PeerRequest.Accept(
                id,
                epoch,
                deadline,
                key,
                cell,
                links,
                FieldCodec.readOptionalVersion(in),
                basis,
                (flags & IS_BLIND) != 0,
                true);
    }

    private static @Nullable Version parentOf(Digest basis) {
        return basis.equals(Digest.ABSENT) ? null : basis.version();
    }

    static void writeReadReply(WireWriter out, PeerReply.ReadReply reply) {
        writeCellState(out, reply.settledState(), reply.times());
    }

    @Wire.Reader
    static PeerReply.ReadReply readReadReply(WireReader in, long id, long epoch, @Nullable Cell cell) {
        int state = in.readByte();
        return new PeerReply.ReadReply(id, epoch, cell, settledState(state), readTimes(state, in));
    }

    static void writeDigestReply(WireWriter out, PeerReply.DigestReply reply) {
        writeCellState(out, reply.settledState(), reply.times());
    }

    @Wire.Reader
    static PeerReply.DigestReply readDigestReply(WireReader in, long id, long epoch, @Nullable Digest digest) {
        int state = in.readByte();
        return new PeerReply.DigestReply(id, epoch, digest, settledState(state), readTimes(state, in));
    }

    private static void writeCellState(WireWriter out, PeerReply.SettledState state, @Nullable ChangeTimes times) {
        out.writeByte(SETTLED_STATES.indexOf(state) | (times == null ? 0 : HAS_CHANGE_TIMES));
        if (times != null) {
            ClockCodec.writeTimes(out, times);
        }
    }

    private static @Nullable ChangeTimes readTimes(int state, WireReader in) {
        return (state & HAS_CHANGE_TIMES) == 0 ? null : ClockCodec.readTimes(in, 1);
    }

    private static PeerReply.SettledState settledState(int state) {
        int code = state & ~HAS_CHANGE_TIMES;
        if (code < 0 || code >= SETTLED_STATES.size()) {
            throw new MalformedException("unknown settled state: " + code);
        }
        return SETTLED_STATES.get(code);
    }

    static void writePromised(WireWriter out, PeerReply.Promised promise) {
        PeerReply.History history = promise.history();
        out.writeByte(
                (promise.settled() ? IS_SETTLED : 0) | (history.acknowledged() == null ? 0 : HAS_ACKNOWLEDGED_CELLS));
        writeLinks(out, promise.links());
        writeOperations(out, promise.applied());
        FieldCodec.writeList(out, promise.forgotten(), PeerRequest.MAX_OPERATIONS, CellCodec::writeVersion);
        FieldCodec.writeOptionalVersion(out, history.lastPlainWrite());
        FieldCodec.writeList(
                out, history.notApplied(), PeerRequest.MAX_OPERATIONS, PeerFormat::writePeerReplyNotApplied);
        if (history.acknowledged() != null) {
            PeerFormat.writePeerReplyAcknowledgedCells(out, history.acknowledged());
        }
    }

    @Wire.Reader
    static PeerReply.Promised readPromised(WireReader in, long id, long epoch, @Nullable Cell cell) {
        int flags = in.readByte();
        if ((flags & ~(IS_SETTLED | HAS_ACKNOWLEDGED_CELLS)) != 0) {
            throw new MalformedException("unknown flags in a promise: " + flags);
        }
        return new PeerReply.Promised(
                id,
                epoch,
                cell,
                (flags & IS_SETTLED) != 0,
                readLinks(in),
                readOperations(in),
                FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, CellCodec::readVersion),
                readHistory(in, (flags & HAS_ACKNOWLEDGED_CELLS) != 0));
    }

    private static PeerReply.History readHistory(WireReader in, boolean hasAcknowledgedCells) {
        return new PeerReply.History(
                FieldCodec.readOptionalVersion(in),
                FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, PeerFormat::readPeerReplyNotApplied),
                hasAcknowledgedCells ? PeerFormat.readPeerReplyAcknowledgedCells(in) : null);
    }

    private static void writeLinks(WireWriter out, List<PeerReply.ProposalRecord> links) {
        FieldCodec.writeList(out, links, PeerReply.MAX_LINKS, PeerFormat::writePeerReplyProposalRecord);
    }

    private static List<PeerReply.ProposalRecord> readLinks(WireReader in) {
        return FieldCodec.readList(in, PeerReply.MAX_LINKS, PeerFormat::readPeerReplyProposalRecord);
    }

    static void writeOperations(WireWriter out, List<PeerReply.AppliedOperation> operations) {
        FieldCodec.writeList(out, operations, PeerRequest.MAX_OPERATIONS, PeerFormat::writePeerReplyAppliedOperation);
    }

    @Wire.Reader
    static List<PeerReply.AppliedOperation> readOperations(WireReader in) {
        return FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, PeerFormat::readPeerReplyAppliedOperation);
    }

    static void writePublisher(WireWriter out, @Nullable MessageOrigin origin) {
        if (origin != null) {
            ClientFormat.writeMessageOrigin(out, origin);
        }
    }

    @Wire.Reader("publisher")
    static @Nullable MessageOrigin readPublisher(WireReader in, int typeCode) {
        return typeCode == PubSubMessage.Data.TYPE_PLAIN ? null : ClientFormat.readMessageOrigin(in);
    }

    static void writeAcceptedRing(WireWriter out, @Nullable Ring ring) {
        if (ring != null) {
            RingCodec.writeRing(out, ring);
        }
    }

    @Wire.Reader("accepted ring")
    static @Nullable Ring readAcceptedRing(WireReader in, @Nullable Ballot acceptedIn) {
        return acceptedIn == null ? null : RingCodec.readRing(in);
    }

    static void writeByte(WireWriter out, int value) {
        out.writeByte(value);
    }

    @Wire.Reader("byte")
    static int readByte(WireReader in) {
        return in.readByte();
    }
}
