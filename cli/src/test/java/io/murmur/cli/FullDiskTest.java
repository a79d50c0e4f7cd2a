package io.murmur.cli;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.StorageFailureException;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.SampleValues;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills and frees the small file systems of three node processes. Requires root to mount them. */
class FullDiskTest {

    private static final int NODES = 3;
    private static final int KEYS = 60;
    private static final int MIB = 1 << 20;
    private static final String LARGE_VALUE = SampleValues.text(1, 60_000);
    private static final RequestOptions OPTIONS = RequestOptions.defaults().timeout(Duration.ofSeconds(2));
    private static final RequestOptions ONE = OPTIONS.consistency(ConsistencyLevel.ONE);
    private static final RequestOptions QUORUM = OPTIONS.consistency(ConsistencyLevel.QUORUM);
    private static final RequestOptions ALL = OPTIONS.consistency(ConsistencyLevel.ALL);

    @TempDir
    Path folder = Path.of("");

    /** With no free-space reserve, the file system returns ENOSPC in the middle of a write. */
    @Test
    @Tag("faults")
    void fullDiskRejectsOnlyWritesAndRecoversWhenSpaceIsFreed() throws Exception {
        fillAndEmpty("0");
    }

    @Test
    @Tag("soak")
    void rejectsWritesWhileBelowFreeDiskFloor() throws Exception {
        // Below the floor, the nodes reclaim space. The floor must be larger than all their files.
        fillAndEmpty("0.4");
    }

    @Test
    @Tag("slow")
    void redisClientEmptiesDiskBelowFloor() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may mount file systems");
        Path data = Files.createDirectory(folder.resolve("a"));
        run("mount", "-t", "tmpfs", "-o", "size=64M", "tmpfs", data.toString());
        try (TestCluster cluster = TestCluster.started(
                        folder, Map.of("storage.free-disk-floor", "0.6", "caches", "default:compression=none"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            String value = "x".repeat(200_000);
            assertThat(redis.run("RPUSH small a b c")).isEqualTo("3");
            assertThat(redis.run("RPUSH large" + (" " + "e".repeat(100)).repeat(2_000)))
                    .isEqualTo("2000");
            int keys = 0;
            while (redis.run("SET key-" + keys + " " + value).equals("OK")) {
                keys++;
            }

            assertThat(redis.run("INFO persistence")).contains("aof_last_write_status:err");
            assertThat(redis.run("RPUSH small d")).startsWith("(error) IOERR");
            assertThat(redis.run("RPUSH large d")).startsWith("(error) IOERR");
            assertThat(redis.run("LPOP small")).isEqualTo("\"a\"");
            assertThat(redis.run("LPOP large")).contains("eee");
            assertThat(redis.run("LTRIM large 500 1000")).isEqualTo("OK");
            assertThat(redis.run("EXPIRE large 1000")).isEqualTo("1");
            assertThat(redis.run("EXPIRE key-0 1000")).isEqualTo("1");
            assertThat(redis.run("DEL key-1 key-2")).isEqualTo("2");
            assertThat(redis.run("FLUSHALL")).isEqualTo("OK");
            Await.until("the space is back", () -> data.toFile().getUsableSpace() > 50L * MIB);
            assertThat(redis.run("SET key-0 " + value)).isEqualTo("OK");
            assertThat(redis.run("INFO persistence")).contains("aof_last_write_status:ok");
        } finally {
            run("umount", "--lazy", data.toString());
        }
    }

    private void fillAndEmpty(String floor) throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may mount file systems");
        try (NodeProcesses cluster = cluster(floor)) {
            try (MurmurClient client = cluster.client()) {
                Cache<String, String> cache = TestCluster.strings(client);
                for (int key = 0; key < KEYS; key++) {
                    cache.put("key-" + key, "before-" + key, ALL);
                }

                fill(0);
                assertWritesRejected(cache, ALL);
                for (int key = 0; key < KEYS; key++) {
                    cache.put("key-" + key, "meanwhile-" + key, QUORUM);
                }
                readAll(cluster, "meanwhile-");

                fill(1);
                fill(2);
                assertWritesRejected(cache, QUORUM);
                readAll(cluster, "meanwhile-");
                for (int node = 0; node < NODES; node++) {
                    awaitReportOfFullDisk(cluster, cache, node);
                }
                readAll(cluster, "meanwhile-");

                for (int node = 0; node < NODES; node++) {
                    Files.delete(filler(node));
                }
                Await.until("all nodes accept writes again", () -> tryLargeWrite(cache, ALL));
                for (int key = 0; key < KEYS; key++) {
                    cache.put("key-" + key, "after-" + key, ALL);
                }
                readAll(cluster, "after-");
                for (int node = 0; node < NODES; node++) {
                    // The other nodes learn of the free space through gossip.
                    cluster.awaitReady(node);
                }
            }
        } finally {
            for (int node = 0; node < NODES; node++) {
                new ProcessBuilder("umount", mount(node).toString()).start().waitFor();
            }
        }
    }

