package io.murmur.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.SampleValues;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.spi.Storage;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests compression on a real node, through its clients and commands. */
class CompressedValuesTest {
    private static final Map<String, String> SETTINGS = Map.of("shards", "1", "storage.memtable-bytes", "64MiB");

    @TempDir
    Path folder = Path.of("");

    private record Usage(long logBytes, long memtableBytes, long tableBytes) {}

    @Test
    @Tag("slow")
    void jsonTakesAtMostHalfTheDiskAndMemory() throws Exception {
        List<List<String>> writes = IntStream.range(0, 1_000)
                .mapToObj(key -> List.of("SET", "key" + key, json(key, 10_000)))
                .toList();

        Usage plain = measure("none", writes);
        Usage compressed = measure("zstd", writes);

        System.out.println(plain + " without compression, " + compressed + " with it");
        assertThat(compressed.logBytes()).isBetween(1L, plain.logBytes() / 2);
        assertThat(compressed.memtableBytes()).isBetween(1L, plain.memtableBytes() / 2);
        assertThat(compressed.tableBytes()).isBetween(1L, plain.tableBytes() / 2);
    }

    private Usage measure(String compression, List<List<String>> writes) throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve(compression), SETTINGS, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            Node node = cluster.node("a");
            run(node, "cache set default --compression " + compression);
            assertThat(redis.pipeline(writes)).containsOnly("OK");
            StoreCounters counters = node.store().counters();
            long memtableBytes = counters.memtableBytes();
            // A backup flushes the memtables.
            run(node, "backup create " + folder.resolve("backup-" + compression));
            return new Usage(counters.get(StoreCounter.LOG_BYTES), memtableBytes, counters.tableBytes());
        }
    }

    @Test
    void compressesEveryKindOfWriteAndReturnsTheOriginalBytes() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("nodes"), SETTINGS, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort());
                MurmurClient client = cluster.client()) {
            Node node = cluster.node("a");
            Cache<String, String> cache = TestCluster.strings(client);
            String value = json(1, 4_000);
            String split = json(2, 400_000);
            redis.call("SET", "split", split);
            redis.call("SET", "set", value);
            redis.call("EXPIRE", "set", "600");
            redis.call("SET", "nx", value, "NX");
            redis.call("MSET", "mset1", value, "mset2", value);
            redis.pipeline(
                    List.of(List.of("MULTI"), List.of("SET", "multi", value), List.of("INCR", "n"), List.of("EXEC")));
            redis.call("EVAL", "redis.call('SET', 'script', redis.call('GET', KEYS[1]))", "1", "set");
            cache.put("java", value);
            redis.call("HSET", "hash", "field", split);
            Await.until("the field has a compressed page", () -> hasCompressedPage(node, "hash"));

            for (boolean isRestored : List.of(false, true)) {
                if (isRestored) {
                    run(node, "backup create " + folder.resolve("backup"));
                    redis.call("FLUSHDB");
                    run(node, "backup restore " + folder.resolve("backup"));
                }
                for (String key : List.of("set", "nx", "mset1", "mset2", "multi", "script", "java")) {
                    assertThat(redis.call("GET", key)).isEqualTo(value);
                    assertThat(redis.run("STRLEN " + key)).isEqualTo("4000");
                    assertThat(cache.get(key)).contains(value);
                    Await.until(key + " is compressed", () -> stored(node, key).isCompressed());
                }
                assertThat(redis.call("GET", "split")).isEqualTo(split);
                assertThat(redis.call("HGET", "hash", "field")).isEqualTo(split);
            }

            redis.call("APPEND", "nx", "!");
            assertThat(stored(node, "nx").storedBytes()).asString(UTF_8).isEqualTo(value + "!");

            run(node, "cache set default --compression none");
            assertThat(run(node, "cache show default")).containsPattern("compression +none");
            cache.put("java", value);
            assertThat(stored(node, "java").isCompressed()).isFalse();
            assertThat(cache.get("set")).contains(value);
        }
    }

    private static TypedValue stored(Node node, String key) {
        CompletableFuture<Storage.ReadOutcome> read = new CompletableFuture<>();
        node.shards()
                .getFirst()
                .loop()
                .execute(() -> node.store().shard(0).read(Key.of("default", key), read::complete));
        return ((Cell.Live) Objects.requireNonNull(((Storage.ReadOutcome.Found) read.join()).cell())).value();
    }

    private static boolean hasCompressedPage(Node node, String key) {
        int slot = Key.of("default", key).slot();
        CompletableFuture<Storage.ScanOutcome> scan = new CompletableFuture<>();
        node.shards()
                .getFirst()
                .loop()
                .execute(() -> node.store().shard(0).scan(slot, slot, null, 100, scan::complete));
        return ((Storage.ScanOutcome.CellPage) scan.join())
                .entries().stream()
                        .anyMatch(entry -> SystemCache.isPage(entry.key())
                                && entry.cell() instanceof Cell.Live live
                                && live.value().isCompressed());
    }

    private static String json(int seed, int length) {
        return new String(SampleValues.json(new Random(seed), length), UTF_8);
    }

    private static String run(Node node, String line) {
        StringWriter out = new StringWriter();
        String[] arguments = (line + " --http=127.0.0.1:" + node.httpPort()).split(" ");
        int code = Main.run(new PrintWriter(out), new PrintWriter(out), arguments);
        assertThat(code).as(out.toString()).isZero();
        return out.toString();
    }
}
