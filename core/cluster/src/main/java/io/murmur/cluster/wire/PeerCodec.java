package io.murmur.cluster.wire;

import io.murmur.cluster.message.CellId;
import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FailureCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the requests and replies between coordinators and replicas. */
final class PeerCodec {

    private static final int PREPARE_WITH_PRIORITY = 29;
    private static final int WRITE = 30;
    private static final int READ = 31;
    private static final int READ_DIGEST = 32;
    private static final int HINT = 33;
    private static final int PREPARE = 34;
    private static final int ACCEPT = 35;
    private static final int CONDITIONAL_ACCEPT = 39;
    private static final int BLIND_ACCEPT = 99;
    private static final int WRITTEN = 40;
    private static final int READ_REPLY = 41;
    private static final int DIGEST_REPLY = 42;
    private static final int REFUSED = 43;
    private static final int HINT_STORED = 44;
    private static final int PROMISED = 45;
    private static final int ACCEPTED = 46;
    private static final int BALLOT_REJECTED = 47;
    private static final int DUPLICATE_WRITE = 48;

    // The flags of a blind proposal.
    private static final int IS_CONDITIONAL = 1;
    private static final int HAS_IMPLIED_LINK = 2;

    // The flags of a promise.
    private static final int IS_SETTLED = 1;
    private static final int HAS_ACKNOWLEDGED_CELLS = 2;

    /** A flag in the byte of a settled state. */
    private static final int HAS_CHANGE_TIMES = 0x40;

    /** The list index is the wire code, so only append entries. */
    private static final List<PeerReply.SettledState> SETTLED_STATES =
            List.of(PeerReply.SettledState.SETTLED, PeerReply.SettledState.UNSETTLED, PeerReply.SettledState.FORGOTTEN);

    private PeerCodec() {}

    static boolean isRequest(int type) {
        return (type >= PREPARE_WITH_PRIORITY && type <= ACCEPT) || type == CONDITIONAL_ACCEPT || type == BLIND_ACCEPT;
    }

    static boolean isReply(int type) {
        return type >= WRITTEN && type <= DUPLICATE_WRITE;
    }

    static void write(WireWriter out, PeerRequest request, HeaderCodec header) {
        if (request instanceof PeerRequest.Write m) {
            header.writeRequest(out, WRITE, m);
            CellCodec.writeKey(out, m.key());
            CellCodec.writeCell(out, m.cell());
            header.writeOrigin(out, m.origin(), m.cell().version());
        } else if (request instanceof PeerRequest.Hint m) {
            header.writeRequest(out, HINT, m);
            CellCodec.writeNode(out, m.target());
            CellCodec.writeKey(out, m.key());
            CellCodec.writeCell(out, m.cell());
        } else if (request instanceof PeerRequest.Read m) {
            header.writeRequest(out, READ, m);
            CellCodec.writeKey(out, m.key());
            FieldCodec.writeBoolean(out, m.countsAsAccess());
        } else if (request instanceof PeerRequest.ReadDigest m) {
            header.writeRequest(out, READ_DIGEST, m);
            CellCodec.writeKey(out, m.key());
            FieldCodec.writeBoolean(out, m.countsAsAccess());
        } else if (request instanceof PeerRequest.Prepare m) {
            header.writeRequest(out, m.priority() == null ? PREPARE : PREPARE_WITH_PRIORITY, m);
            CellCodec.writeKey(out, m.key());
            CellCodec.writeVersion(out, m.ballot());
            FieldCodec.writeOptionalVersion(out, m.since());
            out.writeCount(m.operations().size(), PeerRequest.MAX_OPERATIONS);
            for (IdempotencyKey operation : m.operations()) {
                header.writeOrigin(out, operation, null);
            }
            if (m.priority() != null) {
                CellCodec.writeVersion(out, m.priority());
            }
        } else if (request instanceof PeerRequest.Accept m && m.isBlind()) {
            writeBlindAccept(out, m, header);
        } else if (request instanceof PeerRequest.Accept m) {
            header.writeRequest(out, m.basis() == null ? ACCEPT : CONDITIONAL_ACCEPT, m);
            CellCodec.writeKey(out, m.key());
            CellCodec.writeCell(out, m.cell());
            writeLinks(out, m.links());
            FieldCodec.writeOptionalVersion(out, m.next());
            if (m.basis() != null) {
                CellCodec.writeDigest(out, m.basis());
            }
        } else {
            throw new IllegalStateException("unknown peer request type: " + request);
        }
    }

