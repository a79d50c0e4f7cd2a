package io.murmur.redis.rdb;

/** Computes the checksum of RDB files and DUMP payloads: CRC-64/Jones, reflected, with initial value 0. */
final class Crc64 {

    /** The Jones polynomial, 0xad93d23594c935a9, with its bits reversed. */
    private static final long POLYNOMIAL = 0x95ac9329ac4bc9b5L;

    private static final long[] TABLE = table();

    private Crc64() {}

    private static long[] table() {
        long[] table = new long[256];
        for (int first = 0; first < table.length; first++) {
            long crc = first;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 1) == 0 ? crc >>> 1 : (crc >>> 1) ^ POLYNOMIAL;
            }
            table[first] = crc;
        }
        return table;
    }

    /** Returns the checksum of the first {@code length} bytes of an array. */
    static long of(byte[] bytes, int length) {
        return update(0, bytes, 0, length);
    }

    /** Updates a running checksum with one byte. */
    static long update(long crc, byte next) {
        return TABLE[(int) (crc ^ next) & 0xFF] ^ (crc >>> 8);
    }

    /** Updates a running checksum with more bytes. */
    static long update(long previous, byte[] bytes, int from, int length) {
        long crc = previous;
        for (int i = from; i < from + length; i++) {
            crc = update(crc, bytes[i]);
        }
        return crc;
    }
}
