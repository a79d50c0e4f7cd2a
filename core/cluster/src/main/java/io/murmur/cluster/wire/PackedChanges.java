package io.murmur.cluster.wire;

import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Objects;

/**
 * An append-only list of changes stored in wire format. Each change is encoded while it is still in the CPU cache,
 * which avoids cache misses when the report is sent. Not thread-safe.
 */
public final class PackedChanges extends AbstractList<Change> {

    private final WireWriter packed = new WireWriter();
    private int[] starts = new int[8];
    private int size;

    @Override
    public boolean add(Change change) {
        if (size == starts.length) {
            starts = Arrays.copyOf(starts, 2 * size);
        }
        starts[size++] = packed.size();
        TrackingCodec.write(packed, change);
        return true;
    }

    @Override
    public Change get(int index) {
        int start = starts[Objects.checkIndex(index, size)];
        return TrackingCodec.readChange(new WireReader(packed.array(), start, packed.size()));
    }

    @Override
    public int size() {
        return size;
    }

    /** Returns the encoded size of all changes in bytes. */
    public int bytes() {
        return packed.size();
    }

    void writeTo(WireWriter out) {
        out.writeAll(packed);
    }
}
