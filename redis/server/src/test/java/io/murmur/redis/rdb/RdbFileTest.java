package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reads RDB files written by Redis and Valkey. The Redis 7.0.15 file contains all data types, a stream with consumer
 * groups, a function library and two databases.
 */
final class RdbFileTest {

    private static byte[] file(String name) throws IOException {
        try (InputStream file = RdbFileTest.class.getResourceAsStream("/" + name + ".rdb")) {
            return Objects.requireNonNull(file).readAllBytes();
        }
    }

    private static Map<String, Long> read(byte[] file, Map<String, Long> skipped)
            throws IOException, InterruptedException {
        Map<String, Long> keys = new TreeMap<>();
        RdbFile dump = new RdbFile(new ByteArrayInputStream(file), 1 << 20, Long.MAX_VALUE);
        dump.forEach(
                (database, key, value, expiresAtMillis) -> keys.put(
                        database + " " + new String(key, UTF_8) + " "
                                + value.getClass().getSimpleName(),
                        expiresAtMillis),
                (database, part) -> {},
                (database, key, why) -> skipped.put(new String(key, UTF_8) + ": " + why, database));
        skipped.putAll(dump.skippedCounts());
        return keys;
    }

    @Test
    void everyKeyIsRead() throws Exception {
        long never = RedisValue.Field.NEVER;
        Map<String, Long> skipped = new TreeMap<>();
        assertThat(read(file("redis-7.0.15"), skipped))
                .isEqualTo(Map.of(
                        "0 behind Text",
                        never,
                        "0 hash Fields",
                        never,
                        "0 list Elements",
                        never,
                        "0 long Text",
                        never,
                        "0 set Members",
                        never,
                        "0 stream Stream",
                        never,
                        "0 text Text",
                        4_102_444_800_000L,
                        "0 zset SortedMembers",
                        never,
                        "3 other Text",
                        never));
        assertThat(skipped).isEqualTo(Map.of("function libraries", 1L));
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis-7.0.15", "redis-8.8.0"})
    void rejectsCorruptOrTruncatedFile(String name) throws Exception {
        byte[] file = file(name);
        for (int index = 0; index < file.length; index++) {
            byte[] damaged = file.clone();
            damaged[index] ^= 1;
            assertThatThrownBy(() -> read(damaged, new TreeMap<>()))
                    .as("byte " + index)
                    .isInstanceOf(DumpException.class);
            byte[] cut = Arrays.copyOf(file, index);
            assertThatThrownBy(() -> read(cut, new TreeMap<>()))
                    .as("cut at " + index)
                    .isInstanceOf(DumpException.class);
        }
    }

    /** One stream is empty; the other has a consumer group, an entry released by XNACK and an idempotent producer. */
    @Test
    void readsStreamsAndSkipsArraysAndVectorSetsOfRedis88() throws Exception {
        Map<String, Long> skipped = new TreeMap<>();
        assertThat(read(file("redis-8.8.0"), skipped))
                .containsOnlyKeys("0 hash Fields", "0 e Stream", "0 s Stream", "1 text Text");
        assertThat(skipped).isEqualTo(Map.of("arrays", 2L, "module values", 1L));
    }

    @Test
    void readsStreamsOfValkey91() throws Exception {
        Map<String, Long> skipped = new TreeMap<>();
        assertThat(read(file("valkey-9.1.0"), skipped)).containsOnlyKeys("0 hash Fields", "0 s Stream", "1 text Text");
        assertThat(skipped).isEmpty();
    }

    @Test
    void skipsKeyMetadataOfModules() throws Exception {
        String metadata = "\363\1name\2\7\0";
        String file = "REDIS0014" + metadata + "\0\1k\1v\377" + "\0".repeat(Long.BYTES);
        assertThat(read(file.getBytes(ISO_8859_1), new TreeMap<>())).containsOnlyKeys("0 k Text");
    }

    @Test
    void rejectsFileSavedDuringSlotImport() {
        assertThatThrownBy(() -> read("VALKEY080\363".getBytes(ISO_8859_1), new TreeMap<>()))
                .hasMessageContaining("during a slot migration");
    }
}
