package io.murmur.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.debezium.connector.postgresql.PostgresConnector;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Verifies that the records in the sink's unit tests are exactly those that Debezium and PostgreSQL produce. */
@Tag("kafka")
@Timeout(180)
class DebeziumRecordingTest {

    private static final Path RECORDING =
            Path.of("../../integrations/kafka-connect/src/test/resources/debezium-events.txt");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Map<String, String> SETTINGS = Map.of(
            "connector.class", PostgresConnector.class.getName(),
            "plugin.name", "pgoutput",
            "database.hostname", "127.0.0.1",
            "database.port", String.valueOf(Postgres.PORT),
            "database.user", "postgres",
            "database.dbname", "postgres",
            "topic.prefix", "shop",
            "skipped.operations", "none",
            "column.exclude.list", ".*[.]padding",
            "poll.interval.ms", "5");

    private final JsonConverter converter = new JsonConverter();
    private final Map<String, JsonNode> schemas = new HashMap<>();
    private final List<String> lines = new ArrayList<>();

    @Test
    void recordingMatchesDebezium() throws Exception {
        converter.configure(Map.of("replace.null.with.default", "false"), false);
        try (Postgres database = new Postgres()) {
            database.execute("CREATE TABLE marker AS SELECT 1 AS id");
            SourceTask debezium = new PostgresConnectorTask();
            debezium.initialize(new FirstStart());
            debezium.start(SETTINGS);
            try {
                recordUntilMarker(debezium);
                for (String line : Files.readAllLines(RECORDING)) {
                    if (line.startsWith("> ")) {
                        lines.add(line);
                        database.execute(line.substring(2) + "; INSERT INTO marker VALUES (1)");
                        recordUntilMarker(debezium);
                    } else if (line.isEmpty() || line.startsWith("#")) {
                        lines.add(line);
                    }
                }
            } finally {
                debezium.stop();
            }
        }
        Path actual = Files.write(Path.of("target", "debezium-events.txt"), lines);
        assertThat(actual)
                .as("to accept the change, copy %s to %s", actual, RECORDING)
                .hasSameTextualContentAs(RECORDING);
    }

    private void recordUntilMarker(SourceTask debezium) throws Exception {
        while (true) {
            for (SourceRecord record : debezium.poll()) {
                if (record.topic().endsWith(".marker")) {
                    return;
                }
                ObjectNode line = JSON.createObjectNode();
                add(line, "key", record.keySchema(), record.key());
                add(line, "value", record.valueSchema(), record.value());
                for (Header header : record.headers()) {
                    if (!header.key().startsWith("__debezium.context.")) {
                        line.withArrayProperty("headers").add(header.key());
                    }
                }
                lines.add("record " + line);
            }
        }
    }

    private void add(ObjectNode line, String part, Schema type, @Nullable Object data) throws IOException {
        if (data == null) {
            return;
        }
        JsonNode converted = JSON.readTree(converter.fromConnectData("", type, data));
        JsonNode schema = converted.get("schema");
        JsonNode payload = converted.get("payload");
        if (part.equals("value")) {
            retainFields(schema, payload, List.of("before", "after", "source", "op"));
            retainFields(schema.at("/fields/2"), payload.get("source"), List.of("connector"));
        }
        if (!schema.equals(schemas.put(part, schema))) {
            lines.add(part + "-schema " + schema);
        }
        line.set(part, payload);
    }

    private static void retainFields(JsonNode schema, JsonNode payload, List<String> names) {
        schema.withArrayProperty("fields")
                .removeIf(field -> !names.contains(field.get("field").asText()));
        ((ObjectNode) payload).retain(names);
    }

    /** The context of a task that has no stored offsets. */
    private static final class FirstStart implements SourceTaskContext, OffsetStorageReader {

        @Override
        public Map<String, String> configs() {
            return SETTINGS;
        }

        @Override
        public OffsetStorageReader offsetStorageReader() {
            return this;
        }

        @Override
        public @Nullable PluginMetrics pluginMetrics() {
            return null;
        }

        @Override
        public <T> @Nullable Map<String, Object> offset(Map<String, T> partition) {
            return null;
        }

        @Override
        public <T> Map<Map<String, T>, Map<String, Object>> offsets(Collection<Map<String, T>> partitions) {
            return Map.of();
        }
    }
}
