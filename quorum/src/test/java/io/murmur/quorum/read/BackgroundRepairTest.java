package io.murmur.quorum.read;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the background read repair that follows a sampled read at ONE. */
class BackgroundRepairTest {

    private static final Cell OLD = live(WALL_MILLIS, "old");
    private static final Cell NEW = live(WALL_MILLIS + 5, "new");

    private final ShardTestBench bench = sampling(1);

    private static ShardTestBench sampling(double share) {
        return new ShardTestBench(
                Layouts.ring(3),
                s -> ShardTestBench.withHedgeShare(ShardTestBench.withBackgroundRepairShare(s, share), 0));
    }

    @Test
    void repairsStaleReplicaAfterReadCompletes() {
        bench.storage.held.put(KEY, NEW);

        bench.get(Consistency.ONE);

        assertThat(bench.value()).as("result before any repair").isEqualTo("new");
        assertThat(bench.sentTo(SECOND, ReadDigest.class)).hasSize(1);
        bench.respond(SECOND, OLD);
        bench.respond(THIRD, NEW);
        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(NEW);
        assertThat(bench.sentTo(THIRD, Write.class)).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.BACKGROUND_REPAIRS))
                .isEqualTo(1);
        assertNoPendingWork();
    }

    @Test
    void repairsReplicaThatLacksKey() {
        bench.storage.held.put(KEY, NEW);
        bench.get(Consistency.ONE);

        bench.respond(SECOND, null);
        bench.respond(THIRD, NEW);

        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(NEW);
    }

    @Test
    void repairsAllStaleReplicasAfterStaleRead() {
        bench.storage.held.put(KEY, OLD);
        bench.get(Consistency.ONE);
        assertThat(bench.value()).isEqualTo("old");
        bench.respond(SECOND, OLD);

        bench.respond(THIRD, NEW);

        assertThat(bench.sentTo(THIRD, Read.class)).hasSize(1);
        bench.respond(THIRD, NEW);
        assertThat(bench.storage.held.get(KEY)).isEqualTo(NEW);
        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(NEW);
        assertThat(bench.sentTo(THIRD, Write.class)).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.BACKGROUND_REPAIRS))
                .isEqualTo(2);
        assertNoPendingWork();
    }

    @Test
    void repairsReplicaAgainWhenNewerCellAppears() {
        Cell newest = live(WALL_MILLIS + 9, "newest");
        bench.storage.held.put(KEY, NEW);
        bench.get(Consistency.ONE);
        bench.respond(SECOND, OLD);
        bench.respond(THIRD, newest);
        bench.respond(THIRD, newest);

        assertThat(bench.sentTo(SECOND, Write.class)).extracting(Write::cell).containsExactly(NEW, newest);
        assertThat(bench.storage.held.get(KEY)).isEqualTo(newest);
    }

    @Test
    void repairsLocalReplicaAfterMiss() {
        bench.get(Consistency.LOCAL_ONE);
        assertThat(bench.value()).isNull();
        bench.respond(SECOND, null);
        bench.respond(THIRD, NEW);
        bench.respond(THIRD, NEW);

        assertThat(bench.storage.held.get(KEY)).isEqualTo(NEW);
        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(NEW);
    }

    @Test
    void doesNotRepairMatchingReplicas() {
        bench.storage.held.put(KEY, NEW);
        bench.get(new Consistency.Count(1));
        bench.respond(SECOND, NEW);
        bench.respond(THIRD, NEW);

        assertThat(bench.sentTo(SECOND, Write.class)).isEmpty();
        assertThat(bench.sentTo(THIRD, Write.class)).isEmpty();
        assertThat(bench.storage.writes).isZero();
        assertNoPendingWork();
    }

    @Test
    void skipsDeadReplicasAndStopsWaitingAtDeadline() {
        bench.dead.add(SECOND);
        bench.get(Consistency.ONE);
        assertThat(bench.sentTo(SECOND, ReadDigest.class)).isEmpty();
        assertThat(bench.sentTo(THIRD, ReadDigest.class)).hasSize(1);

        bench.advance(Duration.ofMillis(500));

        assertNoPendingWork();
    }

    @Test
    void doesNotRepairReplicaThatRejectsRead() {
        bench.storage.held.put(KEY, NEW);
        bench.get(Consistency.ONE);
        bench.reject(SECOND, new Failure.Overloaded("there"));
        bench.respond(THIRD, NEW);

        assertThat(bench.sentTo(SECOND, Write.class)).isEmpty();
        assertNoPendingWork();
    }

    @Test
    void higherLevelsAreNotSampled() {
        bench.get(Consistency.QUORUM);

        assertThat(bench.sentTo(SECOND, ReadDigest.class).size()
                        + bench.sentTo(THIRD, ReadDigest.class).size())
                .isEqualTo(1);
    }

    @Test
    void samplesConfiguredFractionOfReads() {
        ShardTestBench some = sampling(0.1);
        for (int i = 0; i < 2_000; i++) {
            some.get(Consistency.ONE);
        }
        int sampled = some.sentTo(SECOND, ReadDigest.class).size();

        assertThat(some.replies).hasSize(2_000).allMatch(reply -> reply instanceof ClientReply.One);
        assertThat(sampled).isBetween(150, 250);
        assertThat(sampling(0).shard.statistics().get(QuorumCounter.BACKGROUND_REPAIRS))
                .isZero();
        ShardTestBench none = sampling(0);
        none.get(Consistency.ONE);
        assertThat(none.sent).isEqualTo(List.of());
    }

    private void assertNoPendingWork() {
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }
}
