package io.murmur.redis.rdb;

/** Packed encoding of Redis up to 2.4 for small hashes: fields and values, each behind its length. */
final class Zipmap {

    private static final int END = 0xFF;

    /** In front of a length that takes four bytes. */
    private static final int LONG = 0xFE;

    private Zipmap() {}

    static void read(byte[] zipmap, Parts into) throws DumpException {
        PackedBytes in = new PackedBytes(zipmap);
        // How many there are, if they are few.
        in.skip(1);
        for (int first = in.readByte(); first != END; first = in.readByte()) {
            into.add(in.readBytes(length(in, first)));
            long length = length(in, in.readByte());
            int unused = in.readByte();
            into.add(in.readBytes(length));
            in.skip(unused);
        }
        if (in.remaining() > 0) {
            throw DumpException.damaged();
        }
    }

    private static long length(PackedBytes in, int first) throws DumpException {
        if (first == END) {
            throw DumpException.damaged();
        }
        return first == LONG ? in.readLength() : first;
    }
}
