package io.murmur.testing.redis.differential;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * A reply with its exact wire type.
 *
 * @param type the first byte on the wire, or {@link #NULL}
 * @param text the bytes of a scalar in ISO 8859-1; for a null, its form on the wire
 * @param items the elements of an aggregate; for a map, alternating keys and values
 */
record Resp(char type, String text, List<Resp> items) {

    static final char NULL = '_';

    static Resp read(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\r'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            line.append((char) next);
        }
        in.skipNBytes(1);
        char type = line.charAt(0);
        String text = line.substring(1);
        if ("$=*~%".indexOf(type) < 0) {
            return new Resp(type, text, List.of());
        }
        int length = Integer.parseInt(text);
        if (length < 0) {
            return new Resp(NULL, line.toString(), List.of());
        }
        if (type == '$' || type == '=') {
            return new Resp(type, new String(in.readNBytes(length + 2), 0, length, ISO_8859_1), List.of());
        }
        List<Resp> items = new ArrayList<>();
        for (int i = type == '%' ? 2 * length : length; i > 0; i--) {
            items.add(read(in));
        }
        return new Resp(type, "", items);
    }

    boolean isError() {
        return type == '-';
    }

    Resp withText(String replacement) {
        return new Resp(type, replacement, items);
    }

    Resp withItems(List<Resp> replacement) {
        return new Resp(type, text, replacement);
    }

    @Override
    public String toString() {
        return type + text + (items.isEmpty() ? "" : items);
    }
}
