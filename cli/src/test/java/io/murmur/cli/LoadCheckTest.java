package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Http;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that restores and imports reject data that does not fit, and that their files are private. */
@Tag("slow")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class LoadCheckTest {

    private static final int KEYS = 800;
    private static final int VALUE_BYTES = 10_000;

    private Path folder;
    private TestCluster target;

    /** Saves strings in the cache default, and one large list in its database 1. */
    @BeforeAll
    void backUpAndExport(@TempDir Path temporary) throws Exception {
        folder = temporary;
        // Directories that exist already stay readable.
        for (String existing : List.of("source/a", "shared")) {
            Files.setPosixFilePermissions(
                    Files.createDirectories(folder.resolve(existing)), PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        try (TestCluster source = TestCluster.started(folder.resolve("source"), Map.of("replicas", "1"), "a");
                MurmurClient client = source.client();
                RespClient redis = new RespClient(source.node("a").respPort())) {
            Random random = new Random(1);
            Map<String, byte[]> entries = new HashMap<>();
            for (int i = 0; i < KEYS; i++) {
                byte[] value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                entries.put("key" + i, value);
            }
            client.cache("default", Codec.string(), Codec.bytes()).clear();
            assertThat(client.cache("default", Codec.string(), Codec.bytes())
                            .putAll(entries)
                            .failed())
                    .isEmpty();
            redis.run("SELECT 1");
            redis.run("RPUSH list" + (" " + "x".repeat(1000)).repeat(500));
            CliRunner.run(0, "backup generate-key " + folder.resolve("shared/key"));
            CliRunner.run(0, "backup create " + folder.resolve("shared") + http(source));
            CliRunner.run(0, "export " + folder.resolve("shared/dump.rdb") + http(source));
            assertThat(Http.post(source.node("a"), "/snapshots", "{}", "application/json")
                            .statusCode())
                    .isEqualTo(200);
        }
        target = TestCluster.started(folder.resolve("target"), Map.of("caches", "default,default.db1"), "a");
    }

    @AfterAll
    void stop() throws IOException {
        target.close();
    }

    private static String http(TestCluster cluster) {
        return " --http 127.0.0.1:" + cluster.node("a").httpPort();
    }

    private List<String> loads(TestCluster into) {
        return List.of(
                "backup restore " + folder.resolve("shared") + " --no-replace-settings" + http(into),
                "import " + folder.resolve("shared/dump.rdb") + http(into));
    }

    private void assertRejected(TestCluster cluster, String limit) throws IOException {
        for (String load : loads(cluster)) {
            assertThat(CliRunner.run(1, load)).contains("nothing was written", limit, "--force");
        }
        try (RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(redis.run("EXISTS key0 key1 key799")).isEqualTo("0");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "default, max-entries, 200, lru",
        "default, max-entries, 200, none",
        "default, max-entries, 780, none",
        "default, max-bytes, 2MiB, lfu",
        "default, max-bytes, 2MiB, volatile-lru",
        "default, max-bytes, 2MiB, none",
        "default.db1, max-bytes, 400KiB, lru"
    })
    void rejectsDataAboveLimitOfCache(String cache, String limit, String value, String eviction) throws IOException {
        CliRunner.run(0, "cache set " + cache + " --" + limit + " " + value + " --eviction " + eviction + http(target));
        try {
            assertRejected(target, limit + " of cache '" + cache + "'");
        } finally {
            CliRunner.run(0, "cache set " + cache + " --" + limit + " none" + http(target));
        }
    }

    @Test
    void restoresEvictingCacheThatWasSlightlyAboveItsLimit() throws Exception {
        try (TestCluster full = TestCluster.started(
                folder.resolve("full"), Map.of("caches", "default:max-entries=780:eviction=lru"), "a")) {
            assertThat(CliRunner.run(0, loads(full).getFirst())).contains("warning: entries may be evicted");
        }
    }

    @Test
    void rejectsDataAboveLimitOfNode() throws Exception {
        try (TestCluster small = TestCluster.started(folder.resolve("small"), Map.of("max-bytes", "4MiB"), "a")) {
            assertRejected(small, "max-bytes of node a is 4 MiB");
            assertThat(CliRunner.run(0, loads(small).getFirst() + " --force"))
                    .contains("warning: entries may be evicted");
        }
    }

    @Test
    void rejectsDataAboveFreeDiskSpace() throws Exception {
        Path data = Files.createDirectories(folder.resolve("disk/a"));
        Processes.run("mount", "-t", "tmpfs", "-o", "size=64M", "tmpfs", data.toString());
        try (TestCluster small = TestCluster.started(
                folder.resolve("disk"),
                Map.of("storage.free-disk-floor", "0.9", "storage.log-segment-bytes", "1MiB"),
                "a")) {
            assertRejected(small, "the free disk space of node a");
        } finally {
            Processes.run("umount", "--lazy", data.toString());
        }
    }

    @Test
    void countsShareOfEachNodeAndItsExistingEntries() throws Exception {
        try (TestCluster two = TestCluster.started(folder.resolve("two"), "a", "b")) {
            CliRunner.run(0, "cache create half --replicas 1 --max-entries 600" + http(two));
            String load = loads(two).getLast() + " --cache half";
            assertThat(CliRunner.run(0, load)).doesNotContain("warning");
            assertThat(CliRunner.run(0, "cache count half" + http(two))).contains(Integer.toString(KEYS));
            Await.until(
                    "the entries are measured",
                    () -> Http.json(Http.get(two.node("a"), "/caches/half"))
                                    .path("entries")
                                    .asInt()
                            > 350);
            assertThat(CliRunner.run(1, load)).contains("max-entries of cache 'half' on node a is 600");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "shared/key",
                "shared/dump.rdb",
                "shared/backups",
                "shared/tables",
                "source/a/tables",
                "source/a/snapshots",
                "source/a",
                "target/a"
            })
    void otherUsersCannotReadFiles(String name) throws IOException {
        assertThat(folder.resolve(name)).exists();
        assertThat(readableFiles(folder.resolve(name))).noneMatch(file -> !file.endsWith("lock"));
    }

    /** Returns the files that the group or other users can reach and read. */
    private static List<Path> readableFiles(Path path) throws IOException {
        List<Path> readable = new ArrayList<>();
        if (PosixFilePermissions.toString(Files.getPosixFilePermissions(path)).endsWith("------")) {
            return Collections.unmodifiableList(readable);
        }
        if (!Files.isDirectory(path)) {
            return List.of(path);
        }
        for (Path child : MoreFiles.listFiles(path)) {
            readable.addAll(readableFiles(child));
        }
        return Collections.unmodifiableList(readable);
    }
}
