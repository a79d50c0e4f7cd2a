package io.murmur.scenarios.redis;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A RESP2 reply as a client sees it.
 *
 * @param type the first character of the encoding
 * @param text the string, number or error, or the length of an array. Null for nil
 */
record RedisReply(char type, @Nullable String text, List<RedisReply> items) {

    /** Returns the next reply, or null if it is incomplete. Strings must have no line breaks. */
    static @Nullable RedisReply parse(Iterator<String> lines) {
        if (!lines.hasNext()) {
            return null;
        }
        String line = lines.next();
        char type = line.charAt(0);
        if (line.equals("$-1") || line.equals("*-1")) {
            return new RedisReply(type, null, List.of());
        }
        if (type == '$') {
            return lines.hasNext() ? new RedisReply(type, lines.next(), List.of()) : null;
        }
        List<RedisReply> items = new ArrayList<>();
        while (type == '*' && items.size() < Integer.parseInt(line.substring(1))) {
            RedisReply item = parse(lines);
            if (item == null) {
                return null;
            }
            items.add(item);
        }
        return new RedisReply(type, line.substring(1), items);
    }

    boolean isError() {
        return type == '-';
    }

    boolean isNil() {
        return text == null;
    }

    @Override
    public String toString() {
        return text == null ? "nil" : type == '*' ? items.toString() : text;
    }
}
