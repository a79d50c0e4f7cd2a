package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

/** Decodes an intset, Redis' compact encoding for small sets of fixed-width integers. */
final class Intset {

    private Intset() {}

    static void read(byte[] intset, ElementCollector into) throws DumpException {
        PackedBytes in = new PackedBytes(intset);
        long size = in.readLength();
        long count = in.readLength();
        check((size == 2 || size == 4 || size == 8) && count * size == in.remaining());
        for (long i = 0; i < count; i++) {
            into.add(in.readNumber((int) size));
        }
    }
}
