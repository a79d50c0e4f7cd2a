package io.murmur.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Codec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the translation of records to cache writes. {@code KafkaConnectTest} uses a real worker. */
class RecordMappingTest {

    private static final Map<String, Object> ID = Map.of("id", 7);

    private static RecordMapping plain(String key) {
        return new RecordMapping(KeyTemplate.parse(key), true, false, false);
    }

    private static RecordMapping debezium(String key) {
        return new RecordMapping(KeyTemplate.parse(key), true, true, false);
    }

    private static List<String> states(RecordMapping mapping, Object key, @Nullable Object value) {
        return mapping.states(new SinkRecord("shop", 0, null, key, null, value, 0)).stream()
                .map(state -> text(state.key()) + "=" + text(state.value()))
                .toList();
    }

    private static String text(byte @Nullable [] bytes) {
        return bytes == null ? "gone" : Codec.string().decode(bytes);
    }

    @Test
    void passesTextAndBytesThroughAndDeletesOnTombstone() {
        assertThat(states(plain("<key>"), "a", ByteBuffer.wrap(new byte[] {'x', 'y'}, 1, 1)))
                .containsExactly("a=y");
        assertThat(states(plain("{<topic>}<key.id><key.id>!"), ID, null)).containsExactly("{shop}77!=gone");
    }

    @Test
    void doesNotReplaceNullWithColumnDefault() {
        Schema row = SchemaBuilder.struct()
                .field(
                        "colour",
                        SchemaBuilder.string().optional().defaultValue("red").build())
                .build();
        assertThat(states(plain("<key>"), 1, List.of(new Struct(row)))).containsExactly("1=[{\"colour\":null}]");
    }

    @Test
    void formatsConnectDatesAndTimesAsIsoText() {
        Struct key = new Struct(SchemaBuilder.struct()
                        .field("date", Date.SCHEMA)
                        .field("time", Time.SCHEMA)
                        .field("both", Timestamp.SCHEMA))
                .put("date", Date.toLogical(Date.SCHEMA, -1))
                .put("time", Time.toLogical(Time.SCHEMA, 1500))
                .put("both", Timestamp.toLogical(Timestamp.SCHEMA, -1));
        assertThat(states(plain("<key.date> <key.time> <key.both>"), key, null))
                .containsExactly("1969-12-31 00:00:01.5 1969-12-31T23:59:59.999=gone");
    }

    @Test
    void rejectsChangeEventWithoutEnvelopeSetting() {
        assertThatThrownBy(() -> plain("<key.id>")
                        .states(RecordedEvents.of("DELETE FROM items_index").getFirst()))
                .hasMessageContaining("murmur.envelope=debezium");
    }

    @Test
    void debeziumTombstoneDeletesEntryIdentifiedByRecordKey() {
        assertThat(states(debezium("<key.id>"), ID, null)).containsExactly("7=gone");
        assertThat(states(debezium("<value.id>"), ID, null)).isEmpty();
    }

    @Test
    void reportsMissingFieldAndWrongEnvelope() {
        assertThatThrownBy(() -> states(plain("<key.name>"), ID, "x"))
                .isInstanceOf(DataException.class)
                .hasMessageContaining("no <key.name>");
        assertThatThrownBy(() -> states(debezium("<key>"), ID, "x"))
                .isInstanceOf(DataException.class)
                .hasMessageContaining("not a Debezium change event");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "${id}", "<id>", "<key.>", "<key><"})
    void rejectsInvalidKeyTemplate(String template) {
        assertThatThrownBy(() -> new ConnectorSettings(
                        ConnectorSettings.ofSink(),
                        Map.of("murmur.seeds", "a:1", "murmur.cache", "a", "murmur.key", template)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("<key.FIELD>");
    }
}
