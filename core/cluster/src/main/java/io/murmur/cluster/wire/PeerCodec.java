package io.murmur.cluster.wire;

import io.murmur.cluster.message.Ballot;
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
    // The flags of a proposal.
    private static final int IS_CONDITIONAL = 1;
    private static final int HAS_IMPLIED_LINK = 2;
    private static final int IS_BLIND = 4;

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

    /** Writes a proposal. Its only link usually leads from the cell to the basis, and is then abbreviated. */
    static void writeAccept(WireWriter out, PeerRequest.Accept accept) {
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

    @Wire.Reader
    static PeerRequest.Accept readAccept(WireReader in, long id, long epoch, long deadlineNanos, Key key, Cell cell) {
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
                deadlineNanos,
                key,
                cell,
                links,
                FieldCodec.readOptionalVersion(in),
                basis,
                (flags & IS_BLIND) != 0);
    }

    private static @Nullable Version parentOf(Digest basis) {
        return basis.equals(Digest.ABSENT) ? null : basis.version();
    }

    /** Writes the usual empty history as one byte. */
    static void writeHistory(WireWriter out, PeerReply.History history) {
        boolean isEmpty = history.equals(PeerReply.History.NONE);
        FieldCodec.writeBoolean(out, isEmpty);
        if (!isEmpty) {
            PeerFormat.writePeerReplyHistory(out, history);
        }
    }

    @Wire.Reader("history")
    static PeerReply.History readHistory(WireReader in) {
        return in.readBoolean() ? PeerReply.History.NONE : PeerFormat.readPeerReplyHistory(in);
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
