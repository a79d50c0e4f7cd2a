package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.spi.atomic.AtomicRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code CLIENT TRACKING} for transactions that commit together. One shard coordinates all of them. */
@Timeout(60)
class BatchedTransactionTrackingTest {

    @Test
    void invalidatesValueThatWasOverwrittenInTheSameBatch(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, Map.of("shards", "1"), "a");
                RespClient reader = new RespClient(cluster.node("a").respPort());
                RespClient first = reader.newConnection();
                RespClient last = reader.newConnection()) {
            Engine engine = cluster.node("a").engine();
            EngineShard shard = engine.shards().getFirst();
            reader.run("HELLO 3");
            reader.run("CLIENT TRACKING ON");

            CompletableFuture<Boolean> unlock = lock(engine, Key.of("default", "k"));
            submit(shard, first, "SET k 1", "SET other 1");
            submit(shard, reader, "GET k", "GET absent");
            submit(shard, last, "SET k 2", "SET other 2");
            unlock.complete(true);

            assertThat(reader.receive()).isEqualTo("[\"1\", nil]");
            assertThat(last.receive()).isEqualTo("[OK, OK]");
            assertThat(reader.receive()).isEqualTo(">[\"invalidate\", [\"k\"]]");
        }
    }

    /** Locks a key until the returned future is completed. */
    private static CompletableFuture<Boolean> lock(Engine engine, Key key) throws Exception {
        CompletableFuture<Boolean> locked = new CompletableFuture<>();
        CompletableFuture<Boolean> unlock = new CompletableFuture<>();
        long now = engine.clock().monotonicNanos();
        AtomicRequest<Boolean> request = new AtomicRequest.Transaction<>(
                List.of(key), Consistency.SERIAL, now, now + 30_000_000_000L, () -> true, view -> {
                    locked.complete(true);
                    return unlock;
                });
        engine.shardOf(key).submit(request, Runnable::run, outcome -> {});
        locked.get();
        return unlock;
    }

    /** Sends a transaction, and waits until it has reached the shard. */
    private static void submit(EngineShard shard, RespClient client, String... commands) throws Exception {
        client.run("MULTI");
        for (String command : commands) {
            client.run(command);
        }
        int before = pendingCalls(shard);
        client.send("EXEC");
        Await.until("the transaction is pending", () -> pendingCalls(shard) > before);
    }

    private static int pendingCalls(EngineShard shard) {
        return shard.query(same -> same.quorum().pendingCalls()).join();
    }
}
