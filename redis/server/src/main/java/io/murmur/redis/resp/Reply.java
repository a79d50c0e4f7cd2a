package io.murmur.redis.resp;

import io.murmur.spi.timing.WaitRecorder;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A reply to a Redis command. Every type has both a RESP2 and a RESP3 encoding, so commands need not know the
 * connection's protocol version.
 */
public sealed interface Reply {

    Reply OK = new Simple("OK");
    Reply NIL = new Nil();
    Reply NO_REPLY = new NoReply();
    Reply NIL_ARRAY = new NilArray();
    Reply ZERO = new Int(0);
    Reply ONE = new Int(1);
    Reply EMPTY_ARRAY = new Array(List.of());

    /** A simple string: one line without CR or LF. */
    record Simple(String text) implements Reply {}

    /**
     * An error reply.
     *
     * @param text starts with an upper-case code, such as {@code ERR}; line breaks are written as spaces
     * @param isRetryableElsewhere whether the command had no effect and might succeed on another node
     */
    record Failed(String text, boolean isRetryableElsewhere) implements Reply {

        public Failed(String text) {
            this(text, false);
        }
    }

    record Int(long value) implements Reply {}

    /**
     * A bulk string.
     *
     * @param bytes must not be modified
     */
    record Bulk(byte[] bytes) implements Reply {

        public static Bulk of(String text) {
            return new Bulk(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** A null reply. A null bulk string in RESP2. */
    record Nil() implements Reply {}

    /** A null array. Differs from {@link Nil} only in RESP2. */
    record NilArray() implements Reply {}

    record Array(List<? extends Reply> items) implements Reply {}

    /** An unordered set. An array in RESP2. */
    record Distinct(List<? extends Reply> items) implements Reply {}

    /** A map. An array of alternating keys and values in RESP2. */
    record Pairs(List<? extends Map.Entry<? extends Reply, ? extends Reply>> pairs) implements Reply {}

    /** A map. An array of two-element arrays in RESP2. */
    record NestedPairs(Pairs map) implements Reply {

        /** Returns the RESP2 form. */
        public Array asArray() {
            return new Array(map.pairs().stream()
                    .map(pair -> new Array(List.of(pair.getKey(), pair.getValue())))
                    .toList());
        }
    }

    /** An array of arrays. Flattened into one array in RESP2. */
    record Rows(List<? extends List<? extends Reply>> rows) implements Reply {}

    /** A double. A bulk string in RESP2. */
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

    /** A boolean. The integer 1 or 0 in RESP2. */
    record Bool(boolean value) implements Reply {}

    /** An out-of-band push message, such as a pub/sub message. An array in RESP2. */
    record Push(List<? extends Reply> items) implements Reply {}

    /** Several consecutive replies to one command, as for {@code SUBSCRIBE}. */
    record Series(List<? extends Reply> replies) implements Reply {}

    /**
     * An aggregate or string that is too large to build in memory, and is read in parts while it is sent.
     *
     * @param size the total number of items, pairs, rows or bytes in all parts
     */
    record Streamed(long size, Parts parts) implements Reply {}

    /**
     * The parts of a {@link Streamed} reply. They all have the same type: {@link Bulk}, {@link Array},
     * {@link Distinct}, {@link Pairs}, or {@link Rows} with two columns. Confined to the connection's event loop.
     */
    interface Parts {
        boolean hasNext();

        /** Passes the next part, or else a {@link Failed}, to the callback. The first part is available immediately. */
        void next(WaitRecorder waits, Consumer<Reply> callback);

        /** Keeps the remaining parts readable for about a minute. Call it within seconds, and then regularly. */
        void retain();

        /** Estimates the heap size in bytes, without the parts that {@link #next} has passed on. */
        long heapBytes();
    }

    /** Completes a command without sending anything to the client. */
    record NoReply() implements Reply {}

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

    static Array array(Reply... items) {
        return new Array(List.of(items));
    }

    /** Returns an array with one reply for each item. */
    static <T extends @Nullable Object> Array arrayOf(
            Collection<T> items, Function<? super T, ? extends Reply> toReply) {
        return new Array(items.stream().map(toReply).toList());
    }

    static Reply error(String text) {
        return new Failed(text);
    }
}
