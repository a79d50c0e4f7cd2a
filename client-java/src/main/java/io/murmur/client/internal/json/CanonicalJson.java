package io.murmur.client.internal.json;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Builds the canonical JSON of a key from parser events: no white space, minimal escapes, and sorted properties and
 * sets. Not thread-safe.
 */
final class CanonicalJson {

    /** An open object or array. The prefix is its property name, if it has one, and its opening bracket. */
    private record Container(String prefix, List<String> members) {}

    private final ArrayDeque<Container> open = new ArrayDeque<>(List.of(new Container("", new ArrayList<>())));
    private String pendingName = "";

    void name(String name) {
        pendingName = quoted(name) + ":";
    }

    void string(String text) {
        literal(quoted(text));
    }

    void literal(String json) {
        open.element().members().add(pendingName + json);
        pendingName = "";
    }

    void start(String bracket) {
        open.push(new Container(pendingName + bracket, new ArrayList<>()));
        pendingName = "";
    }

    void end(String bracket, boolean isUnordered) {
        Container container = open.pop();
        if (isUnordered) {
            Collections.sort(container.members());
        }
        literal(container.prefix() + String.join(",", container.members()) + bracket);
    }

    byte[] toBytes() {
        return open.element().members().get(0).getBytes(StandardCharsets.UTF_8);
    }

    private static String quoted(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        text.codePoints().forEach(point -> {
            if (point < ' ' || Character.getType(point) == Character.SURROGATE) {
                quoted.append("\\u%04x".formatted(point));
            } else {
                quoted.append(point == '"' || point == '\\' ? "\\" : "").appendCodePoint(point);
            }
        });
        return quoted.append('"').toString();
    }
}
