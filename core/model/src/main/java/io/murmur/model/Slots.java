package io.murmur.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Maps keys to hash slots exactly as Redis Cluster does, so that cluster-aware Redis clients can route to a replica.
 * The slot is the CRC16 (XMODEM: polynomial 0x1021, initial value 0) of the hash tag, modulo 16384.
 *
 * <p>The hash tag is the text between the first opening brace and the next closing brace. If it is missing or empty,
 * the whole key is hashed.
 */
public final class Slots {

    /** The number of hash slots. */
    public static final int COUNT = 16384;

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    /** Four lookup tables of 256 entries: the CRC of each byte followed by zero, one, two and three zero bytes. */
    private static final char[] CRC16 = crc16Table();

    /** For each slot, a two-byte hash tag that maps to it. */
    private static final char[] TAGS = tags();

    private Slots() {}

    public static int of(byte[] key) {
        // Most keys have no hash tag, so search for one and compute the CRC in a single pass.
        int crc = 0;
        int at = 0;
        for (; at + Integer.BYTES <= key.length; at += Integer.BYTES) {
            int word = (int) INTS.get(key, at);
            if (hasBrace(word)) {
                break;
            }
            crc = updateWithInt(crc, word);
        }
        for (; at < key.length; at++) {
            if (key[at] == '{') {
                return ofTagged(key, at);
            }
            crc = update(crc, key[at]);
        }
        return crc % COUNT;
    }

    /** Returns a two-byte hash tag that maps to the slot, in big-endian order. */
    public static char tag(int slot) {
        return TAGS[slot];
    }

    private static char[] tags() {
        char[] tags = new char[COUNT];
        for (int tag = 1; tag <= Character.MAX_VALUE; tag++) {
            byte high = (byte) (tag >>> 8);
            byte low = (byte) tag;
            // A hash tag must not contain braces.
            if (high != '}' && low != '}' && high != '{' && low != '{') {
                tags[of(new byte[] {high, low})] = (char) tag;
            }
        }
        return tags;
    }

    private static int ofTagged(byte[] key, int open) {
        int close = indexOf(key, '}', open + 1);
        int crc = close > open + 1 ? crc16(key, open + 1, close) : crc16(key, 0, key.length);
        return crc % COUNT;
    }

    static int crc16(byte[] bytes, int from, int to) {
        int crc = 0;
        for (int i = from; i < to; i++) {
            crc = update(crc, bytes[i]);
        }
        return crc;
    }

    private static int update(int crc, byte next) {
        return ((crc << 8) & 0xFFFF) ^ CRC16[((crc >>> 8) ^ next) & 0xFF];
    }

    /** Updates the CRC with four bytes using independent lookups (slicing-by-4: Kounavis and Berry, 2005). */
    private static int updateWithInt(int crc, int word) {
        int mixed = word ^ (crc << 16);
        return CRC16[768 + (mixed >>> 24)]
                ^ CRC16[512 + ((mixed >>> 16) & 0xFF)]
                ^ CRC16[256 + ((mixed >>> 8) & 0xFF)]
                ^ CRC16[mixed & 0xFF];
    }

    /** Returns whether any of the four bytes is an opening brace. */
    private static boolean hasBrace(int word) {
        int zeroForBrace = word ^ ('{' * 0x01010101);
        return ((zeroForBrace - 0x01010101) & ~zeroForBrace & 0x80808080) != 0;
    }

    private static int indexOf(byte[] bytes, char wanted, int from) {
        for (int i = from; i < bytes.length; i++) {
            if (bytes[i] == wanted) {
                return i;
            }
        }
        return -1;
    }

    private static char[] crc16Table() {
        char[] table = new char[Integer.BYTES * 256];
        for (int high = 0; high < 256; high++) {
            int crc = high << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
            }
            table[high] = (char) (crc & 0xFFFF);
        }
        for (int index = 256; index < table.length; index++) {
            int shorter = table[index - 256];
            table[index] = (char) ((shorter << 8) ^ table[shorter >>> 8]);
        }
        return table;
    }
}
