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

    private OperationCodec() {}

    static void write(WireWriter out, AtomicOperation operation) {
        if (operation instanceof AtomicOperation.PutIfAbsent m) {
            out.writeByte(PUT_IF_ABSENT);
            FieldCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.Replace m) {
            out.writeByte(REPLACE);
            FieldCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.CompareAndSet m) {
            out.writeByte(COMPARE_AND_SET);
            FieldCodec.writeValue(out, m.expected());
            FieldCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.CompareAndRemove m) {
            out.writeByte(COMPARE_AND_REMOVE);
            FieldCodec.writeValue(out, m.expected());
        } else if (operation instanceof AtomicOperation.GetAndPut m) {
            out.writeByte(GET_AND_PUT);
            FieldCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
        } else if (operation instanceof AtomicOperation.GetAndRemove) {
            out.writeByte(GET_AND_REMOVE);
        } else if (operation instanceof AtomicOperation.Increment m) {
            out.writeByte(INCREMENT);
            out.writeLong(m.delta());
            out.writeVarint(m.timeToLiveMillis());
        } else {
            throw new IllegalStateException("unknown operation type: " + operation);
        }
    }

    static AtomicOperation read(WireReader in) {
        int kind = in.readByte();
        return switch (kind) {
            case PUT_IF_ABSENT -> new AtomicOperation.PutIfAbsent(FieldCodec.readValue(in), in.readVarint());
            case REPLACE -> new AtomicOperation.Replace(FieldCodec.readValue(in), in.readVarint());
            case COMPARE_AND_SET ->
                new AtomicOperation.CompareAndSet(FieldCodec.readValue(in), FieldCodec.readValue(in), in.readVarint());
            case COMPARE_AND_REMOVE -> new AtomicOperation.CompareAndRemove(FieldCodec.readValue(in));
            case GET_AND_PUT -> new AtomicOperation.GetAndPut(FieldCodec.readValue(in), in.readVarint());
            case GET_AND_REMOVE -> new AtomicOperation.GetAndRemove();
            case INCREMENT -> new AtomicOperation.Increment(in.readLong(), in.readVarint());
            default -> throw new MalformedException("unknown kind of operation: " + kind);
        };
    }

    static void write(WireWriter out, ClientReply.Changed changed) {
        FieldCodec.writeBoolean(out, changed.applied());
        FieldCodec.writeBoolean(out, changed.value() != null);
        if (changed.value() != null) {
            FieldCodec.writeValue(out, changed.value());
        }
        FieldCodec.writeOptionalVersion(out, changed.version());
    }

    static ClientReply.Changed readChanged(WireReader in) {
        return new ClientReply.Changed(
                in.readBoolean(),
                in.readBoolean() ? FieldCodec.readValue(in) : null,
                FieldCodec.readOptionalVersion(in));
    }
}
