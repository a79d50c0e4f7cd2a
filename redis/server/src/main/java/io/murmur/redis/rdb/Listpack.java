package io.murmur.redis.rdb;

/** Packed encoding of Redis 7 and Valkey for small collections: strings and numbers, each with its length behind it. */
final class Listpack {

    private static final int END = 0xFF;

    private Listpack() {}

    static void read(byte[] listpack, Parts into) throws DumpException {
        PackedBytes in = new PackedBytes(listpack);
        if (in.readLength() != listpack.length) {
            throw DumpException.damaged();
        }
        in.skip(Short.BYTES);
        for (int first = in.readByte(); first != END; first = in.readByte()) {
            int before = in.remaining() + 1;
            readEntry(in, first, into);
            in.skip(lengthOfLength(before - in.remaining()));
        }
        if (in.remaining() > 0) {
            throw DumpException.damaged();
        }
    }

    private static void readEntry(PackedBytes in, int first, Parts into) throws DumpException {
        if (first < 0x80) {
            into.add(first);
        } else if (first < 0xC0) {
            into.add(in.readBytes(first & 0x3F));
        } else if (first < 0xE0) {
            int number = ((first & 0x1F) << 8) | in.readByte();
            // Of 13 bits the first is the sign.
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
                default -> throw DumpException.damaged();
            }
        }
    }

    /** Returns how many bytes the length of an entry takes behind it. */
    private static int lengthOfLength(int entry) {
        if (entry <= 127) {
            return 1;
        }
        return entry < 16_383 ? 2 : entry < 2_097_151 ? 3 : entry < 268_435_455 ? 4 : 5;
    }
}
