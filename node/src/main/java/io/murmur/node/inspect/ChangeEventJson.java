package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Utf8;
import io.murmur.model.DataType;
import io.murmur.model.Limits;
import io.murmur.model.PrintableText;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * Renders change-feed events as JSON lines. Keys and values that are not valid UTF-8 appear as {@code keyBase64} and
 * {@code valueBase64}.
 */
public final class ChangeEventJson {

    private ChangeEventJson() {}

    /** Renders a write event. */
    public static String put(byte[] key, TypedValue stored, Instant writtenAt, Optional<Instant> expiresAt) {
        if (stored.isPlaceholder()) {
            return removed(key);
        }
        if (stored.isPagedString()) {
            return unreadable(key, "this key holds a string of more than " + Units.bytes(Limits.VALUE_CEILING_BYTES));
        }
        if (stored.isCollection()) {
            return format(putBytes(line("collection"), "key", key)
                    .put("type", DataType.of(stored).redisName())
                    .put("writtenAt", writtenAt.toString()));
        }
        ObjectNode line = putBytes(putBytes(line("put"), "key", key), "value", stored.bytes())
                .put("writtenAt", writtenAt.toString());
        expiresAt.ifPresent(expiry -> line.put("expiresAt", expiry.toString()));
        return format(line);
    }

    /** Renders the event for a key that no longer has a value. */
    public static String removed(byte[] key) {
        return format(putBytes(line("removed"), "key", key));
    }

    /** Renders the event for a value that cannot be displayed. */
    public static String unreadable(byte[] key, String reason) {
        return format(putBytes(line("unreadable"), "key", key).put("error", reason));
    }

    /** Renders the event that announces a new snapshot of all entries. */
    public static String startedOver(Enum<?> reason) {
        return line("started-over")
                .put("reason", reason.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .toString();
    }

    private static String format(ObjectNode line) {
        return PrintableText.line(line.toString());
    }

    private static ObjectNode line(String change) {
        return JsonNodeFactory.instance.objectNode().put("change", change);
    }

    private static ObjectNode putBytes(ObjectNode line, String name, byte[] bytes) {
        return Utf8.isWellFormed(bytes)
                ? line.put(name, new String(bytes, StandardCharsets.UTF_8))
                : line.put(name + "Base64", bytes);
    }
}
