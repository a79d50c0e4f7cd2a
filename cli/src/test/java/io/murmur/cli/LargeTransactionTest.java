package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.EngineShard;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.spi.Storage;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows a transaction with two values of the maximum size through every path that carries cells. */
@Tag("slow")
@Timeout(180)
class LargeTransactionTest {

    private static final List<String> KEYS = List.of("{a}1", "{a}2");
    private static final int VALUE_BYTES = Limits.DEFAULT.maxValueBytes();

    @Test
    void survivesHintsRestartsRepairsAndBackups(@TempDir Path folder) throws Exception {
        String backups = folder.resolve("backups").toString();
        String value = new String(new Random(1).ints(VALUE_BYTES, 'a', 'z').toArray(), 0, VALUE_BYTES);
        try (TestCluster cluster = BackupTest.threeNodes(folder)) {
            Node a = cluster.node("a");
            cluster.stop("b");
            try (RespClient redis = new RespClient(a.respPort())) {
                assertThat(redis.execute("MSET", KEYS.get(0), value, KEYS.get(1), value))
                        .isEqualTo("OK");
            }

            Node restarted = cluster.start("b");
            Await.until("b has the hints", () -> holds(restarted, value));
            cluster.stop("c");
            assertThat(holds(cluster.start("c"), value))
                    .as("c has the cells of its vote")
                    .isTrue();

            cluster.awaitConnected();
            murmur(a, "repair");
            assertThat(cluster.nodes()).allMatch(node -> holds(node, value));
            murmur(a, "backup", "create", backups, "--grace", "20000");
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d")) {
            murmur(cluster.node("d"), "backup", "restore", backups);
            assertThat(holds(cluster.node("d"), value)).isTrue();
        }
    }

    /** Returns whether a node's own replica has the value in all keys. */
    private static boolean holds(Node node, String value) {
        return KEYS.stream().map(name -> Key.of("default", name)).allMatch(key -> {
            EngineShard shard = node.engine().shardOf(key);
            CompletableFuture<Storage.ReadOutcome> read = new CompletableFuture<>();
            shard.loop().execute(() -> node.store().shard(shard.index()).read(key, read::complete));
            return read.join() instanceof Storage.ReadOutcome.Found found
                    && found.cell() instanceof Cell.Live live
                    && value.equals(new String(live.bytes(), StandardCharsets.UTF_8));
        });
    }

    private static void murmur(Node node, String... words) {
        StringWriter output = new StringWriter();
        int exitCode = Main.run(
                new PrintWriter(output),
                new PrintWriter(output),
                Stream.concat(Stream.of(words), Stream.of("--http=127.0.0.1:" + node.httpPort()))
                        .toArray(String[]::new));
        assertThat(exitCode).as("%s", output).isZero();
    }
}
