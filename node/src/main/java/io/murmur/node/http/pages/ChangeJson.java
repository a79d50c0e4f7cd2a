package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Utf8;
import io.murmur.model.Marker;
import io.murmur.model.TaggedValue;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/** Lines of JSON that tell of changes to a cache. Bytes that are no UTF-8 stand under {@code keyBase64} and {@code valueBase64}. */
public final class ChangeJson {

    private ChangeJson() {}

    /** Returns the line of a key that has got a value, as the nodes hold it. */
    public static String put(byte[] key, byte[] stored, Instant writtenAt, Optional<Instant> expiresAt) {
        if (Marker.is(stored)) {
            return removed(key);
        }
        if (TaggedValue.isCollection(stored)) {
            return unreadable(key, "this key holds a hash, a set or a list");
        }
        ObjectNode line = with(with(line("put"), "key", key), "value", stored).put("writtenAt", writtenAt.toString());
        expiresAt.ifPresent(expiry -> line.put("expiresAt", expiry.toString()));
        return line.toString();
    }

    /** Returns the line of a key that holds nothing any more. */
    public static String removed(byte[] key) {
        return with(line("removed"), "key", key).toString();
    }

    /** Returns the line of a key whose value cannot be shown. */
    public static String unreadable(byte[] key, String why) {
        return with(line("unreadable"), "key", key).put("why", why).toString();
    }

    /** Returns the line that says that all entries follow, with the name of the reason in lower case. */
    public static String startedOver(Enum<?> reason) {
        return line("started-over")
                .put("reason", reason.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .toString();
    }

    private static ObjectNode line(String change) {
        return JsonNodeFactory.instance.objectNode().put("change", change);
    }

    private static ObjectNode with(ObjectNode line, String name, byte[] bytes) {
        return Utf8.isWellFormed(bytes)
                ? line.put(name, new String(bytes, StandardCharsets.UTF_8))
                : line.put(name + "Base64", bytes);
    }
}
