package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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

    /** Returns the expiry time of each key, and collects the rejected keys and the first lines of libraries. */
    private static Map<String, Long> read(byte[] file, List<String> others) throws IOException, InterruptedException {
        Map<String, Long> keys = new TreeMap<>();
        new RdbFile(new ByteArrayInputStream(file), 1 << 20, Long.MAX_VALUE).forEach(new RdbFile.Handler() {
            @Override
            public void value(RdbFile.Entry entry, RedisValue value) {
                String type = value.getClass().getSimpleName();
                keys.put(entry.database() + " " + new String(entry.key(), UTF_8) + " " + type, entry.expiresAtMillis());
            }

            @Override
            public void rejected(RdbFile.Entry entry, String reason) {
                others.add(reason.replace(", which Murmur does not support", ""));
            }

            @Override
            public void library(byte[] code) {
                others.add(new String(code, UTF_8).lines().findFirst().orElseThrow());
            }
        });
        return keys;
    }

    @Test
    void everyKeyIsRead() throws Exception {
        long never = RedisValue.Field.NEVER;
        List<String> others = new ArrayList<>();
        assertThat(read(file("redis-7.0.15"), others))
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
        assertThat(others).singleElement().asString().startsWith("#!lua name=");
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis-7.0.15", "redis-8.8.0"})
    void rejectsCorruptOrTruncatedFile(String name) throws Exception {
        byte[] file = file(name);
        for (int index = 0; index < file.length; index++) {
            byte[] damaged = file.clone();
            damaged[index] ^= 1;
            assertThatThrownBy(() -> read(damaged, new ArrayList<>()))
                    .as("byte " + index)
                    .isInstanceOf(DumpException.class);
            byte[] cut = Arrays.copyOf(file, index);
            assertThatThrownBy(() -> read(cut, new ArrayList<>()))
                    .as("cut at " + index)
                    .isInstanceOf(DumpException.class);
        }
    }

    /** One stream is empty; the other has a consumer group, an entry released by XNACK and an idempotent producer. */
    @Test
    void readsStreamsAndRejectsArraysAndVectorSetsOfRedis88() throws Exception {
        List<String> others = new ArrayList<>();
        assertThat(read(file("redis-8.8.0"), others))
                .containsOnlyKeys("0 hash Fields", "0 e Stream", "0 s Stream", "1 text Text");
        assertThat(others).containsExactlyInAnyOrder("an array", "an array", "a module value");
    }

    @Test
    void readsStreamsOfValkey91() throws Exception {
        List<String> others = new ArrayList<>();
        assertThat(read(file("valkey-9.1.0"), others)).containsOnlyKeys("0 hash Fields", "0 s Stream", "1 text Text");
        assertThat(others).isEmpty();
    }

    /** Each file is the snapshot that a master in cluster mode has sent to a replica. */
    @ParameterizedTest
    @ValueSource(strings = {"redis-7.0", "redis-7.2", "redis-8.8.0", "valkey-9.1.0"})
    void readsSnapshotsOfClusterMode(String release) throws Exception {
        List<String> others = new ArrayList<>();
        assertThat(read(file(release + "-cluster"), others))
                .containsEntry("0 text Text", 4_102_444_800_123L)
                .containsKeys("0 hash Fields", "0 set Members", "0 list Elements", "0 zset SortedMembers", "0 s Stream")
                .hasSize(6);
        assertThat(others).containsExactly("#!lua name=lib");
    }

    @Test
    void skipsAuxiliaryDataOfModules() throws Exception {
        // A 64-bit module id, when the data was saved, a number, a string, a double, and the end marker.
        String auxiliary = "\367\201moduleid\2\1" + "\2\7" + "\5\2ab" + "\4eightbyt" + "\0";
        String file = "REDIS0014" + auxiliary + "\0\1k\1v" + auxiliary + "\377" + "\0".repeat(Long.BYTES);
        List<String> others = new ArrayList<>();
        assertThat(read(file.getBytes(ISO_8859_1), others)).containsOnlyKeys("0 k Text");
        assertThat(others).isEmpty();
    }

    @Test
    void rejectsOnlyTheKeyWithMetadataOfModule() throws Exception {
        String metadata = "\363\1name\2\7\0";
        String file = "REDIS0014" + metadata + "\0\1m\1v\0\1k\1v\377" + "\0".repeat(Long.BYTES);
        List<String> rejected = new ArrayList<>();
        assertThat(read(file.getBytes(ISO_8859_1), rejected)).containsOnlyKeys("0 k Text");
        assertThat(rejected).containsExactly("a value with metadata of a module");
    }

    @Test
    void keyWithTheLargestExpiryTimeStillExpires() throws Exception {
        String expiry = "\374" + "\377".repeat(7) + "\177";
        String file = "REDIS0014" + expiry + "\0\1k\1v\377" + "\0".repeat(Long.BYTES);

        assertThat(read(file.getBytes(ISO_8859_1), new ArrayList<>())).containsEntry("0 k Text", Cell.LATEST_EXPIRY);
    }

    @Test
    void rejectsFileSavedDuringSlotImport() {
        assertThatThrownBy(() -> read("VALKEY080\363".getBytes(ISO_8859_1), new ArrayList<>()))
                .hasMessageContaining("during a slot migration");
    }
}