    static void write(WireWriter out, PeerReply reply) {
        if (reply instanceof PeerReply.WriteReply m) {
            HeaderCodec.writeReply(out, WRITTEN, m);
            FieldCodec.writeOptionalVersion(out, m.superseding());
        } else if (reply instanceof PeerReply.DuplicateWrite m) {
            HeaderCodec.writeReply(out, DUPLICATE_WRITE, m);
            FieldCodec.writeOptionalVersion(out, m.version());
        } else if (reply instanceof PeerReply.HintStored m) {
            HeaderCodec.writeReply(out, HINT_STORED, m);
        } else if (reply instanceof PeerReply.ReadReply m) {
            HeaderCodec.writeReply(out, READ_REPLY, m);
            CellCodec.writeCell(out, m.cell());
            writeCellState(out, m.settledState(), m.times());
        } else if (reply instanceof PeerReply.DigestReply m) {
            HeaderCodec.writeReply(out, DIGEST_REPLY, m);
            out.writeByte(m.digest() == null ? 0 : 1);
            if (m.digest() != null) {
                CellCodec.writeDigest(out, m.digest());
            }
            writeCellState(out, m.settledState(), m.times());
        } else if (reply instanceof PeerReply.Promised m) {
            HeaderCodec.writeReply(out, PROMISED, m);
            CellCodec.writeCell(out, m.cell());
            out.writeByte(
                    (m.settled() ? IS_SETTLED : 0) | (m.history().acknowledged() == null ? 0 : HAS_ACKNOWLEDGED_CELLS));
            writeLinks(out, m.links());
            writeOperations(out, m.applied());
            out.writeCount(m.forgotten().size(), PeerRequest.MAX_OPERATIONS);
            for (Version operation : m.forgotten()) {
                CellCodec.writeVersion(out, operation);
            }
            writeHistory(out, m.history());
        } else if (reply instanceof PeerReply.Accepted m) {
            HeaderCodec.writeReply(out, ACCEPTED, m);
        } else if (reply instanceof PeerReply.BallotRejected m) {
            HeaderCodec.writeReply(out, BALLOT_REJECTED, m);
            CellCodec.writeVersion(out, m.version());
            FieldCodec.writeBoolean(out, m.isReserved());
        } else if (reply instanceof PeerReply.Refused m) {
            HeaderCodec.writeReply(out, REFUSED, m);
            FailureCodec.write(out, m.failure());
        } else {
            throw new IllegalStateException("unknown peer reply type: " + reply);
        }
    }

