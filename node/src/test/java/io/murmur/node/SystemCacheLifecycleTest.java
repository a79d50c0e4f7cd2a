package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.engine.EngineShard;
import io.murmur.fixtures.RespClient;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the system cache of a cache with the longest name, using a key and a value above the configured limits. */
class SystemCacheLifecycleTest {

    @RegisterExtension
    static final SharedCluster CLUSTER =
            new SharedCluster(Map.of("limits.max-key-bytes", "100", "limits.max-value-bytes", "100"), "a");

    private static final String PARENT = "c".repeat(CacheSettings.MAX_NAME_LENGTH);
    private static final Key KEY = new Key(SystemCache.of(PARENT), new byte[101]);
    private static final byte[] VALUE = new byte[101];
    private static final long TIMEOUT_NANOS = Duration.ofMinutes(1).toNanos();

    @Test
    @Tag("slow")
    void survivesClearButNotDrop() throws Exception {
        Node node = nodeWithEntry();

        node.cacheAdmin().clear(PARENT).join();
        assertThat(replaceEntry(node)).isTrue();

        node.cacheAdmin().drop(PARENT).join();
        node.cacheAdmin().create(PARENT, List.of()).join();
        assertThat(replaceEntry(node)).isFalse();
    }

    @Test
    void isHiddenFromClients() throws Exception {
        Node node = nodeWithEntry();

        assertThat(node.engine().keyCounts().join()).doesNotContainKey(KEY.cache());
        assertThat(EngineShard.cacheUsage(node.shards()).join()).doesNotContainKey(KEY.cache());
        assertThatThrownBy(node.cacheAdmin().create("other+", List.of())::join).hasMessageContaining("reserved");
        try (RespClient client = new RespClient(node.respPort())) {
            assertThat(client.run("MURMUR CACHE " + KEY.cache())).contains("unknown cache");
        }
    }

    private static Node nodeWithEntry() throws Exception {
        Node node = CLUSTER.get().node("a");
        node.cacheAdmin().create(PARENT, List.of()).join();
        EngineShard shard = node.engine().shardOf(KEY);
        shard.loop().execute(() -> shard.quorum().setFull(PARENT, true));
        CompletableFuture<ClientReply> reply = new CompletableFuture<>();
        long now = node.clock().monotonicNanos();
        ClientRequest put = new ClientRequest.Put(
                1, 0, now + TIMEOUT_NANOS, KEY, TypedValue.string(VALUE), ClientRequest.TTL_NONE, null);
        node.engine().call(put, now, Runnable::run, reply::complete);
        assertThat(((ClientReply.One) reply.join()).result()).isInstanceOf(ClientReply.Written.class);
        return node;
    }

    /** Stores the entry atomically, and returns whether it existed. */
    private static boolean replaceEntry(Node node) {
        CompletableFuture<CasOutcome<Boolean>> outcome = new CompletableFuture<>();
        UpdateFunction<Boolean> change = (current, wallMillis) ->
                new UpdateFunction.Update.Put<>(TypedValue.string(VALUE), Cell.NEVER, current != null);
        long now = node.clock().monotonicNanos();
        AtomicRequest<Boolean> request =
                new AtomicRequest.OneKey<>(KEY, Consistency.SERIAL, now, now + TIMEOUT_NANOS, null, change);
        node.engine().shardOf(KEY).submit(request, Runnable::run, outcome::complete);
        return ((CasOutcome.Done<Boolean>) outcome.join()).result();
    }
}
