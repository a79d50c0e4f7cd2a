package io.murmur.kafka;

import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/**
 * A template for cache keys, such as {@code product:<key.id>}. It uses angle brackets because braces mean hash tags in
 * keys, and variables in Connect.
 *
 * @param parts alternating literal text and placeholders, starting with text
 */
record KeyTemplate(List<String> parts) {

    private static final Pattern WHOLE = Pattern.compile("[^<>]*(<(topic|(key|value)(\\.[^.<>]+)*)>[^<>]*)+");

    /** Parses a template, or throws a {@link ConfigException} if it is invalid. */
    static KeyTemplate parse(@Nullable String text) {
        if (text == null || !WHOLE.matcher(text).matches()) {
            throw new ConfigException(
                    ConnectorSettings.KEY,
                    text,
                    "it needs at least one of <key>, <key.FIELD>, <value.FIELD> and <topic>, and no other < or >");
        }
        return new KeyTemplate(List.of(text.split("[<>]")));
    }

    /** Returns whether this template refers to the given part of a Kafka record, {@code "key"} or {@code "value"}. */
    boolean uses(String part) {
        return placeholders().anyMatch(placeholder -> placeholder.startsWith(part));
    }

    /** Returns the data of each placeholder, with {@code value} as the data of {@code <value>}. */
    Map<String, ConnectData> resolve(SinkRecord record, ConnectData value) {
        Map<String, ConnectData> resolved = new LinkedHashMap<>();
        placeholders().forEach(placeholder -> resolved.put(placeholder, find(placeholder, record, value)));
        return resolved;
    }

    /**
     * Returns the cache key of a record, with {@code value} as the data of {@code <value>}.
     *
     * @throws DataException if a placeholder's data is missing or has a type that is unsuitable for keys
     */
    byte[] fill(SinkRecord record, ConnectData value) {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        for (int i = 0; i < parts.size(); i++) {
            String part = parts.get(i);
            key.writeBytes(
                    i % 2 == 0 ? part.getBytes(StandardCharsets.UTF_8) : encode(part, find(part, record, value)));
        }
        return key.toByteArray();
    }

    private Stream<String> placeholders() {
        return IntStream.range(0, parts.size() / 2).mapToObj(i -> parts.get(2 * i + 1));
    }

    private static ConnectData find(String placeholder, SinkRecord record, ConnectData value) {
        String[] path = placeholder.split("\\.");
        ConnectData found = switch (path[0]) {
            case "topic" -> new ConnectData(null, record.topic());
            case "key" -> ConnectData.keyOf(record);
            default -> value;
        };
        for (int i = 1; i < path.length; i++) {
            found = found.field(path[i]);
        }
        return found;
    }

    private static byte[] encode(String placeholder, ConnectData data) {
        if (data.value() == null) {
            throw new DataException(
                    "the record has no <" + placeholder + ">, which " + ConnectorSettings.KEY + " needs");
        }
        requireKeyType(placeholder, data);
        return data.bytes();
    }

    /** Rejects types that an application would format differently, so that its keys would never be invalidated. */
    private static void requireKeyType(String placeholder, ConnectData data) {
        Object plain = data.plain();
        if (plain instanceof String || plain instanceof BigDecimal) {
            return;
        }
        boolean isFloat = plain instanceof Double || plain instanceof Float;
        if (isFloat || data.typeName().startsWith("io.debezium.")) {
            throw new DataException("<" + placeholder + "> has the type " + (isFloat ? "float" : data.typeName())
                    + ", which has no standard format in a key; use another field in " + ConnectorSettings.KEY
                    + ", or leave Debezium's decimal.handling.mode and time.precision.mode at their defaults");
        }
        data.fields().forEach(field -> requireKeyType(placeholder + "." + field.name(), data.field(field.name())));
    }
}
