package io.murmur.cluster.wire;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Attempt;
import io.murmur.cluster.message.TransactionMessage.ChangeLocks;
import io.murmur.cluster.message.TransactionMessage.Contention;
import io.murmur.cluster.message.TransactionMessage.LockAction;
import io.murmur.cluster.message.TransactionMessage.LockedKey;
import io.murmur.cluster.message.TransactionMessage.Progress;
import io.murmur.cluster.message.TransactionMessage.Replies;
import io.murmur.cluster.message.TransactionMessage.Requests;
import io.murmur.cluster.message.TransactionMessage.Status;
import io.murmur.cluster.message.TransactionMessage.Transfer;
import io.murmur.model.Consistency;
import io.murmur.model.Slots;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;

/** Encodes and decodes {@link TransactionMessage}s. */
final class TransactionCodec {

    private static final int REQUESTS = 112;
    private static final int CHANGE_LOCKS = 113;
    private static final int REPLIES = 114;
    private static final int TRANSFER = 115;
    private static final int PROGRESS = 116;

    private static final List<LockAction> ACTIONS = List.of(LockAction.values());
    private static final List<Contention> CONTENTIONS = List.of(Contention.values());
    private static final List<Status> STATUSES = List.of(Status.values());

    private TransactionCodec() {}

    static boolean isType(int type) {
        return type >= REQUESTS && type <= PROGRESS;
    }

    static void write(WireWriter out, TransactionMessage message, HeaderCodec header) {
        if (message instanceof Requests m) {
            header.writeRequest(out, REQUESTS, m);
            CellCodec.writeVersion(out, m.owner());
            CellCodec.writeVersion(out, m.priority());
            out.writeCount(m.requests().size(), TransactionMessage.MAX_PARTS);
            m.requests().forEach(request -> PeerCodec.write(out, request, header));
        } else if (message instanceof ChangeLocks m) {
            header.writeRequest(out, CHANGE_LOCKS, m);
            CellCodec.writeVersion(out, m.owner());
            out.writeCount(ACTIONS.indexOf(m.action()), ACTIONS.size() - 1);
            out.writeCount(m.slots().size(), Slots.COUNT);
            m.slots().forEach(slot -> out.writeCount(slot, Slots.COUNT - 1));
        } else if (message instanceof Replies m) {
            HeaderCodec.writeReply(out, REPLIES, m);
            out.writeCount(m.replies().size(), TransactionMessage.MAX_PARTS);
            m.replies().forEach(reply -> PeerCodec.write(out, reply));
            out.writeCount(CONTENTIONS.indexOf(m.contention()), CONTENTIONS.size() - 1);
            writeWaiters(out, m.waiters());
        } else if (message instanceof Transfer m) {
            HeaderCodec.writeReply(out, TRANSFER, m);
            out.writeLong(m.senderId());
            CellCodec.writeVersion(out, m.owner());
            CellCodec.writeVersion(out, m.priority());
            FieldCodec.writeLevel(out, m.level());
            CellCodec.writeKey(out, m.decisionKey());
            CellCodec.writeVersion(out, m.transactionId());
            out.writeCount(m.keys().size(), TransactionMessage.MAX_PARTS);
            m.keys().forEach(key -> writeLockedKey(out, key));
            writeWaiters(out, m.waiters());
        } else if (message instanceof Progress m) {
            HeaderCodec.writeReply(out, PROGRESS, m);
            out.writeCount(STATUSES.indexOf(m.status()), STATUSES.size() - 1);
            out.writeCount(m.holders(), Integer.SIZE);
        } else {
            throw new IllegalStateException("unknown transaction message type: " + message);
        }
    }

    static TransactionMessage read(int type, WireReader in, HeaderCodec header) {
        long id = in.readLong();
        long epoch = in.readVarint();
        return switch (type) {
            case REQUESTS ->
                new Requests(
                        id,
                        epoch,
                        header.readDeadline(in),
                        CellCodec.readVersion(in),
                        CellCodec.readVersion(in),
                        FieldCodec.readList(in, TransactionMessage.MAX_PARTS, part -> readRequest(part, header)));
            case CHANGE_LOCKS ->
                new ChangeLocks(
                        id,
                        epoch,
                        header.readDeadline(in),
                        CellCodec.readVersion(in),
                        ACTIONS.get(in.readCount(ACTIONS.size() - 1)),
                        FieldCodec.readList(in, Slots.COUNT, slot -> slot.readCount(Slots.COUNT - 1)));
            case REPLIES ->
                new Replies(
                        id,
                        epoch,
                        FieldCodec.readList(in, TransactionMessage.MAX_PARTS, TransactionCodec::readReply),
                        CONTENTIONS.get(in.readCount(CONTENTIONS.size() - 1)),
                        readWaiters(in));
            case TRANSFER ->
                new Transfer(
                        id,
                        epoch,
                        in.readLong(),
                        CellCodec.readVersion(in),
                        CellCodec.readVersion(in),
                        readLevel(in),
                        CellCodec.readKey(in),
                        CellCodec.readVersion(in),
                        FieldCodec.readList(in, TransactionMessage.MAX_PARTS, TransactionCodec::readLockedKey),
                        readWaiters(in));
            case PROGRESS ->
                new Progress(id, epoch, STATUSES.get(in.readCount(STATUSES.size() - 1)), in.readCount(Integer.SIZE));
            default -> throw new MalformedException("unknown transaction message type: " + type);
        };
    }

    private static Consistency readLevel(WireReader in) {
        Consistency level = FieldCodec.readLevel(in);
        if (level == null) {
            throw new MalformedException("a transferred transaction has no consistency level");
        }
        return level;
    }

    private static void writeLockedKey(WireWriter out, LockedKey key) {
        CellCodec.writeKey(out, key.key());
        out.writeVarint(key.epoch());
        CellCodec.writeVersion(out, key.ballot());
        CellCodec.writeCell(out, key.found());
        FieldCodec.writeBoolean(out, key.isSettled());
        CellCodec.writeCell(out, key.change());
    }

    private static LockedKey readLockedKey(WireReader in) {
        return new LockedKey(
                CellCodec.readKey(in),
                in.readVarint(),
                CellCodec.readVersion(in),
                CellCodec.readOptionalCell(in),
                in.readBoolean(),
                CellCodec.readOptionalCell(in));
    }

    private static void writeWaiters(WireWriter out, List<Attempt> waiters) {
        out.writeCount(waiters.size(), TransactionMessage.MAX_WAITERS);
        for (Attempt waiter : waiters) {
            CellCodec.writeNode(out, waiter.node());
            out.writeLong(waiter.id());
        }
    }

    private static List<Attempt> readWaiters(WireReader in) {
        return FieldCodec.readList(
                in, TransactionMessage.MAX_WAITERS, part -> new Attempt(CellCodec.readNode(part), part.readLong()));
    }

    private static PeerRequest readRequest(WireReader in, HeaderCodec header) {
        return PeerCodec.readRequest(
                in.readByte(), in.readLong(), in.readVarint(), header.readDeadline(in), in, header);
    }

    private static PeerReply readReply(WireReader in) {
        return PeerCodec.readReply(in.readByte(), in.readLong(), in.readVarint(), in);
    }
}
