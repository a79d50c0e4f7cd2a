package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

/** Decodes a zipmap, the encoding for small hashes up to Redis 2.4, which has length-prefixed fields and values. */
final class Zipmap {

    private static final int END = 0xFF;

    /** Marks a four-byte length. */
    private static final int LONG = 0xFE;

    private Zipmap() {}

    static void read(byte[] zipmap, ElementCollector into) throws DumpException {
        PackedBytes in = new PackedBytes(zipmap);
        // Skip the entry count, which is valid only for small maps.
        in.skip(1);
        for (int first = in.readByte(); first != END; first = in.readByte()) {
            into.add(in.readBytes(length(in, first)));
            long length = length(in, in.readByte());
            int unused = in.readByte();
            into.add(in.readBytes(length));
            in.skip(unused);
        }
        check(in.remaining() == 0);
    }

    private static long length(PackedBytes in, int first) throws DumpException {
        check(first != END);
        return first == LONG ? in.readLength() : first;
    }
}
