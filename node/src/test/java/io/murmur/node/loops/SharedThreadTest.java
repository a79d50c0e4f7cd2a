package io.murmur.node.loops;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.quorum.common.QuorumCounter;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class SharedThreadTest {

    /** Four open connections of one address share an event loop. */
    private static final int CONNECTIONS = 32;

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void oneShardOfEachThreadCoordinatesTransactions(int threads, @TempDir Path folder) throws Exception {
        try (TestCluster cluster =
                        TestCluster.started(folder, Map.of("shards", "4", "min-shard-threads", "" + threads), "a");
                Closer connections = Closer.create()) {
            Node node = cluster.node("a");
            for (int connection = 0; connection < CONNECTIONS; connection++) {
                RespClient redis = new RespClient(node.respPort());
                connections.register(redis::close);
                assertThat(redis.run("MSET left-%d 1 right-%d 2".formatted(connection, connection)))
                        .isEqualTo("OK");
            }

            assertThat(node.engine().shards().stream().filter(shard -> transactionsOf(shard) > 0))
                    .hasSize(threads);
        }
    }

    private static long transactionsOf(EngineShard shard) {
        return CompletableFuture.supplyAsync(
                        () -> shard.quorum().statistics().get(QuorumCounter.TRANSACTIONS), shard.loop())
                .join();
    }
}
