package io.murmur.redis.rdb;

/** Packed encoding of Redis up to 6.2 for small collections: strings and numbers, each with the length of the one before it in front. */
final class Ziplist {

    private static final int END = 0xFF;

    /** In front of a length that takes four bytes. */
    private static final int LONG = 0xFE;

    private Ziplist() {}

    static void read(byte[] ziplist, Parts into) throws DumpException {
        PackedBytes in = new PackedBytes(ziplist);
        if (in.readLength() != ziplist.length) {
            throw DumpException.damaged();
        }
        // Where the last entry is, and how many there are.
        in.skip(Integer.BYTES + Short.BYTES);
        for (int before = in.readByte(); before != END; before = in.readByte()) {
            in.skip(before == LONG ? Integer.BYTES : 0);
            readEntry(in, into);
        }
        if (in.remaining() > 0) {
            throw DumpException.damaged();
        }
    }

    private static void readEntry(PackedBytes in, Parts into) throws DumpException {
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
                        // From 0 to 12, in the byte itself.
                        if (first <= 0xF0 || first > 0xFD) {
                            throw DumpException.damaged();
                        }
                        into.add(first - 0xF1);
                    }
                }
            }
        }
    }
}
