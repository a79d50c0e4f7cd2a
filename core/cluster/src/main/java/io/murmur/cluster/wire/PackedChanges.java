package io.murmur.cluster.wire;

import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Objects;

/**
 * List of changes in the bytes that a report has them in. Each is packed while it is still in the processor's cache; its objects would be spread all over the heap by the time the report leaves. Changes
 * can only be added at the end. For one thread at a time.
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

    /** Returns how many bytes they take in a message. */
    public int bytes() {
        return packed.size();
    }

    void writeTo(WireWriter out) {
        out.writeAll(packed);
    }
}
