package io.murmur.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Codec;
import java.util.List;
import org.apache.kafka.connect.sink.SinkRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the writes for {@linkplain RecordedEvents recorded change events} in refresh mode. */
class DebeziumMappingTest {

    /** Returns {@code -KEY} for each deletion and {@code KEY=VALUE} for each put, without JSON's quotes. */
    private static String writes(String template, List<SinkRecord> records) {
        RecordMapping mapping = new RecordMapping(KeyTemplate.parse(template), true, true, false);
        return String.join(
                " ",
                records.stream()
                        .flatMap(record -> mapping.states(record).stream())
                        .map(state -> state.value() == null
                                ? "-" + text(state.key())
                                : text(state.key()) + "=" + text(state.value()))
                        .distinct()
                        .toList());
    }

    private static String text(byte[] bytes) {
        return Codec.string().decode(bytes).replace("\"", "");
    }

    @ParameterizedTest
    @CsvSource({
        "UPDATE large_default SET stock, -7",
        "UPDATE large_default SET id, -7 -8",
        "UPDATE large_index SET stock, -7",
        "UPDATE large_text SET stock, -7"
    })
    void invalidatesRowWithOmittedLargeColumns(String sql, String expected) {
        assertThat(writes("<key.id>", RecordedEvents.of(sql))).isEqualTo(expected);
    }

    @Test
    void storesUnchangedLargeColumnsWithFullReplicaIdentity() {
        assertThat(writes("<key.id>", RecordedEvents.of("UPDATE large_full")))
                .isEqualTo("7={id:7,stock:2,ints:[1,2],uuids:[d41d8cd9-8f00-b204-e980-0998ecf8427e],reals:[1.0,2.0],"
                        + "flags:[true,false,true,false,true],times:[2024-02-29T10:00:00.000000Z]}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        UPDATE items_full SET alias = NULL  | <value.alias>          | -pen
        UPDATE items_full SET sku           | <value.sku>            | -A B={id:7,sku:B,alias:null,region:us}
        UPDATE items_full SET sku           | <value.alias>          | ''
        DELETE FROM items_full              | <value.sku>            | -B
        DELETE FROM items_full              | <value.alias>          | ''
        DELETE FROM items_full WHERE id = 0 | <key.id>:<value.sku>   | -0:
        DELETE FROM items_default           | <topic>:<key.id>       | -shop:7
        DELETE FROM items_index             | <value.sku>            | -B
        INSERT INTO keyless                 | <value.sku>            | A={sku:A}
        INSERT INTO rates                   | <key.amount>/<key.day> | 1200/2024-02-29={amount:1200,day:2024-02-29}
        DELETE FROM rates                   | <key>                  | -{amount:1200,day:2024-02-29}
        """)
    void mapsEventsWithReliableKeyColumns(String sql, String template, String expected) {
        assertThat(writes(template, RecordedEvents.of(sql))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        DELETE FROM items_default             | <value.sku>    | old value of <value.sku>
        DELETE FROM items_default             | <value.alias>  | old value of <value.alias>
        DELETE FROM items_default             | <value.region> | old value of <value.region>
        UPDATE items_default SET alias = NULL | <value.alias>  | lacks the old row
        DELETE FROM items_index               | <key.id>       | old value of <key.id>
        DELETE FROM items_index               | <key>          | old value of <key>
        DELETE FROM items_index               | <value.region> | old value of <value.region>
        UPDATE items_index SET sku            | <key.id>       | old value of <key.id>
        DELETE FROM types                     | <value.day>    | old value of <value.day>
        INSERT INTO keyless                   | <key>          | give the table a primary key
        INSERT INTO items_full                | <value.typo>   | has no <value.typo>
        INSERT INTO types                     | <value.ratio>  | has the type float
        INSERT INTO types                     | <value>        | <value.ratio> has the type float
        INSERT INTO types                     | <value.span>   | io.debezium.time.MicroDuration
        INSERT INTO types                     | <value.bits>   | io.debezium.data.Bits
        """)
    void rejectsEventsWithUnreliableKeyColumns(String sql, String template, String message) {
        assertThatThrownBy(() -> writes(template, RecordedEvents.of(sql))).hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource({
        "fixed, 0.00000010",
        "free, -1.5",
        "day, 1969-12-31",
        "days, [2024-02-29]",
        "micros, 2024-02-29T10:00:00.000001",
        "millis, 2024-02-29T10:00:00",
        "zoned, 2024-02-29T10:00:00.000000Z",
        "clock, 10:00:00.5",
        "midnight, PT24H",
        "uid, d41d8cd9-8f00-b204-e980-0998ecf8427e",
        "flag, true",
        "raw, abc",
        "padded, 'a  '"
    })
    void formatsKeyColumnsAsDocumented(String column, String expected) {
        assertThat(writes("<value." + column + ">", RecordedEvents.of("INSERT INTO types")))
                .startsWith(expected + "=");
    }

    @Test
    void recognizesOmittedColumnPlaceholderOfEachType() {
        ConnectData before =
                new DebeziumEvent(RecordedEvents.of("DELETE FROM types").getFirst()).before();
        assertThat(before.fields())
                .map(field -> field.name())
                .filteredOn(name -> !DebeziumEvent.mayBeSubstitute(before.field(name)))
                .containsExactly("id");
    }

    @Test
    void rejectsEventsWithoutSchemas() {
        assertThatThrownBy(() -> writes("<key.day>", RecordedEvents.of("INSERT INTO rates", false, true)))
                .hasMessageContaining("key.converter.schemas.enable=true");
        assertThatThrownBy(() -> writes("<value.day>", RecordedEvents.of("INSERT INTO rates", true, false)))
                .hasMessageContaining("value.converter.schemas.enable=true");
    }
}
