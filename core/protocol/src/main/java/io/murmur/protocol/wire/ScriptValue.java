package io.murmur.protocol.wire;

import io.murmur.protocol.ClientRequest;
import java.util.List;
import java.util.stream.IntStream;

/** The return value of a {@link ClientRequest.Script}. */
public sealed interface ScriptValue {

    /** Lua's {@code nil} or {@code false}. */
    record Nil() implements ScriptValue {
        private static final byte CODE = 0;
    }

    record Int(long value) implements ScriptValue {
        private static final byte CODE = 1;
    }

    record Bytes(byte[] value) implements ScriptValue {
        private static final byte CODE = 2;
    }

    record Items(List<ScriptValue> items) implements ScriptValue {
        private static final byte CODE = 3;
    }

    default byte[] encode() {
        WireWriter out = new WireWriter();
        write(out, this);
        return out.toByteArray();
    }

    static ScriptValue decode(byte[] encoded) {
        return read(new WireReader(encoded));
    }

    private static void write(WireWriter out, ScriptValue value) {
        switch (value) {
            case Nil _ -> out.writeByte(Nil.CODE);
            case Int(long number) -> {
                out.writeByte(Int.CODE);
                out.writeLong(number);
            }
            case Bytes(byte[] bytes) -> {
                out.writeByte(Bytes.CODE);
                out.writeBytes(bytes, Integer.MAX_VALUE);
            }
            case Items(List<ScriptValue> items) -> {
                out.writeByte(Items.CODE);
                out.writeVarint(items.size());
                items.forEach(item -> write(out, item));
            }
        }
    }

    private static ScriptValue read(WireReader in) {
        byte code = in.readByte();
        return switch (code) {
            case Nil.CODE -> new Nil();
            case Int.CODE -> new Int(in.readLong());
            case Bytes.CODE -> new Bytes(in.readBytes(in.remaining()));
            case Items.CODE ->
                new Items(IntStream.range(0, in.readCount(in.remaining()))
                        .mapToObj(_ -> read(in))
                        .toList());
            default -> throw new IllegalArgumentException("unknown type of a script's result: " + code);
        };
    }
}
