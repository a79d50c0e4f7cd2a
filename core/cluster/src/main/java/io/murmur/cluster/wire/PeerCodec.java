package io.murmur.cluster.wire;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Origin;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FailureCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;

/** Codec of coordinators' requests to owners and their replies. */
final class PeerCodec {

    private static final int WRITE = 30;
    private static final int READ = 31;
    private static final int READ_DIGEST = 32;
    private static final int HINT = 33;
    private static final int PREPARE = 34;
    private static final int ACCEPT = 35;
    private static final int WRITTEN = 40;
    private static final int CELL_IS = 41;
    private static final int DIGEST_IS = 42;
    private static final int REFUSED = 43;
    private static final int KEPT = 44;
    private static final int PROMISED = 45;
    private static final int ACCEPTED = 46;
    private static final int OUTBID = 47;
    private static final int RECALLED = 48;

    /** A standing's code is its place here: append, never reorder. */
    private static final List<PeerReply.Standing> STANDINGS =
            List.of(PeerReply.Standing.SETTLED, PeerReply.Standing.UNSETTLED, PeerReply.Standing.FORGOTTEN);

    private PeerCodec() {}

    static boolean isRequest(int type) {
        return type >= WRITE && type <= ACCEPT;
    }

    static boolean isReply(int type) {
        return type >= WRITTEN && type <= RECALLED;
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
            FieldCodec.writeBoolean(out, m.isUse());
        } else if (request instanceof PeerRequest.ReadDigest m) {
            header.writeRequest(out, READ_DIGEST, m);
            CellCodec.writeKey(out, m.key());
            FieldCodec.writeBoolean(out, m.isUse());
        } else if (request instanceof PeerRequest.Prepare m) {
            header.writeRequest(out, PREPARE, m);
            CellCodec.writeKey(out, m.key());
            CellCodec.writeVersion(out, m.ballot());
            FieldCodec.writeOptionalVersion(out, m.since());
            out.writeCount(m.operations().size(), PeerRequest.MAX_OPERATIONS);
            for (Origin operation : m.operations()) {
                header.writeOrigin(out, operation, null);
            }
        } else if (request instanceof PeerRequest.Accept m) {
            header.writeRequest(out, ACCEPT, m);
            CellCodec.writeKey(out, m.key());
            CellCodec.writeCell(out, m.cell());
            writeLinks(out, m.links());
            FieldCodec.writeOptionalVersion(out, m.next());
        } else {
            throw new IllegalStateException("unexpected: " + request);
        }
    }

    static void write(WireWriter out, PeerReply reply) {
        if (reply instanceof PeerReply.WriteReply m) {
            HeaderCodec.writeReply(out, WRITTEN, m);
            FieldCodec.writeOptionalVersion(out, m.superseding());
        } else if (reply instanceof PeerReply.Recalled m) {
            HeaderCodec.writeReply(out, RECALLED, m);
            FieldCodec.writeOptionalVersion(out, m.version());
        } else if (reply instanceof PeerReply.HintStored m) {
            HeaderCodec.writeReply(out, KEPT, m);
        } else if (reply instanceof PeerReply.ReadReply m) {
            HeaderCodec.writeReply(out, CELL_IS, m);
            CellCodec.writeCell(out, m.cell());
            writeStanding(out, m.standing());
        } else if (reply instanceof PeerReply.DigestReply m) {
            HeaderCodec.writeReply(out, DIGEST_IS, m);
            out.writeByte(m.digest() == null ? 0 : 1);
            if (m.digest() != null) {
                CellCodec.writeDigest(out, m.digest());
            }
            writeStanding(out, m.standing());
        } else if (reply instanceof PeerReply.Promised m) {
            HeaderCodec.writeReply(out, PROMISED, m);
            CellCodec.writeCell(out, m.cell());
            FieldCodec.writeBoolean(out, m.settled());
            writeLinks(out, m.links());
            writeOperations(out, m.done());
            out.writeCount(m.forgotten().size(), PeerRequest.MAX_OPERATIONS);
            for (Version operation : m.forgotten()) {
                CellCodec.writeVersion(out, operation);
            }
            writeHistory(out, m.history());
        } else if (reply instanceof PeerReply.Accepted m) {
            HeaderCodec.writeReply(out, ACCEPTED, m);
        } else if (reply instanceof PeerReply.BallotRejected m) {
            HeaderCodec.writeReply(out, OUTBID, m);
            CellCodec.writeVersion(out, m.version());
        } else if (reply instanceof PeerReply.Refused m) {
            HeaderCodec.writeReply(out, REFUSED, m);
            FailureCodec.write(out, m.failure());
        } else {
            throw new IllegalStateException("unexpected: " + reply);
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
            case PREPARE ->
                new PeerRequest.Prepare(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        CellCodec.readVersion(in),
                        FieldCodec.readOptionalVersion(in),
                        FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, header::readOperation));
            case ACCEPT ->
                new PeerRequest.Accept(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        CellCodec.readCell(in),
                        readLinks(in),
                        FieldCodec.readOptionalVersion(in));
            default -> throw new MalformedException("not a request: " + type);
        };
    }

    /** Reads what must be a write, from its type on. */
    static PeerRequest.Write readWrite(WireReader in, HeaderCodec header) {
        int type = in.readByte();
        if (type != WRITE) {
            throw new MalformedException("not a write: " + type);
        }
        return readWrite(in.readLong(), in.readVarint(), header.readDeadline(in), in, header);
    }

    private static PeerRequest.Write readWrite(long id, long epoch, long deadline, WireReader in, HeaderCodec header) {
        Key key = CellCodec.readKey(in);
        Cell cell = CellCodec.readCell(in);
        return new PeerRequest.Write(id, epoch, deadline, key, cell, header.readOrigin(in, cell.version()));
    }

    static PeerReply readReply(int type, long id, long epoch, WireReader in) {
        return switch (type) {
            case WRITTEN -> new PeerReply.WriteReply(id, epoch, FieldCodec.readOptionalVersion(in));
            case CELL_IS -> new PeerReply.ReadReply(id, epoch, CellCodec.readOptionalCell(in), readStanding(in));
            case DIGEST_IS ->
                new PeerReply.DigestReply(
                        id, epoch, in.readBoolean() ? CellCodec.readDigest(in) : null, readStanding(in));
            case PROMISED ->
                new PeerReply.Promised(
                        id,
                        epoch,
                        CellCodec.readOptionalCell(in),
                        in.readBoolean(),
                        readLinks(in),
                        FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, PeerCodec::readDone),
                        FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, CellCodec::readVersion),
                        readHistory(in));
            case ACCEPTED -> new PeerReply.Accepted(id, epoch);
            case OUTBID -> new PeerReply.BallotRejected(id, epoch, CellCodec.readVersion(in));
            case KEPT -> new PeerReply.HintStored(id, epoch);
            case RECALLED -> new PeerReply.Recalled(id, epoch, FieldCodec.readOptionalVersion(in));
            case REFUSED -> new PeerReply.Refused(id, epoch, FailureCodec.read(in));
            default -> throw new MalformedException("not a reply: " + type);
        };
    }

    private static void writeStanding(WireWriter out, PeerReply.Standing standing) {
        out.writeByte(STANDINGS.indexOf(standing));
    }

    private static PeerReply.Standing readStanding(WireReader in) {
        int code = in.readByte();
        if (code < 0 || code >= STANDINGS.size()) {
            throw new MalformedException("unknown standing: " + code);
        }
        return STANDINGS.get(code);
    }

    private static void writeHistory(WireWriter out, PeerReply.History history) {
        FieldCodec.writeOptionalVersion(out, history.lastPlainWrite());
        out.writeCount(history.notApplied().size(), PeerRequest.MAX_OPERATIONS);
        for (PeerReply.NotApplied evidence : history.notApplied()) {
            CellCodec.writeVersion(out, evidence.name());
            CellCodec.writeVersion(out, evidence.below());
        }
    }

    private static PeerReply.History readHistory(WireReader in) {
        return new PeerReply.History(
                FieldCodec.readOptionalVersion(in),
                FieldCodec.readList(
                        in,
                        PeerRequest.MAX_OPERATIONS,
                        from -> new PeerReply.NotApplied(CellCodec.readVersion(from), CellCodec.readVersion(from))));
    }

    private static void writeLinks(WireWriter out, List<PeerReply.Link> links) {
        out.writeCount(links.size(), PeerReply.MAX_LINKS);
        for (PeerReply.Link link : links) {
            CellCodec.writeVersion(out, link.version());
            FieldCodec.writeOptionalVersion(out, link.basis());
            writeOperations(out, link.operations());
        }
    }

    private static void writeOperations(WireWriter out, List<PeerReply.Done> operations) {
        out.writeCount(operations.size(), PeerRequest.MAX_OPERATIONS);
        for (PeerReply.Done done : operations) {
            CellCodec.writeVersion(out, done.name());
            FieldCodec.writeBoolean(out, done.isWhole());
            FieldCodec.writeBoolean(out, done.value() != null);
            if (done.value() != null) {
                out.writeBytes(done.value(), PeerReply.MAX_ANSWER_BYTES);
            }
        }
    }

    private static PeerReply.Done readDone(WireReader in) {
        return new PeerReply.Done(
                CellCodec.readVersion(in),
                in.readBoolean(),
                in.readBoolean() ? in.readBytes(PeerReply.MAX_ANSWER_BYTES) : null);
    }

    private static List<PeerReply.Link> readLinks(WireReader in) {
        return FieldCodec.readList(
                in,
                PeerReply.MAX_LINKS,
                from -> new PeerReply.Link(
                        CellCodec.readVersion(from),
                        FieldCodec.readOptionalVersion(from),
                        FieldCodec.readList(from, PeerRequest.MAX_OPERATIONS, PeerCodec::readDone)));
    }
}
