package io.murmur.benchmarks.loads;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses RESP2 and RESP3 replies as their bytes arrive. Integers become a {@code Long}, aggregates a {@code List}, null
 * {@link Replies#NIL}, and everything else a {@code String}. Not thread-safe.
 */
final class RespParser {

    /** A message that the server has sent without a request. */
    record Push(List<Object> elements) {}

    private record Aggregate(List<Object> elements, int size, boolean isPush) {}

    private final Deque<Aggregate> open = new ArrayDeque<>();

    /**
     * Consumes a heap buffer up to the end of the next reply, and returns that or null if it is incomplete.
     *
     * @throws IOException if the reply is an error or contains one
     */
    @Nullable
    Object next(ByteBuffer in) throws IOException {
        for (Object item = token(in); item != null; item = token(in)) {
            Object whole = add(item);
            if (whole != null) {
                return whole;
            }
        }
        return null;
    }

    /** Returns the reply that a token completes, if any. */
    private @Nullable Object add(Object token) {
        if (token instanceof Aggregate aggregate) {
            open.push(aggregate);
        } else if (open.isEmpty()) {
            return token;
        } else {
            open.element().elements().add(token);
        }
        if (open.element().elements().size() < open.element().size()) {
            return null;
        }
        Aggregate full = open.pop();
        return add(full.isPush() ? new Push(full.elements()) : full.elements());
    }

    private static @Nullable Object token(ByteBuffer in) throws IOException {
        int start = in.position();
        int end = start;
        while (end < in.limit() && in.get(end) != '\n') {
            end++;
        }
        if (end == in.limit()) {
            return null;
        }
        String line = text(in, start + 1, end - start - 2);
        in.position(end + 1);
        byte type = in.get(start);
        return switch (type) {
            case '+', ',', '#' -> line;
            case ':' -> Long.valueOf(line);
            case '_' -> Replies.NIL;
            case '$', '=' -> bulk(in, start, Integer.parseInt(line));
            case '*', '~', '>', '%' -> {
                int size = Integer.parseInt(line) * (type == '%' ? 2 : 1);
                yield size < 0 ? Replies.NIL : new Aggregate(new ArrayList<>(size), size, type == '>');
            }
            default -> throw new IOException("the server replied " + (char) type + line);
        };
    }

    private static @Nullable Object bulk(ByteBuffer in, int start, int length) {
        if (length < 0) {
            return Replies.NIL;
        }
        if (in.remaining() < length + 2) {
            in.position(start);
            return null;
        }
        String value = text(in, in.position(), length);
        in.position(in.position() + length + 2);
        return value;
    }

    private static String text(ByteBuffer in, int from, int length) {
        return new String(in.array(), in.arrayOffset() + from, length, ISO_8859_1);
    }
}