    /** Writes enough that every kind of file hits the full disk, and verifies that each write fails with the reason. */
    private static void assertWritesRejected(Cache<String, String> cache, RequestOptions options) {
        Await.until("writes are rejected", () -> !tryLargeWrite(cache, options));
        for (int i = 0; i < KEYS; i++) {
            String key = "refused-" + i;
            assertThatThrownBy(() -> cache.put(key, LARGE_VALUE, options))
                    .isInstanceOf(StorageFailureException.class)
                    .hasMessageMatching("(?s).*(must stay free|No space left).*");
        }
    }

    /**
     * Fills the disks again, because the nodes may have deleted files, and writes until a node reports the failure. The
     * node may still have space in a preallocated or recycled log segment. Writes at ONE use up that space, whereas
     * Paxos sends no value until a majority has stored a promise.
     */
    private void awaitReportOfFullDisk(NodeProcesses cluster, Cache<String, String> cache, int node) {
        Await.until("the node reports its full disk, and the next node keeps its clients", () -> {
            tryLargeWrite(cache, ONE);
            IntStream.range(0, NODES).forEach(this::fill);
            try (RespClient redis = new RespClient(cluster.respPort(node))) {
                return keepsClientAfterError(cluster.respPort((node + 1) % NODES))
                        && redis.run("INFO persistence").contains("aof_last_write_status:err");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** Verifies that writes fail, and returns false if the node disconnects the client to send it to another node. */
    private static boolean keepsClientAfterError(int port) throws IOException {
        try (RespClient redis = new RespClient(port)) {
            assertThat(redis.run("INCR counter")).startsWith("(error) IOERR storage failed: ");
            try {
                assertThat(redis.execute("SET", "other", LARGE_VALUE)).startsWith("(error) IOERR storage failed: ");
                return true;
            } catch (IOException closed) {
                return false;
            }
        }
    }

    private static boolean tryLargeWrite(Cache<String, String> cache, RequestOptions options) {
        try {
            cache.put("filling", LARGE_VALUE, options);
            return true;
        } catch (MurmurException e) {
            return false;
        }
    }

    /** Reads every key through every node and verifies its value. */
    private static void readAll(NodeProcesses cluster, String value) throws IOException {
        for (int node = 0; node < NODES; node++) {
            try (RespClient redis = new RespClient(cluster.respPort(node))) {
                for (int key = 0; key < KEYS; key++) {
                    assertThat(redis.run("GET key-" + key)).isEqualTo("\"" + value + key + "\"");
                }
            }
        }
    }

    private Path mount(int node) {
        return folder.resolve("cluster").resolve(LocalCluster.name(node));
    }

    private Path filler(int node) {
        return mount(node).resolve("filler");
    }

    private void fill(int node) {
        byte[] block = new byte[4_096];
        try (OutputStream out = Files.newOutputStream(filler(node), CREATE, APPEND)) {
            while (true) {
                out.write(block);
            }
        } catch (IOException full) {
            assertThat(full).hasMessageContaining("No space left");
        }
    }

    private NodeProcesses cluster(String floor) throws Exception {
        NodeProcesses cluster = NodeProcesses.builder(folder.resolve("cluster"), NODES)
                .settings(
                        "storage.free-disk-floor=" + floor,
                        "shards=1",
                        "resp.hold-sockets=false",
                        "storage.memtable-bytes=1MiB",
                        "storage.log-segment-bytes=1MiB")
                .jvmOptions("-Xmx96m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
                .build();
        cluster.prepareFolder();
        for (int node = 0; node < NODES; node++) {
            Path image = folder.resolve(LocalCluster.name(node) + ".image");
            try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
                file.setLength(64L * MIB);
            }
            Files.createDirectories(mount(node));
            run("mkfs.ext4", "-q", "-m", "0", image.toString());
            run("mount", "-o", "loop", image.toString(), mount(node).toString());
        }
        cluster.startAndAwaitReady();
        return cluster;
    }

    static void run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor())
                .as("%s: %s", String.join(" ", command), output)
                .isZero();
    }
}
