package io.murmur.datatypes.stream;

import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/**
 * The state of a stream that outlives its entries.
 *
 * @param lastId the ID that each new entry must exceed
 * @param maxDeletedId the greatest ID that was deleted other than by trimming, or {@link StreamId#MIN}
 * @param entriesAdded the number of entries that were ever added
 */
public record StreamHistory(StreamId lastId, StreamId maxDeletedId, long entriesAdded) {

    static final StreamHistory EMPTY = new StreamHistory(StreamId.MIN, StreamId.MIN, 0);

    static StreamHistory decode(byte[] header) {
        WireReader in = new WireReader(header);
        return new StreamHistory(StreamId.read(in), StreamId.read(in), in.readVarint());
    }

    byte[] encode() {
        WireWriter out = new WireWriter();
        lastId.write(out);
        maxDeletedId.write(out);
        out.writeVarint(entriesAdded);
        return out.toByteArray();
    }

    /** Returns whether an entry with this or a greater ID was deleted. */
    boolean hasDeletionFrom(StreamId id) {
        return !maxDeletedId.equals(StreamId.MIN) && !id.isAfter(maxDeletedId);
    }

    /**
     * Returns how many entries were ever added up to and including an ID, or {@link ConsumerGroup#UNKNOWN}. As in
     * Redis, the number is only known at the ends of the stream.
     *
     * @param firstId the ID of the stream's oldest entry
     * @param length the stream's current length
     */
    public long entriesAddedUpTo(StreamId id, StreamId firstId, long length) {
        if (entriesAdded == 0 || id.equals(lastId) || (length == 0 && lastId.isAfter(id))) {
            return entriesAdded;
        }
        if (id.isAfter(firstId) || hasDeletionFrom(firstId)) {
            return ConsumerGroup.UNKNOWN;
        }
        return entriesAdded - length + (id.equals(firstId) ? 1 : 0);
    }
}
