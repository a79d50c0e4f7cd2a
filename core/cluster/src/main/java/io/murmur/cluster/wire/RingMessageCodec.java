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

/** {@link RingMessage}s in bytes: the type, the id, and the message's own fields. */
public final class RingMessageCodec {

    private static final int PREPARE = 50;
    private static final int PROMISE = 51;
    private static final int ACCEPT = 52;
    private static final int ACCEPTED = 53;
    private static final int OUTBID = 54;
    private static final int BEHIND = 55;
    private static final int ASK_RING = 56;
    private static final int DECIDED = 57;
    private static final int CHANGE = 58;
    private static final int CHANGE_ANSWERED = 59;

    private RingMessageCodec() {}

    static boolean isType(int type) {
        return type >= PREPARE && type <= CHANGE_ANSWERED;
    }

    static void write(WireWriter out, RingMessage message) {
        if (message instanceof RingMessage.Prepare m) {
            begin(out, PREPARE, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.ballot());
        } else if (message instanceof RingMessage.Promise m) {
            begin(out, PROMISE, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.ballot());
            out.writeByte(m.accepted() == null ? 0 : 1);
            if (m.acceptedIn() != null && m.accepted() != null) {
                writeBallot(out, m.acceptedIn());
                RingCodec.writeRing(out, m.accepted());
            }
        } else if (message instanceof RingMessage.Accept m) {
            begin(out, ACCEPT, m);
            writeBallot(out, m.ballot());
            RingCodec.writeRing(out, m.ring());
        } else if (message instanceof RingMessage.Accepted m) {
            begin(out, ACCEPTED, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.ballot());
        } else if (message instanceof RingMessage.Outbid m) {
            begin(out, OUTBID, m);
            out.writeVarint(m.epoch());
            writeBallot(out, m.promised());
        } else if (message instanceof RingMessage.Behind m) {
            begin(out, BEHIND, m);
            out.writeVarint(m.epoch());
        } else if (message instanceof RingMessage.AskRing m) {
            begin(out, ASK_RING, m);
            out.writeVarint(m.epoch());
        } else if (message instanceof RingMessage.Decided m) {
            begin(out, DECIDED, m);
            RingCodec.writeRing(out, m.ring());
        } else if (message instanceof RingMessage.Change m) {
            begin(out, CHANGE, m);
            RingCodec.writeChange(out, m.change());
        } else if (message instanceof RingMessage.ChangeAnswered m) {
            begin(out, CHANGE_ANSWERED, m);
            out.writeVarint(m.epoch());
            out.writeByte(m.refusal() == null ? 0 : 1);
            if (m.refusal() != null) {
                out.writeProse(m.refusal(), FieldCodec.MAX_PROSE_BYTES);
            }
        } else {
            throw new IllegalStateException("unexpected: " + message);
        }
    }

    private static void begin(WireWriter out, int type, RingMessage message) {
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
            case OUTBID -> new RingMessage.Outbid(id, in.readVarint(), readBallot(in));
            case BEHIND -> new RingMessage.Behind(id, in.readVarint());
            case ASK_RING -> new RingMessage.AskRing(id, in.readVarint());
            case DECIDED -> new RingMessage.Decided(id, RingCodec.readRing(in));
            case CHANGE -> new RingMessage.Change(id, RingCodec.readChange(in));
            case CHANGE_ANSWERED ->
                new RingMessage.ChangeAnswered(
                        id, in.readVarint(), in.readBoolean() ? in.readText(FieldCodec.MAX_PROSE_BYTES) : null);
            default -> throw new MalformedException("not about rings: " + type);
        };
    }

    public static void writeBallot(WireWriter out, Ballot ballot) {
        out.writeVarint(ballot.round());
        CellCodec.writeNode(out, ballot.node());
    }

    public static Ballot readBallot(WireReader in) {
        long round = in.readVarint();
        if (round < 0) {
            throw new MalformedException("a ballot of a negative round");
        }
        return new Ballot(round, CellCodec.readNode(in));
    }
}
