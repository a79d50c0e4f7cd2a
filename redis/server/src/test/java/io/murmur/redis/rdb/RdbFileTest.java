package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A dump file that Redis 7.0.15 has written: of all types, with a stream and its groups, a library of functions, and two databases. */
final class RdbFileTest {

    private static byte[] file() throws IOException {
        try (InputStream file = RdbFileTest.class.getResourceAsStream("/redis-7.0.15.rdb")) {
            return Objects.requireNonNull(file).readAllBytes();
        }
    }

    private static Map<String, Long> read(byte[] file, Map<String, Long> left)
            throws IOException, InterruptedException {
        Map<String, Long> keys = new TreeMap<>();
        RdbFile dump = new RdbFile(new ByteArrayInputStream(file), 1 << 20);
        dump.each(
                (database, key, value, expiresAtMillis) -> keys.put(
                        database + " " + new String(key, UTF_8) + " "
                                + value.getClass().getSimpleName(),
                        expiresAtMillis),
                (database, key, why) -> left.put(new String(key, UTF_8) + ": " + why, database));
        left.putAll(dump.left());
        return keys;
    }

    @Test
    void everyKeyIsRead() throws Exception {
        long never = RedisValue.Field.NEVER;
        Map<String, Long> left = new TreeMap<>();
        assertThat(read(file(), left))
                .isEqualTo(Map.of(
                        "0 behind Text", never,
                        "0 hash Fields", never,
                        "0 list Elements", never,
                        "0 long Text", never,
                        "0 set Members", never,
                        "0 text Text", 4_102_444_800_000L,
                        "0 zset SortedMembers", never,
                        "3 other Text", never));
        assertThat(left).isEqualTo(Map.of("streams", 1L, "libraries of functions", 1L));
    }

    @Test
    void aDamagedFileIsRefused() throws Exception {
        byte[] file = file();
        for (int at = 0; at < file.length; at++) {
            byte[] damaged = file.clone();
            damaged[at] ^= 1;
            assertThatThrownBy(() -> read(damaged, new TreeMap<>()))
                    .as("byte " + at)
                    .isInstanceOf(DumpException.class);
            byte[] cut = Arrays.copyOf(file, at);
            assertThatThrownBy(() -> read(cut, new TreeMap<>()))
                    .as("cut at " + at)
                    .isInstanceOf(DumpException.class);
        }
    }
}
