package io.murmur.kafka;

import io.murmur.client.Codec;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/**
 * A record's key or value, or a field of one, as a Connect converter returns it.
 *
 * @param schema null if the converter provides no schemas
 */
record ConnectData(@Nullable Schema schema, @Nullable Object value) {

    private static final Codec<Object> JSON = Codec.json(Object.class);
    private static final ConnectData MISSING = new ConnectData(null, null);

    static ConnectData keyOf(SinkRecord record) {
        return new ConnectData(record.keySchema(), record.key());
    }

    static ConnectData valueOf(SinkRecord record) {
        return new ConnectData(record.valueSchema(), record.value());
    }

    /** Returns a field of a struct or a map. A field that does not exist has neither a schema nor a value. */
    ConnectData field(String name) {
        if (value instanceof Struct struct) {
            Field field = struct.schema().field(name);
            // Struct.get would replace NULL with the column's default.
            return field == null ? MISSING : new ConnectData(field.schema(), struct.getWithoutDefault(name));
        }
        return value instanceof Map<?, ?> map ? element(map.get(name)) : MISSING;
    }

    /** Returns the fields of a struct. Other types have none. */
    List<Field> fields() {
        return value instanceof Struct struct ? struct.schema().fields() : List.of();
    }

    /** Returns the name of the logical type, or an empty string. */
    String typeName() {
        return schema == null ? "" : Objects.requireNonNullElse(schema.name(), "");
    }

    /** Encodes a non-null value: bytes unmodified, text, decimals and dates in UTF-8, and everything else as JSON. */
    byte[] bytes() {
        Object plain = Objects.requireNonNull(plain());
        if (plain instanceof BigDecimal decimal) {
            return Codec.string().encode(decimal.toPlainString());
        }
        if (plain instanceof String text) {
            return Codec.string().encode(text);
        }
        return plain instanceof byte[] bytes ? bytes : JSON.encode(plain);
    }

    /**
     * Converts the value to JDK types: decimals to {@link BigDecimal}, dates and times to ISO 8601 text, structs to
     * maps.
     */
    @Nullable
    Object plain() {
        if (value == null) {
            return null;
        }
        return switch (typeName()) {
            case "io.debezium.data.VariableScaleDecimal" -> decimal((Struct) value);
            case Date.LOGICAL_NAME, "io.debezium.time.Date" ->
                LocalDate.ofEpochDay(sinceEpoch(value, ChronoUnit.DAYS).toDays())
                        .toString();
            case Time.LOGICAL_NAME, "io.debezium.time.Time" -> time(value, ChronoUnit.MILLIS);
            case "io.debezium.time.MicroTime" -> time(value, ChronoUnit.MICROS);
            case "io.debezium.time.NanoTime" -> time(value, ChronoUnit.NANOS);
            case Timestamp.LOGICAL_NAME, "io.debezium.time.Timestamp" -> timestamp(value, ChronoUnit.MILLIS);
            case "io.debezium.time.MicroTimestamp" -> timestamp(value, ChronoUnit.MICROS);
            case "io.debezium.time.NanoTimestamp" -> timestamp(value, ChronoUnit.NANOS);
            default -> unwrap();
        };
    }

    private @Nullable Object unwrap() {
        if (value instanceof Struct) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields().forEach(field ->
                    fields.put(field.name(), field(field.name()).plain()));
            return fields;
        }
        if (value instanceof Map<?, ?> map) {
            Map<String, @Nullable Object> entries = new LinkedHashMap<>();
            map.forEach((name, item) ->
                    entries.put(String.valueOf(name), element(item).plain()));
            return entries;
        }
        if (value instanceof List<?> list) {
            List<@Nullable Object> items = new ArrayList<>();
            list.forEach(item -> items.add(element(item).plain()));
            return items;
        }
        if (value instanceof ByteBuffer buffer) {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.duplicate().get(bytes);
            return bytes;
        }
        return value;
    }

    private ConnectData element(@Nullable Object item) {
        return new ConnectData(schema == null ? null : schema.valueSchema(), item);
    }

    private static BigDecimal decimal(Struct struct) {
        int scale = struct.getInt32("scale");
        return new BigDecimal(new BigInteger(struct.getBytes("value")), scale).setScale(Math.max(scale, 0));
    }

    private static String time(Object value, ChronoUnit unit) {
        Duration time = sinceEpoch(value, unit);
        // PostgreSQL allows 24:00:00, and MySQL any duration. LocalTime would wrap around.
        return time.isNegative() || time.toDays() > 0
                ? time.toString()
                : DateTimeFormatter.ISO_LOCAL_TIME.format(LocalTime.MIDNIGHT.plus(time));
    }

    private static String timestamp(Object value, ChronoUnit unit) {
        return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(
                LocalDate.EPOCH.atStartOfDay().plus(sinceEpoch(value, unit)));
    }

    private static Duration sinceEpoch(Object value, ChronoUnit unit) {
        return value instanceof java.util.Date date
                ? Duration.ofMillis(date.toInstant().toEpochMilli())
                : Duration.of(((Number) value).longValue(), unit);
    }
}
