package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

/**
 * Decodes a listpack, the compact encoding for small collections in Redis 7 and Valkey. Each entry is a string or
 * integer followed by its length.
 */
final class Listpack {

    static final int END = 0xFF;

    private Listpack() {}

    static void read(byte[] listpack, ElementCollector into) throws DumpException {
        PackedBytes in = new PackedBytes(listpack);
        check(in.readLength() == listpack.length);
        in.skip(Short.BYTES);
        for (int first = in.readByte(); first != END; first = in.readByte()) {
            int before = in.remaining() + 1;
            readEntry(in, first, into);
            in.skip(backlenBytes(before - in.remaining()));
        }
        check(in.remaining() == 0);
    }

    private static void readEntry(PackedBytes in, int first, ElementCollector into) throws DumpException {
        if (first < 0x80) {
            into.add(first);
        } else if (first < 0xC0) {
            into.add(in.readBytes(first & 0x3F));
        } else if (first < 0xE0) {
            int number = ((first & 0x1F) << 8) | in.readByte();
            // Sign-extend the 13-bit integer.
            into.add((number << 19) >> 19);
        } else if (first < 0xF0) {
            into.add(in.readBytes(((first & 0x0F) << 8) | in.readByte()));
        } else {
            switch (first) {
                case 0xF0 -> into.add(in.readBytes(in.readLength()));
                case 0xF1 -> into.add(in.readNumber(2));
                case 0xF2 -> into.add(in.readNumber(3));
                case 0xF3 -> into.add(in.readNumber(4));
                case 0xF4 -> into.add(in.readNumber(8));
                default -> throw DumpException.corrupt();
            }
        }
    }

    /** Returns the size of the length field that follows an entry of the given size. */
    static int backlenBytes(int entry) {
        if (entry <= 127) {
            return 1;
        }
        return entry < 16_383 ? 2 : entry < 2_097_151 ? 3 : entry < 268_435_455 ? 4 : 5;
    }
}
