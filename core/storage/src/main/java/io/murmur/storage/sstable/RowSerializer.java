package io.murmur.storage.sstable;

import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.cell.PackedCells;
import java.io.IOException;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;
import org.mapdb.serializer.GroupSerializerObjectArray;

/**
 * Encodes each {@link Key}, {@link CellView} or byte array directly into its B-tree node, in the format of
 * {@link Serializer#BYTE_ARRAY}. Reads them back as byte arrays. Not thread-safe.
 */
final class RowSerializer extends GroupSerializerObjectArray<Object> {

    private final WireWriter element = new WireWriter();

    /** Replaces the buffer of each MapDB record, which starts with 128 bytes and doubles. A power of two. */
    private final byte[] buffer = new byte[32 << 10];

    @Override
    public void valueArraySerialize(DataOutput2 out, Object elements) throws IOException {
        out.packInt(valueArraySize(elements));
        super.valueArraySerialize(out, elements);
    }

    @Override
    public void serialize(DataOutput2 out, Object value) throws IOException {
        if (out.buf.length < buffer.length) {
            System.arraycopy(out.buf, 0, buffer, 0, out.pos);
            out.buf = buffer;
            out.sizeMask = -buffer.length;
        }
        element.clear();
        switch (value) {
            case Key key -> SsTableKey.write(element, key);
            case CellView cell -> PackedCells.writeStored(element, cell);
            default -> element.writeRaw((byte[]) value);
        }
        out.packInt(element.size());
        out.write(element.array(), 0, element.size());
    }

    @Override
    public Object[] valueArrayDeserialize(DataInput2 in, int size) throws IOException {
        return super.valueArrayDeserialize(in, in.unpackInt());
    }

    @Override
    public Object deserialize(DataInput2 in, int available) throws IOException {
        return Serializer.BYTE_ARRAY.deserialize(in, available);
    }
}
