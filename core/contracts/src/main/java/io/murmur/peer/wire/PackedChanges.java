package io.murmur.peer.wire;

import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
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
        PeerFormat.writeTrackingMessageChange(packed, change);
        return true;
    }

    @Override
    public Change get(int index) {
        int start = starts[Objects.checkIndex(index, size)];
        return PeerFormat.readTrackingMessageChange(new WireReader(packed.array(), start, packed.size()));
    }

    @Override
    public int size() {
        return size;
    }

    /** Returns the encoded size of all changes in bytes. */
    public int bytes() {
        return packed.size();
    }

    /** Writes any list of changes. A packed one is copied without being decoded. */
    static void write(WireWriter out, List<Change> changes) {
        out.writeCount(changes.size(), TrackingMessage.MAX_CHANGES);
        if (changes instanceof PackedChanges encoded) {
            out.writeAll(encoded.packed);
        } else {
            changes.forEach(change -> PeerFormat.writeTrackingMessageChange(out, change));
        }
    }

    @Wire.Reader
    static List<Change> read(WireReader in) {
        return FieldCodec.readList(in, TrackingMessage.MAX_CHANGES, PeerFormat::readTrackingMessageChange);
    }
}
