package io.murmur.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.Codec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;

/** Reads the records of real Debezium and PostgreSQL from {@code debezium-events.txt}. */
final class RecordedEvents {

    private static final Codec<JsonNode> JSON = Codec.json(JsonNode.class);

    private RecordedEvents() {}

    /** Returns the records of the first SQL statement that starts with {@code sql}. */
    static List<SinkRecord> of(String sql) {
        return of(sql, true, true);
    }

    static List<SinkRecord> of(String sql, boolean hasKeySchema, boolean hasValueSchema) {
        List<SinkRecord> records = new ArrayList<>();
        String keySchema = "null";
        String valueSchema = "null";
        boolean isSelected = false;
        for (String line : lines()) {
            String content = line.substring(line.indexOf(' ') + 1);
            if (line.startsWith(">")) {
                isSelected = records.isEmpty() && content.startsWith(sql);
            } else if (line.startsWith("key-schema") && hasKeySchema) {
                keySchema = content;
            } else if (line.startsWith("value-schema") && hasValueSchema) {
                valueSchema = content;
            } else if (line.startsWith("record") && isSelected) {
                JsonNode json = JSON.decode(Codec.string().encode(content));
                SchemaAndValue key = convert(keySchema, json.path("key"));
                SchemaAndValue value = convert(valueSchema, json.path("value"));
                SinkRecord record = new SinkRecord(
                        "shop", 0, key.schema(), key.value(), value.schema(), value.value(), records.size());
                json.path("headers").forEach(name -> record.headers().addString(name.asText(), ""));
                records.add(record);
            }
        }
        assertThat(records).as(sql).isNotEmpty();
        return records;
    }

    private static SchemaAndValue convert(String schema, JsonNode payload) {
        if (payload.isMissingNode()) {
            return SchemaAndValue.NULL;
        }
        try (JsonConverter converter = new JsonConverter()) {
            converter.configure(Map.of("replace.null.with.default", "false"), false);
            return converter.toConnectData(
                    "shop", Codec.string().encode("{\"schema\":" + schema + ",\"payload\":" + payload + "}"));
        }
    }

    private static List<String> lines() {
        try {
            return Files.readAllLines(Path.of("src/test/resources/debezium-events.txt"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
