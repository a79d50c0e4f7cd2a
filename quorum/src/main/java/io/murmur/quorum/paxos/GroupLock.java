package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.TaggedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/**
 * Value of a key that a multi-key transaction has taken: whose it is, and what the key held before. Until the change is decided on, nobody can say
 * what the key holds.
 *
 * @param group the change's version
 * @param former null when there was nothing
 */
public record GroupLock(Version group, Cell.@Nullable Live former) {

    /** It adds less than this to the former value. */
    public static final int MOST_ADDED_BYTES = 128;

    /** Returns the lock that is a key's value; null when it is none. */
    public static @Nullable GroupLock of(@Nullable Cell cell) {
        if (!(cell instanceof Cell.Live live) || TaggedValue.kindOf(live.value()) != TaggedValue.Kind.LOCK) {
            return null;
        }
        WireReader in = new WireReader(live.value(), TaggedValue.HEADER_BYTES, live.value().length);
        return new GroupLock(CellCodec.readVersion(in), (Cell.Live) CellCodec.readOptionalCell(in));
    }

    public byte[] value() {
        WireWriter out = begin(TaggedValue.Kind.LOCK);
        CellCodec.writeVersion(out, group);
        CellCodec.writeCell(out, former);
        return out.toByteArray();
    }

    /** Begins a value that is no client's. */
    public static WireWriter begin(TaggedValue.Kind kind) {
        WireWriter out = new WireWriter();
        for (byte one : TaggedValue.header(kind)) {
            out.writeByte(one);
        }
        return out;
    }
}
