package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.TaggedValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.pubsub.PartChange;
import io.murmur.redis.resp.CommandRefusal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Hash, set, sorted set or list that a key holds. It is one value: each change writes all of it, so that everything that holds for strings holds for it. A copy that is
 * changed has no effect until it is written.
 */
public abstract class HeldCollection {

    private boolean isChanged;

    /** What kind of value it is. */
    abstract TaggedValue.Kind kind();

    public abstract int size();

    abstract void write(WireWriter out);

    /** Whether a part of it can expire, and so be gone when it is looked at later. */
    public boolean mayPartsExpire() {
        return false;
    }

    /** Returns a list to which each change of a part will be added: of fields and members that may expire, and none of others. */
    public List<PartChange> noteChanges() {
        return List.of();
    }

    /** Adds to that list no more. */
    public void noteNoMore() {}

    /** The key holds it without the parts that had expired: they are not told of any more. */
    void forgetExpired() {}

    /** Something in it has changed. */
    final void changed() {
        isChanged = true;
    }

    /** Whether something has changed since it was read or written. */
    public final boolean isChanged() {
        return isChanged;
    }

    /** Returns the value that a key is to hold. */
    public final byte[] value() {
        WireWriter out = new WireWriter();
        for (byte one : TaggedValue.header(kind())) {
            out.writeByte(one);
        }
        write(out);
        isChanged = false;
        forgetExpired();
        return out.toByteArray();
    }

    /** Returns what can be read behind the mark of a kind; null when the key holds nothing. */
    static @Nullable WireReader content(Cell.@Nullable Live cell, TaggedValue.Kind kind) {
        if (cell == null) {
            return null;
        }
        if (TaggedValue.kindOf(cell.value()) != kind) {
            throw CommandRefusal.wrongType();
        }
        return new WireReader(cell.value(), TaggedValue.HEADER_BYTES, cell.value().length);
    }
}
