package io.murmur.protocol.wire;

import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;

/** Encodes and decodes atomic operations and their results. */
final class OperationCodec {

    private static final int PUT_IF_ABSENT = 1;
    private static final int REPLACE = 2;
    private static final int COMPARE_AND_SET = 3;
    private static final int COMPARE_AND_REMOVE = 4;
    private static final int GET_AND_PUT = 5;
    private static final int GET_AND_REMOVE = 6;
    private static final int INCREMENT = 7;
    private static final int EXPIRE = 8;
    private static final int GET_AND_TOUCH = 9;
    private static final int ACQUIRE_LEASE = 13;
    private static final int RENEW_LEASE = 14;
    private static final int RELEASE_LEASE = 15;
    private static final int TAKE_PERMITS = 16;
    private static final int DOWNGRADE_LEASE = 17;
    private static final int SET_RATE = 18;
    private static final int GET_RATE = 19;

    private OperationCodec() {}

    static void write(WireWriter out, AtomicOperation operation) {
        if (operation instanceof AtomicOperation.PutIfAbsent m) {
            out.writeByte(PUT_IF_ABSENT);
            CellCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.Replace m) {
            out.writeByte(REPLACE);
            CellCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.CompareAndSet m) {
            out.writeByte(COMPARE_AND_SET);
            CellCodec.writeValue(out, m.expected());
            CellCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.CompareAndRemove m) {
            out.writeByte(COMPARE_AND_REMOVE);
            CellCodec.writeValue(out, m.expected());
        } else if (operation instanceof AtomicOperation.GetAndPut m) {
            out.writeByte(GET_AND_PUT);
            CellCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.GetAndRemove) {
            out.writeByte(GET_AND_REMOVE);
        } else if (operation instanceof AtomicOperation.Expire m) {
            out.writeByte(EXPIRE);
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.GetAndTouch m) {
            out.writeByte(GET_AND_TOUCH);
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.Increment m) {
            out.writeByte(INCREMENT);
            out.writeLong(m.delta());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.AcquireLease m) {
            out.writeByte(ACQUIRE_LEASE);
            out.writeLong(m.claim());
            out.writeInt(m.permits());
            out.writeInt(m.limit());
            out.writeInt(m.leaseMillis());
            out.writeInt(m.waitMillis());
        } else if (operation instanceof AtomicOperation.RenewLease m) {
            out.writeByte(RENEW_LEASE);
            out.writeLong(m.claim());
        } else if (operation instanceof AtomicOperation.ReleaseLease m) {
            out.writeByte(RELEASE_LEASE);
            out.writeLong(m.claim());
            FieldCodec.writeBoolean(out, m.isAcquireInFlight());
        } else if (operation instanceof AtomicOperation.TakePermits m) {
            out.writeByte(TAKE_PERMITS);
            out.writeInt(m.permits());
            out.writeInt(m.limit());
            out.writeVarint(m.periodNanos());
            out.writeVarint(m.maxWaitNanos());
        } else if (operation instanceof AtomicOperation.DowngradeLease m) {
            out.writeByte(DOWNGRADE_LEASE);
            out.writeLong(m.claim());
        } else if (operation instanceof AtomicOperation.SetRate m) {
            out.writeByte(SET_RATE);
            out.writeInt(m.limit());
            out.writeVarint(m.periodNanos());
            FieldCodec.writeBoolean(out, m.isPinned());
        } else if (operation instanceof AtomicOperation.GetRate) {
            out.writeByte(GET_RATE);
        } else {
            throw new IllegalStateException("unknown operation type: " + operation);
        }
    }

    static AtomicOperation read(WireReader in) {
        int kind = in.readByte();
        return switch (kind) {
            case PUT_IF_ABSENT -> new AtomicOperation.PutIfAbsent(CellCodec.readValue(in), in.readVarint());
            case REPLACE -> new AtomicOperation.Replace(CellCodec.readValue(in), in.readVarint());
            case COMPARE_AND_SET ->
                new AtomicOperation.CompareAndSet(CellCodec.readValue(in), CellCodec.readValue(in), in.readVarint());
            case COMPARE_AND_REMOVE -> new AtomicOperation.CompareAndRemove(CellCodec.readValue(in));
            case GET_AND_PUT -> new AtomicOperation.GetAndPut(CellCodec.readValue(in), in.readVarint());
            case GET_AND_REMOVE -> new AtomicOperation.GetAndRemove();
            case EXPIRE -> new AtomicOperation.Expire(in.readVarint());
            case GET_AND_TOUCH -> new AtomicOperation.GetAndTouch(in.readVarint());
            case INCREMENT -> new AtomicOperation.Increment(in.readLong(), in.readVarint());
            case ACQUIRE_LEASE ->
                new AtomicOperation.AcquireLease(in.readLong(), in.readInt(), in.readInt(), in.readInt(), in.readInt());
            case RENEW_LEASE -> new AtomicOperation.RenewLease(in.readLong());
            case RELEASE_LEASE -> new AtomicOperation.ReleaseLease(in.readLong(), in.readBoolean());
            case TAKE_PERMITS ->
                new AtomicOperation.TakePermits(in.readInt(), in.readInt(), in.readVarint(), in.readVarint());
            case DOWNGRADE_LEASE -> new AtomicOperation.DowngradeLease(in.readLong());
            case SET_RATE -> new AtomicOperation.SetRate(in.readInt(), in.readVarint(), in.readBoolean());
            case GET_RATE -> new AtomicOperation.GetRate();
            default -> throw new MalformedException("unknown kind of operation: " + kind);
        };
    }

    static void write(WireWriter out, ClientReply.Changed changed) {
        FieldCodec.writeBoolean(out, changed.applied());
        FieldCodec.writeBoolean(out, changed.value() != null);
        if (changed.value() != null) {
            CellCodec.writeValue(out, changed.value());
        }
        FieldCodec.writeOptionalVersion(out, changed.version());
    }

    static ClientReply.Changed readChanged(WireReader in) {
        return new ClientReply.Changed(
                in.readBoolean(),
                in.readBoolean() ? CellCodec.readValue(in) : null,
                FieldCodec.readOptionalVersion(in));
    }
}
