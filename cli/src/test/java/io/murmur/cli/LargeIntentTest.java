package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Limits;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows an abandoned intent with two values of the maximum size through every path that carries cells. */
@Tag("slow")
@Timeout(180)
class LargeIntentTest {

    private static final Key KEY = Key.of("default", "key");

    @Test
    void survivesRestartsHintsRepairsAndBackups(@TempDir Path folder) throws Exception {
        String backups = folder.resolve("backups").toString();
        try (TestCluster cluster = BackupTest.threeNodes(folder)) {
            Node a = cluster.node("a");
            Cell intent = intent(a);
            EngineShard shard = a.engine().shardOf(KEY);
            Node b = cluster.node("b");
            cluster.stop("b");
            Await.until(
                    "b is down",
                    () -> !shard.query(same -> same.isAlive(b.self())).join());
            CompletableFuture<Boolean> isHinted = new CompletableFuture<>();
            shard.loop().execute(() -> shard.hints().store(b.self(), KEY, intent, isHinted::complete));
            assertThat(isHinted.get()).isTrue();

            Node restarted = cluster.start("b");
            Await.until("b has the hint", () -> holds(restarted, intent));
            cluster.stop("b");
            assertThat(holds(cluster.start("b"), intent)).isTrue();

            cluster.awaitConnected();
            murmur(a, "repair");
            assertThat(cluster.nodes()).allMatch(node -> holds(node, intent));

            murmur(a, "backup", "create", backups, "--grace", "20000");
            // The resolution continues even if the read that has started it times out.
            Await.until("the intent is resolved", () -> lastByte(a).equals("\"p\""));
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d")) {
            murmur(cluster.node("d"), "backup", "restore", backups);
            assertThat(lastByte(cluster.node("d"))).isEqualTo("\"p\"");
        }
    }

    private static Cell intent(Node coordinator) {
        Version id =
                new Version(Version.before(coordinator.clock().wallMillis()).timestamp(), coordinator.self());
        Key record = Key.inSlot(SystemCache.of(Caches.FUNCTIONS), KeyKind.DECISION, KEY.slot(), "record");
        TransactionIntent intent = new TransactionIntent(id, record, largest(id, "p"), largest(id, "n"), 0, null);
        return new Cell.Live(id, Cell.NEVER, intent.value());
    }

    private static Cell.Live largest(Version version, String letter) {
        byte[] bytes = letter.repeat(Limits.VALUE_CEILING_BYTES).getBytes(StandardCharsets.UTF_8);
        return new Cell.Live(version, Cell.NEVER, TypedValue.string(bytes));
    }

    private static boolean holds(Node node, Cell cell) {
        EngineShard shard = node.engine().shardOf(KEY);
        CompletableFuture<Storage.ReadOutcome> read = new CompletableFuture<>();
        shard.loop().execute(() -> node.store().shard(shard.index()).read(KEY, read::complete));
        return read.join() instanceof Storage.ReadOutcome.Found found && cell.equals(found.cell());
    }

    private static String lastByte(Node node) {
        try (RespClient redis = new RespClient(node.respPort())) {
            return redis.run("GETRANGE key " + (Limits.VALUE_CEILING_BYTES - 1) + " -1");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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
