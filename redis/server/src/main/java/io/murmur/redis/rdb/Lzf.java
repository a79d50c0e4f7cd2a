package io.murmur.redis.rdb;

/** Decompression of LZF, by which Redis makes long strings shorter. */
final class Lzf {

    /** Below it a byte says how many bytes follow as they are; else how long a repetition is, and how far back. */
    private static final int REPETITION = 32;

    /** A repetition of this length has another byte for what is above it. */
    private static final int LONG = 7;

    private Lzf() {}

    /**
     * Returns the bytes that were compressed.
     *
     * @param length of them; the caller has room for so many
     * @throws DumpException when they are not so many, or nothing that was compressed
     */
    static byte[] decompress(byte[] in, int length) throws DumpException {
        byte[] out = new byte[length];
        int from = 0;
        int to = 0;
        while (from < in.length) {
            int control = in[from++] & 0xFF;
            if (control < REPETITION) {
                int count = control + 1;
                check(count <= in.length - from && count <= length - to);
                System.arraycopy(in, from, out, to, count);
                from += count;
                to += count;
                continue;
            }
            int count = control >>> 5;
            if (count == LONG) {
                check(from < in.length);
                count += in[from++] & 0xFF;
            }
            count += 2;
            check(from < in.length);
            int back = to - (((control & 0x1F) << 8) | (in[from++] & 0xFF)) - 1;
            check(back >= 0 && count <= length - to);
            // One by one: a repetition may overlap itself.
            for (int i = 0; i < count; i++) {
                out[to++] = out[back++];
            }
        }
        check(to == length);
        return out;
    }

    private static void check(boolean isWell) throws DumpException {
        if (!isWell) {
            throw DumpException.damaged();
        }
    }
}
