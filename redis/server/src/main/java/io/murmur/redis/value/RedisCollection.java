package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.pubsub.FieldChange;
import io.murmur.redis.resp.CommandException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A decoded, mutable copy of a hash, set, sorted set or list. A collection is stored as a single value and rewritten on
 * every change, so it has the same guarantees as a string. Changes take effect only when the copy is written back. Not
 * thread-safe.
 */
public abstract class RedisCollection {

    private boolean isChanged;

    /** Returns the type tag of the encoded value. */
    abstract TypedValue.Kind kind();

    public abstract int size();

    abstract void write(WireWriter out);

    /** Returns whether any element may have an expiry time, which makes the decoded contents time-dependent. */
    public boolean mayElementsExpire() {
        return false;
    }

    /** Starts recording element changes in the returned list. Only hashes and sets record changes. */
    public List<FieldChange> recordChanges() {
        return List.of();
    }

    /** Stops recording element changes. */
    public void stopRecording() {}

    /**
     * Discards the record of expired elements once the collection is encoded without them, so they are reported only
     * once.
     */
    void clearExpired() {}

    final void markChanged() {
        isChanged = true;
    }

    /** Returns whether the collection has changed since it was last decoded or encoded. */
    public final boolean isChanged() {
        return isChanged;
    }

    /** Encodes the collection for storage and clears the changed flag. */
    public final byte[] encode() {
        WireWriter out = new WireWriter();
        for (byte b : TypedValue.header(kind())) {
            out.writeByte(b);
        }
        write(out);
        isChanged = false;
        clearExpired();
        return out.toByteArray();
    }

    /** Checks the cell's type tag and returns a reader positioned after it, or null if the cell is null. */
    static @Nullable WireReader content(Cell.@Nullable Live cell, TypedValue.Kind kind) {
        if (cell == null) {
            return null;
        }
        if (TypedValue.kindOf(cell.value()) != kind) {
            throw CommandException.wrongType();
        }
        return new WireReader(cell.value(), TypedValue.HEADER_BYTES, cell.value().length);
    }
}
