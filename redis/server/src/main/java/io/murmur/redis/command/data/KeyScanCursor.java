package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.redis.resp.CommandException;
import java.nio.charset.StandardCharsets;

/**
 * A SCAN position that any node can resume from: a slot and the hash of the last key scanned in it. Encoded as a number
 * below 2^53, because some clients cannot represent larger integers.
 *
 * @param hash the hash of the last key, or 0 at the start of the slot
 */
record KeyScanCursor(int slot, long hash) {

    private static final int HASH_BITS = 39;
    private static final long MASK = (1L << HASH_BITS) - 1;
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /** The prefix of CLUSTERSCAN cursors: a format version and the opening brace of the hash tag. */
    private static final String PREFIX = "m1-{";

    private static final String INVALID = "ERR invalid cursor";

    /** The cursor that starts a scan and signals its end. */
    static final KeyScanCursor ZERO = new KeyScanCursor(0, 0);

    /**
     * Parses a SCAN cursor.
     *
     * @throws CommandException if the cursor is invalid
     */
    static KeyScanCursor parse(byte[] word) {
        String text = new String(word, StandardCharsets.ISO_8859_1);
        check(!text.isEmpty() && text.length() <= 16 && text.chars().allMatch(c -> c >= '0' && c <= '9'), INVALID);
        long number = Long.parseLong(text);
        check(number >>> HASH_BITS < Slots.COUNT, INVALID);
        return new KeyScanCursor((int) (number >>> HASH_BITS), number & MASK);
    }

    /**
     * Parses a CLUSTERSCAN cursor: either 0 or a result of {@link #tagged}.
     *
     * @throws CommandException if the cursor is invalid
     */
    static KeyScanCursor parseTagged(byte[] word) {
        String text = new String(word, StandardCharsets.ISO_8859_1);
        if (text.equals("0")) {
            return ZERO;
        }
        int close = text.lastIndexOf("}-");
        check(text.startsWith(PREFIX) && close >= PREFIX.length(), INVALID);
        KeyScanCursor cursor = parse(text.substring(close + 2).getBytes(StandardCharsets.ISO_8859_1));
        check(cursor.slot == Slots.of(word), INVALID);
        return cursor;
    }

    /**
     * Formats the cursor for CLUSTERSCAN, with a hash tag that lets clients route it to a node that serves its slot.
     */
    String tagged() {
        return equals(ZERO) ? "0" : PREFIX + Tags.BY_SLOT[slot] + "}-" + number();
    }

    /** One hash tag per slot. Tags are alphanumeric, so that any client can handle them as text. */
    private static final class Tags {
        private static final String ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
        static final String[] BY_SLOT = buildTable();

        private static String[] buildTable() {
            String[] tags = new String[Slots.COUNT];
            // Three characters are enough to cover every slot.
            for (int number = 0; number < ALPHABET.length() * ALPHABET.length() * ALPHABET.length(); number++) {
                String tag = "" + character(number) + character(number / ALPHABET.length())
                        + character(number / ALPHABET.length() / ALPHABET.length());
                tags[Slots.of(tag.getBytes(StandardCharsets.ISO_8859_1))] = tag;
            }
            return tags;
        }

        private static char character(int number) {
            return ALPHABET.charAt(number % ALPHABET.length());
        }
    }

    static KeyScanCursor after(Key key) {
        return new KeyScanCursor(key.slot(), hash(key));
    }

    /** Returns the cursor at the start of a slot. */
    static KeyScanCursor at(int slot) {
        return new KeyScanCursor(slot, 0);
    }

    boolean resumesAfter(Key key) {
        return key.slot() == slot && hash(key) == hash;
    }

    /** Returns the high bits of the key's FNV-1a hash, which are the best mixed. Never returns 0. */
    private static long hash(Key key) {
        long hash = FNV_OFFSET;
        for (byte b : key.bytes()) {
            hash = (hash ^ (b & 0xFF)) * FNV_PRIME;
        }
        return Math.max(1, hash >>> (Long.SIZE - HASH_BITS));
    }

    long number() {
        return ((long) slot << HASH_BITS) | hash;
    }
}
