package io.murmur.kafka;

import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/**
 * Template of a cache's keys, as {@code product:<key.id>}. Not with braces, which are hash tags in keys, and variables to Connect.
 *
 * @param parts text and placeholders in turn, text first
 */
record KeyTemplate(List<String> parts) {

    private static final Pattern WHOLE = Pattern.compile("[^<>]*(<(topic|(key|value)(\\.[^.<>]+)*)>[^<>]*)+");

    /** @throws ConfigException when the text is no template */
    static KeyTemplate parse(@Nullable String text) {
        if (text == null || !WHOLE.matcher(text).matches()) {
            throw new ConfigException(
                    ConnectorSettings.KEY,
                    text,
                    "it needs at least one of <key>, <key.FIELD>, <value.FIELD> and <topic>, and no other < or >");
        }
        return new KeyTemplate(List.of(text.split("[<>]")));
    }

    /** Returns whether a key cannot be made without the record's value. */
    boolean needsValue() {
        return IntStream.range(0, parts.size())
                .anyMatch(i -> i % 2 == 1 && parts.get(i).startsWith("value"));
    }

    /**
     * Returns the key of a record.
     *
     * @param value what {@code <value>} stands for
     * @throws DataException when a placeholder stands for nothing
     */
    byte[] fill(SinkRecord record, @Nullable Object value) {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        for (int i = 0; i < parts.size(); i++) {
            key.writeBytes(ConnectData.bytes(i % 2 == 0 ? parts.get(i) : find(parts.get(i), record, value)));
        }
        return key.toByteArray();
    }

    private static Object find(String placeholder, SinkRecord record, @Nullable Object value) {
        String[] path = placeholder.split("\\.");
        Object found = switch (path[0]) {
            case "topic" -> record.topic();
            case "key" -> record.key();
            default -> value;
        };
        for (int i = 1; i < path.length; i++) {
            found = ConnectData.field(found, path[i]);
        }
        if (found == null) {
            throw new DataException(
                    "the record has no <" + placeholder + ">, which " + ConnectorSettings.KEY + " needs");
        }
        return found;
    }
}
