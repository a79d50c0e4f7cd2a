package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

/**
 * Decodes a ziplist, the compact encoding for small collections up to Redis 6.2. Each entry is a string or integer
 * preceded by the length of the previous entry.
 */
final class Ziplist {

    private static final int END = 0xFF;

    /** Marks a four-byte length. */
    private static final int LONG = 0xFE;

    private Ziplist() {}

    static void read(byte[] ziplist, ElementCollector into) throws DumpException {
        PackedBytes in = new PackedBytes(ziplist);
        check(in.readLength() == ziplist.length);
        // Skip the tail offset and the entry count.
        in.skip(Integer.BYTES + Short.BYTES);
        for (int before = in.readByte(); before != END; before = in.readByte()) {
            in.skip(before == LONG ? Integer.BYTES : 0);
            readEntry(in, into);
        }
        check(in.remaining() == 0);
    }

    private static void readEntry(PackedBytes in, ElementCollector into) throws DumpException {
        int first = in.readByte();
        switch (first >>> 6) {
            case 0 -> into.add(in.readBytes(first));
            case 1 -> into.add(in.readBytes(((first & 0x3F) << 8) | in.readByte()));
            case 2 -> into.add(in.readBytes(Integer.reverseBytes((int) in.readNumber(4)) & 0xFFFF_FFFFL));
            default -> {
                switch (first) {
                    case 0xC0 -> into.add(in.readNumber(2));
                    case 0xD0 -> into.add(in.readNumber(4));
                    case 0xE0 -> into.add(in.readNumber(8));
                    case 0xF0 -> into.add(in.readNumber(3));
                    case 0xFE -> into.add(in.readNumber(1));
                    default -> {
                        // The integers 0 to 12 are stored in the encoding byte itself.
                        check(first > 0xF0 && first <= 0xFD);
                        into.add(first - 0xF1);
                    }
                }
            }
        }
    }
}
