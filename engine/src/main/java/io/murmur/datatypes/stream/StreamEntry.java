package io.murmur.datatypes.stream;

import com.google.common.primitives.Bytes;
import io.murmur.model.Limits;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An entry of a stream.
 *
 * @param fields alternating names and values, which must not be modified; names may repeat
 */
public record StreamEntry(StreamId id, List<byte[]> fields) {

    /** Returns an upper bound of the stored size of an entry's fields, in bytes. */
    public static long bytesOf(List<byte[]> fields) {
        return fields.stream()
                .mapToLong(field -> (long) Integer.BYTES + field.length)
                .sum();
    }

    /** Returns the ID and the fields in one array. */
    public byte[] bytes() {
        return Bytes.concat(id.bytes(), encode(fields));
    }

    /**
     * Decodes the result of {@link #bytes}.
     *
     * @throws MalformedException if the array is not such a result
     */
    public static StreamEntry of(byte[] bytes) {
        if (bytes.length > StreamId.BYTES) {
            StreamEntry entry = decode(bytes, Arrays.copyOfRange(bytes, StreamId.BYTES, bytes.length));
            if (entry.fields.size() % 2 == 0) {
                return entry;
            }
        }
        throw new MalformedException("a stream entry needs an ID, and a value for each field");
    }

    static StreamEntry decode(byte[] key, byte[] value) {
        List<byte[]> fields = new ArrayList<>();
        WireReader in = new WireReader(value);
        while (in.remaining() > 0) {
            fields.add(in.readBytes(Limits.VALUE_CEILING_BYTES));
        }
        return new StreamEntry(StreamId.of(key), fields);
    }

    static byte[] encode(List<byte[]> fields) {
        WireWriter out = new WireWriter();
        fields.forEach(field -> out.writeBytes(field, Limits.VALUE_CEILING_BYTES));
        return out.toByteArray();
    }
}
