package io.murmur.redis.command.data;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.redis.resp.CommandRefusal;
import java.nio.charset.StandardCharsets;

/**
 * Position of a SCAN, as any node understands it: a slot, and within it behind which key, by a hash of that key. A number below 2^53,
 * since some clients have no greater whole ones.
 *
 * @param hash of a key; 0 at the beginning of the slot
 */
record Cursor(int slot, long hash) {

    private static final int HASH_BITS = 39;
    private static final long MASK = (1L << HASH_BITS) - 1;
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /** What those of CLUSTERSCAN begin with: a mark of their form, and the hash tag. */
    private static final String FORM = "m1-{";

    /** The first, and what is answered behind the last. */
    static final Cursor ZERO = new Cursor(0, 0);

    /**
     * @throws CommandRefusal when these bytes are none
     */
    static Cursor parse(byte[] word) {
        String text = new String(word, StandardCharsets.ISO_8859_1);
        if (text.isEmpty() || text.length() > 16 || !text.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw invalid();
        }
        long number = Long.parseLong(text);
        if (number >>> HASH_BITS >= Slots.COUNT) {
            throw invalid();
        }
        return new Cursor((int) (number >>> HASH_BITS), number & MASK);
    }

    /**
     * Reads one of CLUSTERSCAN: what {@link #tagged} returns, or 0 to begin with.
     *
     * @throws CommandRefusal when these bytes are none
     */
    static Cursor parseTagged(byte[] word) {
        String text = new String(word, StandardCharsets.ISO_8859_1);
        if (text.equals("0")) {
            return ZERO;
        }
        int close = text.lastIndexOf("}-");
        if (!text.startsWith(FORM) || close < FORM.length()) {
            throw invalid();
        }
        Cursor cursor = parse(text.substring(close + 2).getBytes(StandardCharsets.ISO_8859_1));
        if (cursor.slot != Slots.of(word)) {
            throw invalid();
        }
        return cursor;
    }

    /** Returns it with a hash tag of its slot, by which clients find a node that serves it. */
    String tagged() {
        return equals(ZERO) ? "0" : FORM + Tags.OF_SLOTS[slot] + "}-" + number();
    }

    /** Hash tags of letters and digits, which any client can read as text. */
    private static final class Tags {
        private static final String SIGNS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
        static final String[] OF_SLOTS = ofSlots();

        private static String[] ofSlots() {
            String[] tags = new String[Slots.COUNT];
            // Three signs are enough for every slot.
            for (int number = 0; number < SIGNS.length() * SIGNS.length() * SIGNS.length(); number++) {
                String tag = "" + sign(number) + sign(number / SIGNS.length())
                        + sign(number / SIGNS.length() / SIGNS.length());
                tags[Slots.of(tag.getBytes(StandardCharsets.ISO_8859_1))] = tag;
            }
            return tags;
        }

        private static char sign(int number) {
            return SIGNS.charAt(number % SIGNS.length());
        }
    }

    private static CommandRefusal invalid() {
        return new CommandRefusal("ERR invalid cursor");
    }

    static Cursor behind(Key key) {
        return new Cursor(key.slot(), hash(key));
    }

    /** Of this slot's first key; zero when there is no such slot. */
    static Cursor at(int slot) {
        return slot < Slots.COUNT ? new Cursor(slot, 0) : ZERO;
    }

    boolean isBehind(Key key) {
        return key.slot() == slot && hash(key) == hash;
    }

    /** FNV-1a, its highest bits the most mixed. Never 0. */
    private static long hash(Key key) {
        long hash = FNV_OFFSET;
        for (byte one : key.bytes()) {
            hash = (hash ^ (one & 0xFF)) * FNV_PRIME;
        }
        return Math.max(1, hash >>> (Long.SIZE - HASH_BITS));
    }

    long number() {
        return ((long) slot << HASH_BITS) | hash;
    }
}
