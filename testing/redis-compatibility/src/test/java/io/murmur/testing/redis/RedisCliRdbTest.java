package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RedisRelease;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("redis")
class RedisCliRdbTest {

    @Test
    void failsAndNamesTheExportCommand(@TempDir Path folder) throws IOException {
        try (EmbeddedMurmur node = EmbeddedMurmur.start(Map.of("resp.enabled", "true"))) {
            for (RedisRelease release : List.of(RedisRelease.REDIS_7_0, RedisRelease.REDIS_8_8)) {
                String command = "timeout 60 %s -p %d --rdb dump.rdb".formatted(release.cli(), node.redisPort());
                Process process = new ProcessBuilder(command.split(" "))
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .start();

                String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
                assertThat(output.lines().toList()).last().asString().contains("murmur export");
                assertThat(process.onExit().join().exitValue()).isEqualTo(1);
            }
        }
    }
}
