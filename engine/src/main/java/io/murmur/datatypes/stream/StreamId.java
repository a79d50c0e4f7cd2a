package io.murmur.datatypes.stream;

import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;

/**
 * The ID of a stream entry. Both parts are unsigned.
 *
 * @param millis usually the time at which the entry was added
 * @param sequence orders the entries with the same {@code millis}
 */
public record StreamId(long millis, long sequence) implements Comparable<StreamId> {

    /** The smallest ID, which no entry has. */
    public static final StreamId MIN = new StreamId(0, 0);

    public static final StreamId MAX = new StreamId(-1, -1);

    /** The length of {@link #bytes}. */
    public static final int BYTES = 2 * Long.BYTES;

    /** Decodes the result of {@link #bytes}. */
    public static StreamId of(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new StreamId(in.getLong(), in.getLong());
    }

    /** Returns the big-endian encoding, which has the same order as the IDs. */
    public byte[] bytes() {
        return ByteBuffer.allocate(BYTES).putLong(millis).putLong(sequence).array();
    }

    static StreamId read(WireReader in) {
        return new StreamId(in.readVarint(), in.readVarint());
    }

    void write(WireWriter out) {
        out.writeVarint(millis);
        out.writeVarint(sequence);
    }

    /** Returns the next greater ID, or {@link #MIN} after {@link #MAX}. */
    public StreamId next() {
        return new StreamId(sequence == -1 ? millis + 1 : millis, sequence + 1);
    }

    /** Returns the next smaller ID, or {@link #MAX} before {@link #MIN}. */
    public StreamId previous() {
        return new StreamId(sequence == 0 ? millis - 1 : millis, sequence - 1);
    }

    public boolean isAfter(StreamId other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(StreamId other) {
        int order = Long.compareUnsigned(millis, other.millis);
        return order != 0 ? order : Long.compareUnsigned(sequence, other.sequence);
    }

    @Override
    public String toString() {
        return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
    }
}
