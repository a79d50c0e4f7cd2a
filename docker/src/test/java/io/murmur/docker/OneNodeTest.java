package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Testcontainers;
import redis.clients.jedis.Jedis;

/** Runs the {@code docker run} example of {@code README.md}, and connects to its node from the host. */
@Tag("docker")
@Testcontainers(disabledWithoutDocker = true)
class OneNodeTest {

    /** Replaces the example's name of the container and the volume, which may be in use. */
    private static final String NAME = "murmur-test-node";

    @AfterEach
    void removeNode() {
        bash("docker rm --force " + NAME + " && docker volume rm --force " + NAME);
    }

    @Test
    void servesClientsOnTheHost() throws IOException {
        Matcher example =
                Pattern.compile("(?s)```sh\n(docker run .*?)```").matcher(Files.readString(Path.of("README.md")));
        assertThat(example.find()).isTrue();
        bash(example.group(1).replaceAll("(--name|--volume|exec) murmur", "$1 " + NAME));

        try (MurmurClient client = MurmurClient.builder().seed("127.0.0.1:7101").build();
                Jedis redis = new Jedis("127.0.0.1", 6379)) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            cache.put("java", "1");

            assertThat(cache.get("greeting")).contains("hello");
            assertThat(redis.get("java")).isEqualTo("1");
        }
        assertThat(bash("curl -sf http://127.0.0.1:8101/cluster")).contains("127.0.0.1:7101");
    }

    private static String bash(String script) {
        return Shell.run(Path.of("."), Duration.ofMinutes(2), List.of("bash", "-ec", script))
                .orFail();
    }
}
