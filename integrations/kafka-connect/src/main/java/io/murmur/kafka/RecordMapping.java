package io.murmur.kafka;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/**
 * Translates records into cache writes. Stateless.
 *
 * @param refreshes whether values are stored; otherwise keys are deleted
 * @param isDebezium whether values are {@linkplain DebeziumEvent change events}
 * @param trustsOldValues whether old column values are used even if they look like substitutes
 */
record RecordMapping(KeyTemplate template, boolean refreshes, boolean isDebezium, boolean trustsOldValues) {

    /**
     * A key and the value to write to it.
     *
     * @param value null when the key is to be deleted
     */
    record KeyState(byte[] key, byte @Nullable [] value) {}

    static RecordMapping of(ConnectorSettings settings) {
        return new RecordMapping(
                KeyTemplate.parse(settings.getString(ConnectorSettings.KEY)),
                settings.getString(ConnectorSettings.MODE).equals("refresh"),
                settings.getString(ConnectorSettings.ENVELOPE).equals("debezium"),
                settings.getString(ConnectorSettings.UNCERTAIN_KEYS).equals("trust"));
    }

    /** Returns whether a record says that its table was truncated. */
    boolean clears(SinkRecord record) {
        return isDebezium && new DebeziumEvent(record).operation().equals("t");
    }

    /**
     * Returns the writes for a record, in order.
     *
     * @throws DataException if the record does not match the settings, or its cache keys are uncertain
     */
    List<KeyState> states(SinkRecord record) {
        ConnectData value = ConnectData.valueOf(record);
        if (value.value() == null) {
            // Debezium's preceding event has deleted the key, unless the topic was compacted.
            return isDebezium && template.uses("value")
                    ? List.of()
                    : List.of(new KeyState(template.fill(record, value), null));
        }
        if (DebeziumEvent.isChangeEvent(record) != isDebezium) {
            throw new DataException(
                    isDebezium
                            ? "the value is not a Debezium change event; check value.converter and transforms, or set "
                                    + ConnectorSettings.ENVELOPE + "=none"
                            : "the value is a Debezium change event; set " + ConnectorSettings.ENVELOPE + "=debezium");
        }
        return isDebezium
                ? eventStates(new DebeziumEvent(record)).toList()
                : List.of(new KeyState(template.fill(record, value), refreshes ? value.bytes() : null));
    }

    private Stream<KeyState> eventStates(DebeziumEvent event) {
        return switch (event.operation()) {
            case "c", "r" -> newRow(event);
            case "u" -> template.uses("value") ? Stream.concat(oldRow(event), newRow(event)) : newRow(event);
            case "d" -> oldRow(event);
            case "t", "m" -> Stream.empty();
            default -> throw new DataException("the change event has the unknown operation " + event.operation());
        };
    }

    private Stream<KeyState> oldRow(DebeziumEvent event) {
        if (event.before().value() == null && template.uses("value")) {
            throw new DataException(
                    "the event lacks the old row; give the table REPLICA IDENTITY FULL, or use only <key.FIELD> in "
                            + ConnectorSettings.KEY);
        }
        Stream<KeyState> deletion = rowState(event.record(), event.before(), null);
        if (!trustsOldValues && event.mayLackOldColumns()) {
            template.resolve(event.record(), event.before()).forEach((placeholder, column) -> {
                if (DebeziumEvent.mayBeSubstitute(column)) {
                    throw new DataException("the old value of <" + placeholder
                            + "> is null, empty, zero or the column's default, which Debezium also sends for a column"
                            + " that PostgreSQL omitted; give the table REPLICA IDENTITY FULL, or, if the replica"
                            + " identity already includes the column, set " + ConnectorSettings.UNCERTAIN_KEYS
                            + "=trust");
                }
            });
        }
        return deletion;
    }

    private Stream<KeyState> newRow(DebeziumEvent event) {
        ConnectData row = event.after();
        byte[] value = refreshes && row.value() != null && !event.mayLackNewColumns() ? row.bytes() : null;
        return rowState(event.record(), row, value == null || DebeziumEvent.hasUnavailableMarker(value) ? null : value);
    }

    /** Returns the write for a row, or none if a column of its cache key is NULL. */
    private Stream<KeyState> rowState(SinkRecord record, ConnectData row, byte @Nullable [] value) {
        requireSchema("value", record.value());
        if (template.uses("key")) {
            if (record.key() == null) {
                throw new DataException(
                        "the event has no key; give the table a primary key, or use only <value.FIELD> in "
                                + ConnectorSettings.KEY);
            }
            requireSchema("key", record.key());
        }
        boolean hasNullColumn = template.resolve(record, row).values().stream()
                .anyMatch(column -> column.schema() != null && column.value() == null);
        return hasNullColumn ? Stream.empty() : Stream.of(new KeyState(template.fill(record, row), value));
    }

    private static void requireSchema(String part, Object data) {
        if (!(data instanceof Struct)) {
            throw new DataException(
                    "the event's " + part + " is not a struct with a schema, so its column types are unknown;"
                            + " give Debezium and this connector a converter with schemas, such as JsonConverter with "
                            + part + ".converter.schemas.enable=true");
        }
    }
}
