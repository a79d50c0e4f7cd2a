package io.murmur.testing.redis.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.SampleValues;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Exports values that are each larger than the command's heap, from three nodes that are running transactions. */
@Tag("redis")
@Tag("soak")
class LargeExportTest {

    private static final int NODES = 3;
    private static final int HEAP_MIB = 48;
    private static final int ELEMENT_BYTES = 8 << 10;

    /** Each value has 64 MiB. */
    private static final int ELEMENTS = 8192;

    private static final int BATCH = 32;

    @Test
    @Timeout(900)
    void exportsValuesLargerThanItsHeap(@TempDir Path folder) throws Exception {
        try (LocalCluster cluster = NodeProcesses.builder(folder.resolve("nodes"), NODES)
                .defaultShards()
                .jvmOptions("-Xmx512m")
                .start()) {
            try (RespClient redis = new RespClient(cluster.respPort(0))) {
                writeAll(redis, i -> List.of("RPUSH", "list", element(i)));
                writeAll(redis, i -> List.of("HSET", "hash", "" + i, element(i)));
                writeAll(redis, i -> List.of("XADD", "stream", i + "-1", "field", element(i)));
                writeAll(redis, i -> List.of("APPEND", "string", element(i)));
            }
            int before;
            try (Transfers transfers = new Transfers("default", cluster.respPort(1), cluster.respPort(2))) {
                before = transfers.awaitSome();
                ExportTest.execute(
                        Processes.JAVA,
                        "-Xmx" + HEAP_MIB + "m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "io.murmur.cli.Main",
                        "export",
                        ExportTest.dump(folder).toString(),
                        "--temp-folder=" + folder,
                        "--http=127.0.0.1:" + cluster.httpPort(0));
            }
            assertThat(Files.size(ExportTest.dump(folder))).isGreaterThan((4L * HEAP_MIB) << 20);
            for (RedisRelease release : List.of(RedisRelease.REDIS_8_8, RedisRelease.VALKEY_9_1)) {
                try (OriginalRedis server = ExportTest.start(release, folder);
                        RespClient client = server.client()) {
                    Transfers.assertAtomic(client, before);
                    assertHasAllElements(client);
                }
            }
        }
    }

    private static String element(int number) {
        return "%08d".formatted(number) + SampleValues.text(number, ELEMENT_BYTES - 8);
    }

    private static void writeAll(RespClient redis, IntFunction<List<String>> command) throws IOException {
        for (int first = 0; first < ELEMENTS; first += BATCH) {
            List<List<String>> batch = new ArrayList<>();
            for (int i = first; i < first + BATCH; i++) {
                batch.add(command.apply(i));
            }
            assertThat(redis.pipeline(batch)).noneMatch(RespClient.Failure.class::isInstance);
        }
    }

    private static void assertHasAllElements(RespClient client) throws IOException {
        for (String length : List.of("LLEN list", "HLEN hash", "XLEN stream")) {
            assertThat(client.run(length)).isEqualTo("" + ELEMENTS);
        }
        assertThat(client.run("STRLEN string")).isEqualTo("" + ELEMENTS * ELEMENT_BYTES);
        for (int i = 0; i < ELEMENTS; i++) {
            String element = element(i);
            List<List<String>> reads = List.of(
                    List.of("LINDEX", "list", "" + i),
                    List.of("HGET", "hash", "" + i),
                    List.of("XRANGE", "stream", "" + i, "" + i),
                    List.of("GETRANGE", "string", "" + i * ELEMENT_BYTES, "" + ((i + 1) * ELEMENT_BYTES - 1)));
            assertThat(client.pipeline(reads))
                    .containsExactly(element, element, List.of(List.of(i + "-1", List.of("field", element))), element);
        }
    }
}
