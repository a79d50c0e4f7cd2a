package io.murmur.quorum;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.model.ring.Caches;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SystemCacheTest {

    private static final CacheSettings PARENT =
            new CacheSettings("made", 3, Consistency.ONE, Consistency.ONE, Durability.INTERVAL, Duration.ofMinutes(1));
    private static final String NAME = SystemCache.of("made");

    private final Caches caches = Caches.of(Map.of());
    private final ShardTestBench bench = new ShardTestBench(Layouts.ring(3), settings -> QuorumSettings.of(caches, 0));

    private void adopt(String... closed) {
        caches.adopt(bench.ring.withCaches(List.of(PARENT), List.of(closed)));
    }

    private boolean isAccepted(String cache) {
        Key key = Key.of(cache, "key");
        bench.receive(
                SECOND,
                new PeerRequest.Write(256, 1, bench.inFiveSeconds(), key, ShardTestBench.live(WALL_MILLIS, "")));
        return bench.sent.getLast().message() instanceof PeerReply.WriteReply;
    }

    @Test
    void inheritsOnlyTheReplicationFactor() {
        adopt();

        assertThat(caches.get(NAME))
                .isEqualTo(new CacheSettings(NAME, 3, Consistency.QUORUM, Consistency.QUORUM, Durability.FSYNC, null));
        assertThat(caches.names()).containsExactly("made");
    }

    @Test
    void acceptsWritesOnlyIfTheParentIsKnown() {
        adopt();

        assertThat(isAccepted(NAME)).isTrue();
        assertThat(isAccepted(SystemCache.of("made.db1"))).isTrue();
        assertThat(bench.storage.lastDurability).isEqualTo(Durability.FSYNC);
        assertThat(isAccepted(SystemCache.of("unknown"))).isFalse();
    }

    @Test
    void backupPauseDelaysItsWrites() {
        adopt();
        bench.shard.backupPause().start(Duration.ofSeconds(5), () -> {});
        assertThat(isAccepted("made")).isTrue();
        bench.sent.clear();

        bench.receive(
                SECOND,
                new PeerRequest.Write(
                        256, 1, bench.inFiveSeconds(), Key.of(NAME, "page"), ShardTestBench.live(WALL_MILLIS, "")));
        assertThat(bench.sent).isEmpty();

        assertThat(bench.shard.backupPause().end()).isTrue();
        assertThat(bench.sent.getLast().message()).isInstanceOf(PeerReply.WriteReply.class);
    }

    @Test
    void closesWithItsParent() {
        adopt("made");

        assertThat(caches.get(NAME)).isNull();
        assertThat(isAccepted(NAME)).isFalse();
    }
}
