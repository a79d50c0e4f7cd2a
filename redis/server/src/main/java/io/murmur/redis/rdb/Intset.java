package io.murmur.redis.rdb;

/** Packed encoding of Redis for small sets of numbers, all of one size. */
final class Intset {

    private Intset() {}

    static void read(byte[] intset, Parts into) throws DumpException {
        PackedBytes in = new PackedBytes(intset);
        long size = in.readLength();
        long count = in.readLength();
        if ((size != 2 && size != 4 && size != 8) || count * size != in.remaining()) {
            throw DumpException.damaged();
        }
        for (long i = 0; i < count; i++) {
            into.add(in.readNumber((int) size));
        }
    }
}
