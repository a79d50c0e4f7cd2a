package io.murmur.kafka;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.sink.SinkRecord;

/**
 * A Debezium change event, with checks for values that Debezium may have invented.
 *
 * <p>Unless a table has {@code REPLICA IDENTITY FULL}, PostgreSQL omits most columns of the old row, and large (TOAST)
 * columns of the new row that an update did not change. Debezium substitutes values that look like data. Events do
 * not state the replica identity, so this class infers it. The test resource {@code debezium-events.txt} has examples.
 */
record DebeziumEvent(SinkRecord record) {

    private static final String UNAVAILABLE = "__debezium_unavailable_value";
    private static final String UNAVAILABLE_BASE64 =
            Base64.getEncoder().encodeToString(UNAVAILABLE.getBytes(StandardCharsets.UTF_8));

    /** Debezium sends a primary key update as a delete and an insert. This header marks the insert. */
    private static final String OLD_KEY_HEADER = "__debezium.oldkey";

    /** Matches empty text, and the zero values of JSON, intervals, dates, times, decimals and UUIDs. */
    private static final Pattern ZERO = Pattern.compile("|\\{}|P0Y0M0DT0H0M0S|(1970-01-01|0)[-+0:.TZ]*");

    static boolean isChangeEvent(SinkRecord record) {
        ConnectData value = ConnectData.valueOf(record);
        return value.field("op").value() != null
                && value.field("source").field("connector").value() != null;
    }

    String operation() {
        return String.valueOf(field("op").value());
    }

    ConnectData before() {
        return field("before");
    }

    ConnectData after() {
        return field("after");
    }

    private ConnectData field(String name) {
        return ConnectData.valueOf(record).field(name);
    }

    private boolean isFromPostgres() {
        return "postgresql".equals(field("source").field("connector").value());
    }

    /** Returns whether an encoded row contains Debezium's marker for an omitted text or binary column. */
    static boolean hasUnavailableMarker(byte[] row) {
        String json = new String(row, StandardCharsets.UTF_8);
        return json.contains(UNAVAILABLE) || json.contains(UNAVAILABLE_BASE64);
    }

    /**
     * Returns whether PostgreSQL may have omitted columns of the new row in a way that {@link #hasUnavailableMarker}
     * cannot detect.
     */
    boolean mayLackNewColumns() {
        if (!isFromPostgres()) {
            return false;
        }
        if (!operation().equals("u")) {
            return record.headers().lastWithName(OLD_KEY_HEADER) != null;
        }
        // Debezium copies an omitted column from the old row, if the old row has it.
        ConnectData before = before();
        return before.value() == null
                || (!hasOldNullableColumn()
                        && before.fields().stream()
                                .filter(column -> !column.schema().type().isPrimitive()
                                        || column.schema().type() == Schema.Type.BYTES)
                                .anyMatch(column -> mayBeSubstitute(before.field(column.name()))));
    }

    /**
     * Returns whether the old row, or the record key of a delete, may contain placeholder values for columns that
     * PostgreSQL omitted.
     */
    boolean mayLackOldColumns() {
        if (!isFromPostgres() || hasOldNullableColumn()) {
            return false;
        }
        ConnectData key = ConnectData.keyOf(record);
        if (key.fields().isEmpty()) {
            return true;
        }
        // Assume that an old row is complete if it has the primary key and another column. This is wrong only if the
        // replica identity is an index that extends the primary key. An update that lacks the old primary key arrives
        // as a delete.
        ConnectData before = before();
        return operation().equals("d")
                && (mayBeSubstitute(key)
                        || before.fields().stream()
                                .filter(column -> key.field(column.name()).schema() == null)
                                .allMatch(column -> mayBeSubstitute(before.field(column.name()))));
    }

    /**
     * Returns whether the old row has a non-default value in a nullable column. That proves that the row is complete,
     * because only {@code REPLICA IDENTITY FULL} includes such columns.
     */
    private boolean hasOldNullableColumn() {
        ConnectData before = before();
        return before.fields().stream()
                .anyMatch(column -> column.schema().isOptional() && !isNullOrDefault(before.field(column.name())));
    }

    /**
     * Returns whether a value may be, or contain, Debezium's placeholder for an omitted column: null, the column's
     * default, zero or an empty value.
     */
    static boolean mayBeSubstitute(ConnectData data) {
        if (isNullOrDefault(data)) {
            return true;
        }
        Object plain = data.plain();
        if (plain instanceof Map<?, ?> map) {
            return map.isEmpty() || data.fields().stream().anyMatch(field -> mayBeSubstitute(data.field(field.name())));
        }
        return (plain instanceof Number number && number.doubleValue() == 0)
                || (plain instanceof String text && ZERO.matcher(text).matches())
                || (plain instanceof byte[] bytes && Arrays.equals(bytes, new byte[bytes.length]))
                || (plain instanceof List<?> list && list.isEmpty())
                || Boolean.FALSE.equals(plain);
    }

    private static boolean isNullOrDefault(ConnectData data) {
        Schema schema = data.schema();
        return data.value() == null
                || (schema != null
                        && schema.defaultValue() != null
                        && Objects.deepEquals(data.plain(), new ConnectData(schema, schema.defaultValue()).plain()));
    }
}
