package io.murmur.handoff;

import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The binary format of a hint file: a header, one record per hint, and an optional closing seal. Sizes are in bytes.
 * <pre>
 *   header: magic 8 | file number 8 | target node id 16 | CRC32C of the preceding fields 4
 *   record: magic 4 | hint length 4 | file number 8 | synced length 8 | CRC32C of all but the magic 4
 *           | hint: redirected 1 | epoch varint | key | cell
 *   seal:   a record with an empty hint
 * </pre>
 *
 * <p>As in the commit log, each record stores how much of the file was fsynced before it was written. This
 * distinguishes a torn, unacknowledged tail from corruption of acknowledged records. The seal does the same for the
 * last records.
 */
final class HintFormat {

    static final String FOLDER = "hints";

    static final int HEADER_BYTES = 36;
    static final int RECORD_HEADER_BYTES = 28;

    private static final long FILE_MAGIC = 0x4D75_726D_4869_6E31L;
    private static final int RECORD_MAGIC = 0x4D48_4E54;

    private static final Pattern NAME = Pattern.compile(FOLDER + "/([0-9a-f-]{36})\\.(\\d{1,3})\\.(\\d{12})\\.log");

    private HintFormat() {}

    /**
     * The parts of a hint file's name.
     *
     * @param shard the index of the shard that created the file, possibly under a different shard count
     * @param number the file number, from 1 and unique per shard; distinguishes the file's records from stale disk
     *     blocks
     */
    record Name(NodeId target, int shard, long number) {

        String text() {
            return String.format(Locale.ROOT, "%s/%s.%d.%012d.log", FOLDER, target, shard, number);
        }

        /** Parses a file name, or returns null if it is not the name of a hint file. */
        static @Nullable Name parse(String text) {
            Matcher matcher = NAME.matcher(text);
            if (!matcher.matches()) {
                return null;
            }
            try {
                Name name = new Name(
                        NodeId.parse(matcher.group(1)),
                        Integer.parseInt(matcher.group(2)),
                        Long.parseLong(matcher.group(3)));
                return name.text().equals(text) ? name : null;
            } catch (IllegalArgumentException e) {
                return null;
            }
        }
    }

    /**
     * The content of a hint record.
     *
     * @param epoch the local ring epoch when the hint was created
     * @param isRedirected whether the hint was originally stored for a different target
     */
    record Payload(Key key, Cell cell, long epoch, boolean isRedirected) {

        byte[] toBytes() {
            WireWriter out = new WireWriter();
            out.writeByte(isRedirected ? 1 : 0);
            out.writeVarint(epoch);
            CellCodec.writeKey(out, key);
            CellCodec.writeCell(out, cell);
            return out.toByteArray();
        }
    }

    static ByteBuffer header(Name name) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        header.putLong(FILE_MAGIC).putLong(name.number());
        header.putLong(name.target().high()).putLong(name.target().low());
        header.putInt(Checksums.crc32c(header.array(), 0, HEADER_BYTES - 4));
        return header.flip();
    }

    static boolean hasHeader(byte[] bytes, Name name) {
        return bytes.length >= HEADER_BYTES
                && ByteBuffer.wrap(bytes, 0, HEADER_BYTES).equals(header(name));
    }

    static int recordBytes(int hintBytes) {
        return RECORD_HEADER_BYTES + hintBytes;
    }

    /** Writes a record to {@code buffer}. An empty hint produces the seal that marks the end of a file. */
    static void putRecord(ByteBuffer buffer, byte[] hint, long number, long syncedLength) {
        int from = buffer.position();
        buffer.putInt(RECORD_MAGIC).putInt(hint.length).putLong(number).putLong(syncedLength);
        CRC32C crc = new CRC32C();
        crc.update(buffer.duplicate().position(from + 4).limit(from + 24));
        crc.update(hint, 0, hint.length);
        buffer.putInt((int) crc.getValue()).put(hint);
    }

    static ByteBuffer seal(long number, long syncedLength) {
        ByteBuffer seal = ByteBuffer.allocate(RECORD_HEADER_BYTES);
        putRecord(seal, new byte[0], number, syncedLength);
        return seal.flip();
    }

    /**
     * A valid record read from a file.
     *
     * @param end the offset of the next record
     * @param payload the hint, or null for the seal
     */
    record ParsedRecord(
            int from, int end, long syncedLength, @Nullable Payload payload) {}

    /** Returns the record at the given offset, or null if it is incomplete or corrupt. */
    static @Nullable ParsedRecord recordAt(byte[] bytes, int offset, long number) {
        if (offset > bytes.length - RECORD_HEADER_BYTES) {
            return null;
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        int length = buffer.getInt(offset + 4);
        if (buffer.getInt(offset) != RECORD_MAGIC
                || length < 0
                || length > bytes.length - RECORD_HEADER_BYTES - offset
                || buffer.getLong(offset + 8) != number) {
            return null;
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset + 4, 20);
        crc.update(bytes, offset + RECORD_HEADER_BYTES, length);
        if ((int) crc.getValue() != buffer.getInt(offset + 24)) {
            return null;
        }
        int end = offset + RECORD_HEADER_BYTES + length;
        try {
            return new ParsedRecord(
                    offset,
                    end,
                    buffer.getLong(offset + 16),
                    length == 0 ? null : payload(bytes, offset + RECORD_HEADER_BYTES, end));
        } catch (MalformedException e) {
            // A valid checksum with malformed content means another software version wrote it. Treat it as damaged.
            return null;
        }
    }

    private static Payload payload(byte[] bytes, int from, int to) {
        WireReader in = new WireReader(bytes, from, to);
        boolean isRedirected = in.readBoolean();
        long epoch = in.readVarint();
        Key key = CellCodec.readKey(in);
        Cell cell = CellCodec.readCell(in);
        in.expectEnd();
        return new Payload(key, cell, epoch, isRedirected);
    }
}
