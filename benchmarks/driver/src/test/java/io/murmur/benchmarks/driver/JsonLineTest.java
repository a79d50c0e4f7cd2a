package io.murmur.benchmarks.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonLineTest {

    @Test
    void formatsNumbersStringsAndMaps() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("count", 3);
        fields.put("rate", 1.5);
        fields.put("ratio", 1.0 / 0);
        fields.put("ok", true);
        fields.put("text", "a \"b\" \\ c\nd");
        fields.put("kinds", Map.of("away", 2L));

        assertThat(JsonLine.of(fields))
                .isEqualTo("{\"count\": 3, \"rate\": 1.500, \"ratio\": null, \"ok\": true,"
                        + " \"text\": \"a \\\"b\\\" \\\\ c\\u000ad\", \"kinds\": {\"away\": 2}}");
    }
}