    static PeerRequest readRequest(int type, long id, long epoch, long deadline, WireReader in, HeaderCodec header) {
        return switch (type) {
            case WRITE -> readWrite(id, epoch, deadline, in, header);
            case HINT ->
                new PeerRequest.Hint(
                        id, epoch, deadline, CellCodec.readNode(in), CellCodec.readKey(in), CellCodec.readCell(in));
            case READ -> new PeerRequest.Read(id, epoch, deadline, CellCodec.readKey(in), in.readBoolean());
            case READ_DIGEST ->
                new PeerRequest.ReadDigest(id, epoch, deadline, CellCodec.readKey(in), in.readBoolean());
            case PREPARE, PREPARE_WITH_PRIORITY ->
                new PeerRequest.Prepare(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        CellCodec.readVersion(in),
                        FieldCodec.readOptionalVersion(in),
                        FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, header::readOperation),
                        type == PREPARE ? null : CellCodec.readVersion(in));
            case BLIND_ACCEPT -> readBlindAccept(id, epoch, deadline, in);
            case ACCEPT, CONDITIONAL_ACCEPT ->
                new PeerRequest.Accept(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        CellCodec.readCell(in),
                        readLinks(in),
                        FieldCodec.readOptionalVersion(in),
                        type == ACCEPT ? null : CellCodec.readDigest(in));
            default -> throw new MalformedException("unknown request type: " + type);
        };
    }

    /** Reads one request of a batch, including its type byte. */
    static PeerRequest.Store readStore(WireReader in, HeaderCodec header) {
        int type = in.readByte();
        if (readRequest(type, in.readLong(), in.readVarint(), header.readDeadline(in), in, header)
                instanceof PeerRequest.Store store) {
            return store;
        }
        throw new MalformedException("expected a write, but found message type " + type);
    }

    /**
     * Writes a blind proposal. Its only link usually leads from the cell to the basis, whose versions are not repeated.
     */
    private static void writeBlindAccept(WireWriter out, PeerRequest.Accept accept, HeaderCodec header) {
        Digest basis = accept.basis();
        List<PeerReply.ProposalRecord> links = accept.links();
        boolean hasImpliedLink = basis != null
                && links.size() == 1
                && links.get(0).version().equals(accept.cell().version())
                && basis.version().equals(links.get(0).basis());
        header.writeRequest(out, BLIND_ACCEPT, accept);
        CellCodec.writeKey(out, accept.key());
        CellCodec.writeCell(out, accept.cell());
        out.writeByte((basis == null ? 0 : IS_CONDITIONAL) | (hasImpliedLink ? HAS_IMPLIED_LINK : 0));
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

    private static PeerRequest.Accept readBlindAccept(long id, long epoch, long deadline, WireReader in) {
        Key key = CellCodec.readKey(in);
        Cell cell = CellCodec.readCell(in);
        int flags = in.readByte();
        if (flags != 0 && (flags & ~HAS_IMPLIED_LINK) != IS_CONDITIONAL) {
            throw new MalformedException("unknown flags in a proposal: " + flags);
        }
        Digest basis = flags == 0 ? null : CellCodec.readDigest(in);
        List<PeerReply.ProposalRecord> links = basis != null && (flags & HAS_IMPLIED_LINK) != 0
                ? List.of(new PeerReply.ProposalRecord(cell.version(), basis.version(), readOperations(in)))
                : readLinks(in);
        return new PeerRequest.Accept(
                id, epoch, deadline, key, cell, links, FieldCodec.readOptionalVersion(in), basis, true);
    }

    private static PeerRequest.Write readWrite(long id, long epoch, long deadline, WireReader in, HeaderCodec header) {
        Key key = CellCodec.readKey(in);
        Cell cell = CellCodec.readCell(in);
        return new PeerRequest.Write(id, epoch, deadline, key, cell, header.readOrigin(in, cell.version()));
    }

    static PeerReply readReply(int type, long id, long epoch, WireReader in) {
        return switch (type) {
            case WRITTEN -> new PeerReply.WriteReply(id, epoch, FieldCodec.readOptionalVersion(in));
            case READ_REPLY -> {
                Cell cell = CellCodec.readOptionalCell(in);
                int state = in.readByte();
                yield new PeerReply.ReadReply(id, epoch, cell, settledState(state), readTimes(state, in));
            }
            case DIGEST_REPLY -> {
                Digest digest = in.readBoolean() ? CellCodec.readDigest(in) : null;
                int state = in.readByte();
                yield new PeerReply.DigestReply(id, epoch, digest, settledState(state), readTimes(state, in));
            }
            case PROMISED -> readPromised(id, epoch, in);
            case ACCEPTED -> new PeerReply.Accepted(id, epoch);
            case BALLOT_REJECTED ->
                new PeerReply.BallotRejected(id, epoch, CellCodec.readVersion(in), in.readBoolean());
            case HINT_STORED -> new PeerReply.HintStored(id, epoch);
            case DUPLICATE_WRITE -> new PeerReply.DuplicateWrite(id, epoch, FieldCodec.readOptionalVersion(in));
            case REFUSED -> new PeerReply.Refused(id, epoch, FailureCodec.read(in));
            default -> throw new MalformedException("unknown reply type: " + type);
        };
    }

    private static PeerReply.Promised readPromised(long id, long epoch, WireReader in) {
        Cell cell = CellCodec.readOptionalCell(in);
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

    private static void writeHistory(WireWriter out, PeerReply.History history) {
        FieldCodec.writeOptionalVersion(out, history.lastPlainWrite());
        out.writeCount(history.notApplied().size(), PeerRequest.MAX_OPERATIONS);
        for (PeerReply.NotApplied evidence : history.notApplied()) {
            CellCodec.writeVersion(out, evidence.name());
            CellCodec.writeVersion(out, evidence.below());
        }
        PeerReply.AcknowledgedCells acknowledged = history.acknowledged();
        if (acknowledged != null) {
            writeCellIds(out, acknowledged.settled());
            writeCellIds(out, acknowledged.uncertain());
            writeCellIds(out, acknowledged.plainWrites());
        }
    }

    private static PeerReply.History readHistory(WireReader in, boolean hasAcknowledgedCells) {
        return new PeerReply.History(
                FieldCodec.readOptionalVersion(in),
                FieldCodec.readList(
                        in,
                        PeerRequest.MAX_OPERATIONS,
                        from -> new PeerReply.NotApplied(CellCodec.readVersion(from), CellCodec.readVersion(from))),
                hasAcknowledgedCells
                        ? new PeerReply.AcknowledgedCells(readCellIds(in), readCellIds(in), readCellIds(in))
                        : null);
    }

    private static void writeCellIds(WireWriter out, List<CellId> cells) {
        out.writeCount(cells.size(), PeerReply.MAX_LINKS);
        for (CellId cell : cells) {
            out.writeLong(cell.timestamp());
            out.writeInt(cell.nodeHash());
        }
    }

    private static List<CellId> readCellIds(WireReader in) {
        return FieldCodec.readList(in, PeerReply.MAX_LINKS, from -> new CellId(from.readLong(), from.readInt()));
    }

    private static void writeLinks(WireWriter out, List<PeerReply.ProposalRecord> links) {
        out.writeCount(links.size(), PeerReply.MAX_LINKS);
        for (PeerReply.ProposalRecord link : links) {
            CellCodec.writeVersion(out, link.version());
            FieldCodec.writeOptionalVersion(out, link.basis());
            writeOperations(out, link.operations());
        }
    }

    private static void writeOperations(WireWriter out, List<PeerReply.AppliedOperation> operations) {
        out.writeCount(operations.size(), PeerRequest.MAX_OPERATIONS);
        for (PeerReply.AppliedOperation done : operations) {
            CellCodec.writeVersion(out, done.name());
            FieldCodec.writeBoolean(out, done.hasFullResult());
            FieldCodec.writeBoolean(out, done.value() != null);
            if (done.value() != null) {
                out.writeBytes(done.value(), PeerReply.MAX_RESULT_BYTES);
            }
        }
    }

    private static List<PeerReply.AppliedOperation> readOperations(WireReader in) {
        return FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, PeerCodec::readAppliedOperation);
    }

    private static PeerReply.AppliedOperation readAppliedOperation(WireReader in) {
        return new PeerReply.AppliedOperation(
                CellCodec.readVersion(in),
                in.readBoolean(),
                in.readBoolean() ? in.readBytes(PeerReply.MAX_RESULT_BYTES) : null);
    }

    private static List<PeerReply.ProposalRecord> readLinks(WireReader in) {
        return FieldCodec.readList(
                in,
                PeerReply.MAX_LINKS,
                from -> new PeerReply.ProposalRecord(
                        CellCodec.readVersion(from), FieldCodec.readOptionalVersion(from), readOperations(from)));
    }
}
