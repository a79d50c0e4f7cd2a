package io.murmur.cluster.wire;

import io.murmur.cluster.message.Ballot;
import io.murmur.cluster.message.RingMessage;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes {@link RingMessage}s as a type, an id and the message's fields. */
public final class RingMessageCodec {

    private static final int PREPARE = 50;
    private static final int PROMISE = 51;
    private static final int ACCEPT = 52;
    private static final int ACCEPTED = 53;
    private static final int PREEMPTED = 54;
    private static final int BEHIND = 55;
    private static final int FETCH_RING = 56;
    private static final int DECIDED = 57;
    private static final int CHANGE = 58;
    private static final int CHANGE_REPLY = 59;
    private static final int RECOVER = 66;
    private static final int RECOVER_REPLY = 67;

    private RingMessageCodec() {}

    static boolean isType(int type) {
        return (type >= PREPARE && type <= CHANGE_REPLY) || type == RECOVER || type == RECOVER_REPLY;
    }

    static void write(WireWriter out, RingMessage message) {
        if (message instanceof RingMessage.Prepare m) {
            writeHeader(out, PREPARE, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.ballot());
        } else if (message instanceof RingMessage.Promise m) {
            writeHeader(out, PROMISE, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.ballot());
            out.writeByte(m.accepted() == null ? 0 : 1);
            if (m.acceptedIn() != null && m.accepted() != null) {
                writeBallot(out, m.acceptedIn());
                RingCodec.writeRing(out, m.accepted());
            }
        } else if (message instanceof RingMessage.Accept m) {
            writeHeader(out, ACCEPT, m);
            writeBallot(out, m.ballot());
            RingCodec.writeRing(out, m.ring());
        } else if (message instanceof RingMessage.Accepted m) {
            writeHeader(out, ACCEPTED, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.ballot());
        } else if (message instanceof RingMessage.Preempted m) {
            writeHeader(out, PREEMPTED, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.promised());
        } else if (message instanceof RingMessage.Behind m) {
            writeHeader(out, BEHIND, m);
            out.writeVarint(m.epoch());
        } else if (message instanceof RingMessage.FetchRing m) {
            writeHeader(out, FETCH_RING, m);
            out.writeVarint(m.epoch());
        } else if (message instanceof RingMessage.Decided m) {
            writeHeader(out, DECIDED, m);
            RingCodec.writeRing(out, m.ring());
        } else if (message instanceof RingMessage.Change m) {
            writeHeader(out, CHANGE, m);
            RingCodec.writeChange(out, m.change());
        } else if (message instanceof RingMessage.ChangeReply m) {
            writeHeader(out, CHANGE_REPLY, m);
            out.writeVarint(m.epoch());
            writeRejection(out, m.rejection());
        } else if (message instanceof RingMessage.Recover m) {
            writeHeader(out, RECOVER, m);
            out.writeVarint(m.baseEpoch());
            RingCodec.writeRing(out, m.ring());
            out.writeByte(m.isConfirmed() ? 1 : 0);
        } else if (message instanceof RingMessage.RecoverReply m) {
            writeHeader(out, RECOVER_REPLY, m);
            out.writeByte(m.hasVoted() ? 1 : 0);
            writeRejection(out, m.rejection());
        } else {
            throw new IllegalStateException("unknown ring message type: " + message);
        }
    }

    private static void writeHeader(WireWriter out, int type, RingMessage message) {
        out.writeByte(type);
        out.writeLong(message.id());
    }

    static RingMessage read(int type, WireReader in) {
        long id = in.readLong();
        return switch (type) {
            case PREPARE -> new RingMessage.Prepare(id, in.readVarint(), readBallot(in));
            case PROMISE -> {
                long epoch = in.readVarint();
                Ballot ballot = readBallot(in);
                boolean hasAccepted = in.readBoolean();
                Ballot acceptedIn = hasAccepted ? readBallot(in) : null;
                Ring accepted = hasAccepted ? RingCodec.readRing(in) : null;
                yield new RingMessage.Promise(id, epoch, ballot, acceptedIn, accepted);
            }
            case ACCEPT -> new RingMessage.Accept(id, readBallot(in), RingCodec.readRing(in));
            case ACCEPTED -> new RingMessage.Accepted(id, in.readVarint(), readBallot(in));
            case PREEMPTED -> new RingMessage.Preempted(id, in.readVarint(), readBallot(in));
            case BEHIND -> new RingMessage.Behind(id, in.readVarint());
            case FETCH_RING -> new RingMessage.FetchRing(id, in.readVarint());
            case DECIDED -> new RingMessage.Decided(id, RingCodec.readRing(in));
            case CHANGE -> new RingMessage.Change(id, RingCodec.readChange(in));
            case CHANGE_REPLY -> new RingMessage.ChangeReply(id, in.readVarint(), readRejection(in));
            case RECOVER -> new RingMessage.Recover(id, in.readVarint(), RingCodec.readRing(in), in.readBoolean());
            case RECOVER_REPLY -> new RingMessage.RecoverReply(id, in.readBoolean(), readRejection(in));
            default -> throw new MalformedException("unknown ring message type: " + type);
        };
    }

    private static void writeRejection(WireWriter out, @Nullable String rejection) {
        out.writeByte(rejection == null ? 0 : 1);
        if (rejection != null) {
            out.writeTruncatedText(rejection, FieldCodec.MAX_DETAIL_BYTES);
        }
    }

    private static @Nullable String readRejection(WireReader in) {
        return in.readBoolean() ? in.readText(FieldCodec.MAX_DETAIL_BYTES) : null;
    }

    public static void writeBallot(WireWriter out, Ballot ballot) {
        out.writeVarint(ballot.round());
        CellCodec.writeNode(out, ballot.node());
    }

    public static Ballot readBallot(WireReader in) {
        long round = in.readVarint();
        if (round < 0) {
            throw new MalformedException("ballot round is negative");
        }
        return new Ballot(round, CellCodec.readNode(in));
    }
}
