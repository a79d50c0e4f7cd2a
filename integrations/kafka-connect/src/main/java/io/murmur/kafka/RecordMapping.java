package io.murmur.kafka;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/**
 * Rule of what a record does to a cache. Pure.
 *
 * @param refreshes whether values are put; else keys are deleted
 * @param isDebezium whether values are change events, with a row {@code before} and {@code after}
 */
record RecordMapping(KeyTemplate template, boolean refreshes, boolean isDebezium) {

    /** Stands for a long column that an update has not changed, and that PostgreSQL therefore does not send. */
    private static final String UNAVAILABLE = "__debezium_unavailable_value";

    /** The same in a column of bytes. */
    private static final String UNAVAILABLE_BYTES =
            Base64.getEncoder().encodeToString(UNAVAILABLE.getBytes(StandardCharsets.UTF_8));

    /** @param value null when the key is to be deleted */
    record KeyState(byte[] key, byte @Nullable [] value) {}

    static RecordMapping of(ConnectorSettings settings) {
        return new RecordMapping(
                KeyTemplate.parse(settings.getString(ConnectorSettings.KEY)),
                settings.getString(ConnectorSettings.MODE).equals("refresh"),
                settings.getString(ConnectorSettings.ENVELOPE).equals("debezium"));
    }

    /** Returns whether a record says that its table was truncated. */
    boolean clears(SinkRecord record) {
        return isDebezium && "t".equals(ConnectData.field(record.value(), "op"));
    }

    /**
     * Returns what keys are to hold, in this order.
     *
     * @throws DataException when the record does not fit the settings
     */
    List<KeyState> states(SinkRecord record) {
        Object value = record.value();
        if (!isDebezium) {
            return List.of(state(record, value));
        }
        if (value == null) {
            // The event before it has deleted the key, unless the topic was compacted.
            return template.needsValue() ? List.of() : List.of(state(record, null));
        }
        return switch (String.valueOf(ConnectData.field(value, "op"))) {
            case "c", "r" -> List.of(state(record, ConnectData.field(value, "after")));
            case "u" -> List.of(former(record), state(record, ConnectData.field(value, "after")));
            case "d" -> List.of(former(record));
            case "t", "m" -> List.of();
            default ->
                throw new DataException("this is no change event of Debezium; check the value converter, or set "
                        + ConnectorSettings.ENVELOPE + "=none");
        };
    }

    /** An update may give a row another key. */
    private KeyState former(SinkRecord record) {
        Object before = ConnectData.field(record.value(), "before");
        if (before == null && template.needsValue()) {
            throw new DataException("the event lacks the row as it was; use <key.FIELD> in " + ConnectorSettings.KEY
                    + ", or give the table REPLICA IDENTITY FULL");
        }
        return new KeyState(template.fill(record, before), null);
    }

    private KeyState state(SinkRecord record, @Nullable Object row) {
        byte[] value = refreshes && row != null ? ConnectData.bytes(row) : null;
        return new KeyState(template.fill(record, row), value != null && isWhole(value) ? value : null);
    }

    private boolean isWhole(byte[] row) {
        return !isDebezium
                || Stream.of(UNAVAILABLE, UNAVAILABLE_BYTES)
                        .noneMatch(new String(row, StandardCharsets.UTF_8)::contains);
    }
}
