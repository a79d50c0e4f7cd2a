package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

/** Decompresses LZF, which Redis uses for large strings in RDB data. */
final class Lzf {

    /** A control byte below this value starts a literal run. Any other starts a back-reference. */
    private static final int BACK_REFERENCE = 32;

    /** A back-reference with this length code has an additional length byte. */
    private static final int EXTENDED_LENGTH = 7;

    private Lzf() {}

    /**
     * Decompresses a block.
     *
     * @param length the uncompressed size, which the caller has checked against its memory limit
     * @throws DumpException if the data is corrupt or decompresses to another size
     */
    static byte[] decompress(byte[] in, int length) throws DumpException {
        byte[] out = new byte[length];
        int from = 0;
        int to = 0;
        while (from < in.length) {
            int control = in[from++] & 0xFF;
            if (control < BACK_REFERENCE) {
                int count = control + 1;
                check(count <= in.length - from && count <= length - to);
                System.arraycopy(in, from, out, to, count);
                from += count;
                to += count;
                continue;
            }
            int count = control >>> 5;
            if (count == EXTENDED_LENGTH) {
                check(from < in.length);
                count += in[from++] & 0xFF;
            }
            count += 2;
            check(from < in.length);
            int back = to - (((control & 0x1F) << 8) | (in[from++] & 0xFF)) - 1;
            check(back >= 0 && count <= length - to);
            // Copy byte by byte, because source and destination may overlap.
            for (int i = 0; i < count; i++) {
                out[to++] = out[back++];
            }
        }
        check(to == length);
        return out;
    }
}
