package io.murmur.protocol.wire;

import io.murmur.protocol.Failure;

/** Encodes and decodes {@link Failure}s. */
public final class FailureCodec {

    private FailureCodec() {}

    public static void write(WireWriter out, Failure failure) {
        if (failure instanceof Failure.Unavailable f) {
            out.writeByte(0);
            out.writeCount(f.alive(), FieldCodec.MAX_OWNERS);
            out.writeCount(f.required(), FieldCodec.MAX_OWNERS);
        } else if (failure instanceof Failure.Timeout f) {
            out.writeByte(1);
            out.writeCount(f.acknowledged(), FieldCodec.MAX_OWNERS);
            out.writeCount(f.required(), FieldCodec.MAX_OWNERS);
            writeEffect(out, f.effect());
        } else if (failure instanceof Failure.Overloaded f) {
            out.writeByte(2);
            out.writeTruncatedText(f.where(), FieldCodec.MAX_DETAIL_BYTES);
        } else if (failure instanceof Failure.ClockDrift f) {
            out.writeByte(3);
            out.writeVarint(f.millisTooFarAhead());
            writeEffect(out, f.effect());
        } else if (failure instanceof Failure.StaleRing f) {
            out.writeByte(4);
            out.writeVarint(f.epoch());
            writeEffect(out, f.effect());
        } else if (failure instanceof Failure.StorageFailed f) {
            out.writeByte(5);
            out.writeTruncatedText(f.detail(), FieldCodec.MAX_DETAIL_BYTES);
            writeEffect(out, f.effect());
        } else if (failure instanceof Failure.BadRequest f) {
            out.writeByte(6);
            out.writeTruncatedText(f.detail(), FieldCodec.MAX_DETAIL_BYTES);
        } else if (failure instanceof Failure.Forbidden f) {
            out.writeByte(7);
            out.writeTruncatedText(f.detail(), FieldCodec.MAX_DETAIL_BYTES);
        } else if (failure instanceof Failure.CacheFull f) {
            out.writeByte(8);
            CellCodec.writeCache(out, f.cache());
        } else if (failure instanceof Failure.Superseded f) {
            out.writeByte(9);
            CellCodec.writeVersion(out, f.version());
            writeEffect(out, f.effect());
            FieldCodec.writePartitions(out, f.partitions());
        } else {
            throw new IllegalStateException("unknown failure type: " + failure);
        }
    }

    public static Failure read(WireReader in) {
        int kind = in.readByte();
        return switch (kind) {
            case 0 -> new Failure.Unavailable(in.readCount(FieldCodec.MAX_OWNERS), in.readCount(FieldCodec.MAX_OWNERS));
            case 1 ->
                new Failure.Timeout(
                        in.readCount(FieldCodec.MAX_OWNERS), in.readCount(FieldCodec.MAX_OWNERS), readEffect(in));
            case 2 -> new Failure.Overloaded(in.readText(FieldCodec.MAX_DETAIL_BYTES));
            case 3 -> new Failure.ClockDrift(in.readVarint(), readEffect(in));
            case 4 -> new Failure.StaleRing(in.readVarint(), readEffect(in));
            case 5 -> new Failure.StorageFailed(in.readText(FieldCodec.MAX_DETAIL_BYTES), readEffect(in));
            case 6 -> new Failure.BadRequest(in.readText(FieldCodec.MAX_DETAIL_BYTES));
            case 7 -> new Failure.Forbidden(in.readText(FieldCodec.MAX_DETAIL_BYTES));
            case 8 -> new Failure.CacheFull(CellCodec.readCache(in));
            case 9 -> new Failure.Superseded(CellCodec.readVersion(in), readEffect(in), FieldCodec.readPartitions(in));
            default -> throw new MalformedException("unknown kind of failure: " + kind);
        };
    }

    private static void writeEffect(WireWriter out, Failure.Effect effect) {
        out.writeByte(
                switch (effect) {
                    case NONE -> 0;
                    case UNKNOWN -> 1;
                });
    }

    private static Failure.Effect readEffect(WireReader in) {
        return in.readBoolean() ? Failure.Effect.UNKNOWN : Failure.Effect.NONE;
    }
}
