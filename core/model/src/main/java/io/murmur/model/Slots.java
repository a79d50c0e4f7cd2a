package io.murmur.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * A key's slot: CRC16 (XMODEM: polynomial 0x1021, initial value 0) of its hash tag, modulo 16384, exactly as the Redis Cluster
 * specification has it, so that partition-aware Redis clients find a replica by themselves.
 *
 * <p>The hash tag is what stands between the first <code>{</code> and the first <code>}</code> after it, when that is not empty;
 * otherwise the whole key.
 */
public final class Slots {

    /** How many slots there are. */
    public static final int COUNT = 16384;

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    /** The sum of each byte; from 256, 512 and 768 on with one, two and three zeros behind it. */
    private static final char[] CRC16 = crc16Table();

    /** By slot, two bytes that have it as theirs. */
    private static final char[] TAGS = tags();

    private Slots() {}

    public static int of(byte[] key) {
        // Most have no tag: looking for one and summing up is one pass.
        int crc = 0;
        int at = 0;
        for (; at + Integer.BYTES <= key.length; at += Integer.BYTES) {
            int four = (int) INTS.get(key, at);
            if (hasBrace(four)) {
                break;
            }
            crc = withFour(crc, four);
        }
        for (; at < key.length; at++) {
            if (key[at] == '{') {
                return ofTagged(key, at);
            }
            crc = with(crc, key[at]);
        }
        return crc % COUNT;
    }

    /** Returns two bytes that a key of this slot may have as its hash tag, the first one in the upper half. */
    public static char tag(int slot) {
        return TAGS[slot];
    }

    private static char[] tags() {
        char[] tags = new char[COUNT];
        for (int tag = 1; tag <= Character.MAX_VALUE; tag++) {
            byte high = (byte) (tag >>> 8);
            byte low = (byte) tag;
            // Neither must end the tag, nor begin one.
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
            crc = with(crc, bytes[i]);
        }
        return crc;
    }

    private static int with(int crc, byte next) {
        return ((crc << 8) & 0xFFFF) ^ CRC16[((crc >>> 8) ^ next) & 0xFF];
    }

    /** Takes in four bytes by look-ups that need not wait for each other (Kounavis and Berry 2005, slicing by four). */
    private static int withFour(int crc, int four) {
        int mixed = four ^ (crc << 16);
        return CRC16[768 + (mixed >>> 24)]
                ^ CRC16[512 + ((mixed >>> 16) & 0xFF)]
                ^ CRC16[256 + ((mixed >>> 8) & 0xFF)]
                ^ CRC16[mixed & 0xFF];
    }

    /** Returns whether one of four bytes begins a hash tag. */
    private static boolean hasBrace(int four) {
        int zeroForBrace = four ^ ('{' * 0x01010101);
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
        for (int place = 256; place < table.length; place++) {
            int shorter = table[place - 256];
            table[place] = (char) ((shorter << 8) ^ table[shorter >>> 8]);
        }
        return table;
    }
}
