package io.murmur.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the IDE metadata that the build generates from {@link MurmurProperties}. */
class PropertyMetadataTest {

    @Test
    void everyPropertyIsDescribedForIdesAndInTheGuide() throws IOException {
        JsonNode metadata =
                new ObjectMapper().readTree(new File("target/classes/META-INF/spring-configuration-metadata.json"));
        String guide = Files.readString(Path.of("../../docs/guides/spring.md"));
        Map<String, String> defaults = new HashMap<>();
        for (JsonNode property : metadata.get("properties")) {
            String name = property.get("name").asText();
            defaults.put(name, property.path("defaultValue").asText());

            assertThat(property.path("description").asText()).as(name).isNotBlank();
            assertThat(guide).containsPattern("[`.]" + name.substring(name.lastIndexOf('.') + 1) + "[`=]");
        }
        assertThat(defaults)
                .containsEntry("spring.murmur.timeout", "1s")
                .containsEntry("spring.murmur.defaults.serializer", "json");
    }
}
