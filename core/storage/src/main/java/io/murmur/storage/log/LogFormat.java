package io.murmur.storage.log;

import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Key;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.Storage.KeyedCell;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Defines the format of a commit log segment: a header followed by records, each a batch of writes. Sizes are in bytes:
 *
 * <pre>
 *   header: magic 8 | segment ID 8 | valid length of the previous segment, or -1 if none 8
 *           | highest timestamp promised in earlier segments 8 | CRC32C of these 4
 *   record: magic 4 | length of the writes 4 | segment ID 8 | synced length 8 | highest promised timestamp, or 0 8
 *           | CRC32C of length, segment ID, synced length, timestamp and writes 4 | writes: (key, cell) or {@link VoteEntry} ...
 *   segment ID: salt 4 | segment number 4
 * </pre>
 *
 * <p>The lengths distinguish a torn tail from damage. An unsynced tail was never acknowledged as durable, and can be
 * truncated. It may have reached the disk out of order, so valid records can follow a corrupt one. But each record
 * stores how much of its segment was synced before it, and each header stores the previous segment's length. A corrupt
 * record below these offsets had been synced, so acknowledged data is lost.
 *
 * <p>A segment may overwrite the file of an older one ({@link SpareSegments}), whose remaining bytes then follow its
 * records. They count as a torn tail, because they lack the segment's ID. The random salt keeps a client from forging
 * that ID in a value, as in SQLite's write-ahead log. It is 0 until files are reused.
 *
 * <p>Only the highest promise ({@link io.murmur.spi.Storage#promise}) matters. Each header carries it forward, so
 * it survives the deletion of its segment.
 */
final class LogFormat {

    static final int HEADER_BYTES = 36;
    static final int RECORD_HEADER_BYTES = 36;

    private static final long SEGMENT_MAGIC = 0x4D75_726D_4C6F_6732L;
    private static final int RECORD_MAGIC = 0x4D52_4543;

    private LogFormat() {}

    static long segmentId(long segment, int salt) {
        return (long) salt << Integer.SIZE | Integer.toUnsignedLong((int) segment);
    }

    /** Returns whether an ID has the given segment number, with any salt. */
    static boolean hasNumber(long segmentId, long segment) {
        return (int) segmentId == (int) segment;
    }

    static ByteBuffer header(long segmentId, long previousSegmentLength, long promised) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        header.putLong(SEGMENT_MAGIC)
                .putLong(segmentId)
                .putLong(previousSegmentLength)
                .putLong(promised);
        header.putInt(Checksums.crc32c(header.array(), 0, 32));
        return header.flip();
    }

    /**
     * A decoded segment header.
     *
     * @param previousSegmentLength valid length of the previous segment, or -1 if there is none
     * @param promised highest timestamp promised in earlier segments
     */
    record Header(long segmentId, long previousSegmentLength, long promised) {}

    /** Decodes a segment's header, or returns null if it is corrupt. */
    static @Nullable Header headerOf(byte[] bytes, long segment) {
        if (bytes.length < HEADER_BYTES) {
            return null;
        }
        ByteBuffer header = ByteBuffer.wrap(bytes);
        boolean isValid = header.getLong(0) == SEGMENT_MAGIC
                && hasNumber(header.getLong(8), segment)
                && header.getInt(32) == Checksums.crc32c(bytes, 0, 32);
        return isValid ? new Header(header.getLong(8), header.getLong(16), header.getLong(24)) : null;
    }

    static void writeEntry(WireWriter out, Key key, Cell cell) {
        CellCodec.writeKey(out, key);
        CellCodec.writeStoredCell(out, cell);
    }

    static void writeEntry(WireWriter out, VoteEntry entry) {
        out.writeByte(VoteEntry.MARKER);
        entry.write(out);
    }

    /**
     * Writes a record header at offset {@code from}. The record's writes must already follow the space reserved for it.
     */
    static void writeRecordHeader(
            ByteBuffer buffer, int from, int length, long segmentId, long syncedLength, long promised) {
        buffer.putInt(from, RECORD_MAGIC);
        buffer.putInt(from + 4, length);
        buffer.putLong(from + 8, segmentId);
        buffer.putLong(from + 16, syncedLength);
        buffer.putLong(from + 24, promised);
        CRC32C crc = new CRC32C();
        crc.update(buffer.duplicate().position(from + 4).limit(from + 32));
        crc.update(buffer.duplicate().position(from + RECORD_HEADER_BYTES).limit(from + RECORD_HEADER_BYTES + length));
        buffer.putInt(from + 32, (int) crc.getValue());
    }

    /**
     * A valid, decoded record.
     *
     * @param end offset of the next record
     * @param promised highest timestamp promised in the record, or 0
     */
    record DecodedRecord(int end, long syncedLength, long promised, List<KeyedCell> writes, List<VoteEntry> votes) {}

    /** Decodes the record at an offset, or returns null if it is incomplete, corrupt or of another segment. */
    static @Nullable DecodedRecord recordAt(byte[] bytes, int at, LongPredicate isSegmentId) {
        if (at > bytes.length - RECORD_HEADER_BYTES) {
            return null;
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        int length = buffer.getInt(at + 4);
        if (buffer.getInt(at) != RECORD_MAGIC
                || length < 0
                || length > bytes.length - RECORD_HEADER_BYTES - at
                || !isSegmentId.test(buffer.getLong(at + 8))) {
            return null;
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes, at + 4, 28);
        crc.update(bytes, at + RECORD_HEADER_BYTES, length);
        if ((int) crc.getValue() != buffer.getInt(at + 32)) {
            return null;
        }
        int end = at + RECORD_HEADER_BYTES + length;
        WireReader in = new WireReader(bytes, at + RECORD_HEADER_BYTES, end);
        List<KeyedCell> writes = new ArrayList<>();
        List<VoteEntry> votes = new ArrayList<>();
        while (in.remaining() > 0) {
            if (in.skipIf((byte) VoteEntry.MARKER)) {
                votes.add(VoteEntry.read(in));
            } else {
                Key key = CellCodec.readKey(in);
                writes.add(new KeyedCell(key, CellCodec.readStoredCell(in)));
            }
        }
        return new DecodedRecord(end, buffer.getLong(at + 16), buffer.getLong(at + 24), writes, votes);
    }

    /** Returns the ID in a segment's first record if that is valid. No value is ever stored at that offset. */
    static OptionalLong idOfFirstRecord(byte[] bytes, LongPredicate isSegmentId) {
        return validRecordAt(bytes, HEADER_BYTES, isSegmentId) == null
                ? OptionalLong.empty()
                : OptionalLong.of(ByteBuffer.wrap(bytes).getLong(HEADER_BYTES + 8));
    }

    /** Returns the highest synced length in any valid record from this offset on, or 0. */
    static long maxSyncedLengthAfter(byte[] bytes, int from, LongPredicate isSegmentId) {
        long max = 0;
        for (int at = from; at <= bytes.length - RECORD_HEADER_BYTES; at++) {
            if (bytes[at] == (byte) (RECORD_MAGIC >>> 24)) {
                DecodedRecord found = validRecordAt(bytes, at, isSegmentId);
                if (found != null) {
                    max = Math.max(max, found.syncedLength());
                    at = found.end() - 1;
                }
            }
        }
        return max;
    }

    /** Like {@link #recordAt}, but also returns null for a malformed record. */
    static @Nullable DecodedRecord validRecordAt(byte[] bytes, int at, LongPredicate isSegmentId) {
        try {
            return recordAt(bytes, at, isSegmentId);
        } catch (MalformedException e) {
            // A malformed record with a valid checksum was written by another version. Treat it as damaged.
            return null;
        }
    }
}
