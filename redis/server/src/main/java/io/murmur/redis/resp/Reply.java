package io.murmur.redis.resp;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * Answer of a command. Each has a form in RESP3 and one in RESP2; which of them is written depends on what the connection speaks, and no
 * command has to know.
 */
public sealed interface Reply {

    Reply OK = new Simple("OK");
    Reply NIL = new Nil();
    Reply SILENCE = new Silence();
    Reply NIL_ITEMS = new NilItems();
    Reply ZERO = new Int(0);
    Reply ONE = new Int(1);
    Reply NONE = new Items(List.of());

    /** A status in one line, without carriage return and line feed. */
    record Simple(String text) implements Reply {}

    /**
     * That it failed.
     *
     * @param text begins with a code in capitals, as {@code ERR}; line breaks are written as spaces
     * @param mayDoElsewhere whether nothing was done, and another node may be able to do it
     */
    record Failed(String text, boolean mayDoElsewhere) implements Reply {

        public Failed(String text) {
            this(text, false);
        }
    }

    record Int(long value) implements Reply {}

    /**
     * A string of bytes.
     *
     * @param bytes not to be changed
     */
    record Bulk(byte[] bytes) implements Reply {

        public static Bulk of(String text) {
            return new Bulk(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** No value. */
    record Nil() implements Reply {}

    /** No array: other than {@link Nil} in RESP2 only. */
    record NilItems() implements Reply {}

    record Items(List<? extends Reply> items) implements Reply {}

    /** Items of which no two are equal, in no order; an array in RESP2. */
    record Distinct(List<? extends Reply> items) implements Reply {}

    /** Keys and values; in RESP2 an array with both in turn. */
    record Pairs(List<? extends Map.Entry<? extends Reply, ? extends Reply>> pairs) implements Reply {}

    /** Items that belong together in rows; in RESP2 one behind another. */
    record Rows(List<? extends List<? extends Reply>> rows) implements Reply {}

    /** In RESP2 a string. */
    record Real(double value) implements Reply {
        /** Formats a number as Redis does. The text parses back to the same double. */
        public static String text(double value) {
            return DoubleFormat.format(value);
        }
    }

    /** A floating-point number with more digits than a double has. A string in RESP2. */
    record Decimal(String text) implements Reply {}

    /** An integer of any size. A string in RESP2. */
    record BigNumber(String text) implements Reply {}

    /** In RESP2 1 or 0. */
    record Truth(boolean value) implements Reply {}

    /** What was not asked for, as a message of a channel; in RESP2 an array. */
    record Push(List<? extends Reply> items) implements Reply {}

    /** Several answers to one command, one behind another. */
    record Series(List<? extends Reply> replies) implements Reply {}

    /** Nothing at all is written. */
    record Silence() implements Reply {}

    /**
     * Text for display. A string in RESP2.
     *
     * @param format three characters, such as {@code txt} or {@code mkd}
     */
    record Verbatim(String format, String text) implements Reply {
        public Verbatim(String text) {
            this("txt", text);
        }
    }

    static Reply number(long value) {
        return value == 0 ? ZERO : value == 1 ? ONE : new Int(value);
    }

    static Reply bulk(String text) {
        return Bulk.of(text);
    }

    static Reply error(String text) {
        return new Failed(text);
    }
}
