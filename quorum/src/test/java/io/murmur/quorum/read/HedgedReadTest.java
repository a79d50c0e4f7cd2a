package io.murmur.quorum.read;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests replica selection and hedged reads. */
class HedgedReadTest {

    private static final Duration LONGER_THAN_UNKNOWN_P99 = Duration.ofMillis(51);

    private final ShardTestBench bench = new ShardTestBench();

    @Test
    void hedgesReplicaSlowerThanItsP99() {
        bench.get(Consistency.QUORUM);
        bench.advance(Duration.ofMillis(49));
        assertThat(bench.sent).hasSize(1);

        bench.advance(Duration.ofMillis(1));

        assertThat(bench.sentTo(THIRD, Read.class)).hasSize(1);
        assertThat(bench.shard.statistics().get(QuorumCounter.HEDGES)).isEqualTo(1);
        bench.respond(THIRD, null);
        assertThat(bench.replies).hasSize(1);
    }

    @Test
    void hedgesFastReplicaSooner() {
        for (int i = 0; i < 64; i++) {
            bench.get(Consistency.ALL);
            bench.advance(Duration.ofMillis(1));
            bench.respond(SECOND, null);
            bench.respond(THIRD, null);
        }
        bench.sent.clear();

        bench.get(Consistency.QUORUM);
        bench.advance(Duration.ofMillis(2));

        assertThat(bench.sent).as("the digest request and its hedge").hasSize(2);
        assertThat(bench.shard.statistics().get(QuorumCounter.HEDGES)).isEqualTo(1);
    }

    @Test
    void slowReplicaStillCountsAfterHedge() {
        Cell.Live cell = live(WALL_MILLIS, "value");
        bench.storage.isSlow = true;
        bench.get(Consistency.QUORUM);
        bench.advance(LONGER_THAN_UNKNOWN_P99);
        bench.respond(THIRD, cell);
        assertThat(bench.replies).isEmpty();

        bench.respond(SECOND, cell);

        assertThat(bench.value()).isEqualTo("value");
    }

    @Test
    void schedulesNoHedgeWithoutSpareReplica() {
        bench.get(Consistency.ALL);

        assertThat(bench.pendingTimers()).as("the deadline alone").isEqualTo(1);
    }

    @Test
    void localQuorumDoesNotHedgeToOtherRegion() {
        ShardTestBench wide = new ShardTestBench(Layouts.ring(2, 3));
        wide.get(Consistency.LOCAL_QUORUM);

        wide.advance(Duration.ofMillis(400));

        assertThat(wide.sent).extracting(ShardTestBench.Sent::to).containsOnly(SECOND);
        assertThat(wide.shard.statistics().get(QuorumCounter.HEDGES)).isZero();
    }

    @Test
    void limitsHedgesWhenAllReplicasAreSlow() {
        for (int i = 0; i < 640; i++) {
            bench.get(Consistency.ALL);
            bench.respond(SECOND, null);
            bench.respond(THIRD, null);
        }

        for (int i = 0; i < 60; i++) {
            bench.get(Consistency.QUORUM);
            bench.advance(Duration.ofMillis(500));
        }

        assertThat(bench.shard.statistics().get(QuorumCounter.HEDGES))
                .as("the burst plus 5 percent of 60 reads")
                .isBetween(10L, 13L);
    }

    @Test
    void hedgesOnceTokenBecomesAvailable() {
        for (int i = 0; i < 60 && bench.shard.statistics().get(QuorumCounter.HEDGES) == i; i++) {
            bench.get(Consistency.QUORUM);
            bench.advance(LONGER_THAN_UNKNOWN_P99);
        }
        long hedges = bench.shard.statistics().get(QuorumCounter.HEDGES);
        bench.sent.clear();

        for (int i = 0; i < 60; i++) {
            bench.get(Consistency.ONE);
        }
        bench.advance(Duration.ofMillis(20));

        assertThat(bench.shard.statistics().get(QuorumCounter.HEDGES)).isGreaterThan(hedges);
        assertThat(bench.sent).isNotEmpty();
    }

    @Test
    void replacesStalledReplicaWithoutHedgeTokens() {
        ShardTestBench without =
                new ShardTestBench(Layouts.ring(3), settings -> ShardTestBench.withHedgeShare(settings, 0));
        without.get(Consistency.QUORUM);
        without.advance(LONGER_THAN_UNKNOWN_P99);
        assertThat(without.sentTo(THIRD, Read.class)).isEmpty();

        without.advance(LONGER_THAN_UNKNOWN_P99);

        assertThat(without.sentTo(THIRD, Read.class)).hasSize(1);
    }

    @Test
    void replacedReplicasStillCount() {
        ShardTestBench outside = new ShardTestBench(
                Layouts.owning(1, Layouts.members(4), Layouts.nodes(2, 3, 4)),
                settings -> ShardTestBench.withHedgeShare(settings, 0));
        outside.get(Consistency.QUORUM);
        outside.advance(Duration.ofMillis(200));
        NodeId third = Layouts.node(4);
        assertThat(outside.sentTo(third, Read.class)).hasSize(1);

        outside.respond(third, null);
        assertThat(outside.replies).isEmpty();
        outside.respond(SECOND, null);

        assertThat(outside.replies).hasSize(1);
    }

    @Test
    void replacesDeadReplicaWithoutHedgeTokens() {
        ShardTestBench without =
                new ShardTestBench(Layouts.ring(3), settings -> ShardTestBench.withHedgeShare(settings, 0));
        without.get(Consistency.QUORUM);
        without.advance(LONGER_THAN_UNKNOWN_P99);
        assertThat(without.sentTo(THIRD, Read.class)).isEmpty();

        without.dead.add(SECOND);
        without.advance(Duration.ofMillis(20));

        assertThat(without.sentTo(THIRD, Read.class)).hasSize(1);
    }

    /** The hedge's reply time includes the wait for the slow replica, so it must not be recorded as latency. */
    @Test
    void stalledReplicaLosesPreference() {
        bench.get(Consistency.QUORUM);
        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactly(SECOND);
        bench.advance(LONGER_THAN_UNKNOWN_P99);
        bench.respond(THIRD, null);
        bench.sent.clear();

        bench.get(Consistency.QUORUM);

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactly(THIRD);
    }

    @Test
    void zeroFractionDisablesHedging() {
        ShardTestBench frugal =
                new ShardTestBench(Layouts.ring(3), settings -> ShardTestBench.withHedgeShare(settings, 0));

        frugal.get(Consistency.QUORUM);
        frugal.advance(LONGER_THAN_UNKNOWN_P99);

        assertThat(frugal.sent).hasSize(1);
    }

    @Test
    void doesNotHedgeCompletedRead() {
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, null);

        bench.advance(Duration.ofMillis(499));

        assertThat(bench.sent).hasSize(1);
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void readAtOneRepairsLateStaleReplica() {
        ShardTestBench outside = new ShardTestBench(Layouts.withoutOwnersInFirstRegion());
        Cell.Live newer = live(WALL_MILLIS + 1, "newer");
        outside.get(Consistency.ONE);
        NodeId slow = outside.sent.get(0).to();
        outside.advance(LONGER_THAN_UNKNOWN_P99);
        NodeId hedge = outside.sent.get(1).to();
        outside.respond(hedge, newer);
        assertThat(outside.value()).as("before any repair").isEqualTo("newer");

        outside.respond(slow, live(WALL_MILLIS, "older"));

        assertThat(outside.lastTo(slow, Write.class).cell()).isEqualTo(newer);
        assertThat(outside.replies).hasSize(1);
        assertThat(outside.calls.size()).isZero();
        assertThat(outside.pendingTimers()).isZero();
    }

    @Test
    void readAtOneRepairsFirstReplicaWhenLateReplyIsNewer() {
        ShardTestBench outside = new ShardTestBench(Layouts.withoutOwnersInFirstRegion());
        Cell.Live newer = live(WALL_MILLIS + 1, "newer");
        outside.get(Consistency.ONE);
        NodeId slow = outside.sent.get(0).to();
        outside.advance(LONGER_THAN_UNKNOWN_P99);
        NodeId hedge = outside.sent.get(1).to();
        outside.respond(hedge, null);
        assertThat(outside.value()).isNull();

        outside.respond(hedge, outside.lastTo(hedge, Read.class), newer);
        assertThat(outside.sentTo(hedge, Write.class))
                .as("a duplicate reply is ignored")
                .isEmpty();
        outside.respond(slow, newer);
        outside.respond(slow, newer);

        assertThat(outside.sentTo(hedge, Write.class)).hasSize(1);
        assertThat(outside.lastTo(hedge, Write.class).cell()).isEqualTo(newer);
        assertThat(outside.sentTo(slow, Write.class)).isEmpty();
    }

    @Test
    void repairsReplicaWithLateOlderDigest() {
        Cell.Live newer = live(WALL_MILLIS + 1, "newer");
        bench.storage.held.put(KEY, newer);
        bench.get(Consistency.QUORUM);
        bench.advance(LONGER_THAN_UNKNOWN_P99);
        bench.respond(THIRD, newer);
        assertThat(bench.value()).isEqualTo("newer");

        bench.respond(SECOND, bench.lastTo(SECOND, ReadDigest.class), live(WALL_MILLIS, "older"));

        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(newer);
    }

    @Test
    void ignoresLateRepliesAfterDeadline() {
        bench.get(Consistency.QUORUM);
        bench.advance(LONGER_THAN_UNKNOWN_P99);
        bench.respond(THIRD, null);
        assertThat(bench.shard.pendingCalls()).isZero();

        bench.advance(Duration.ofMillis(500));
        bench.respond(SECOND, bench.lastTo(SECOND, ReadDigest.class), live(WALL_MILLIS, "late"));

        assertThat(bench.pendingTimers()).isZero();
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.sentTo(SECOND, PeerRequest.class)).hasSize(1);
        assertThat(bench.replies).hasSize(1);
    }

    /** Node 2 has sent its digest but is slow to send its cell. The hedged request returns an equal cell. */
    @Test
    void repairsSurplusStaleReplicaInBackground() {
        Cell.Live newer = live(WALL_MILLIS + 1, "newer");
        bench.storage.held.put(KEY, live(WALL_MILLIS, "older"));
        bench.get(Consistency.QUORUM);
        bench.storage.isSlow = true;
        bench.respond(SECOND, newer);
        bench.advance(LONGER_THAN_UNKNOWN_P99);

        bench.respond(THIRD, newer);

        assertThat(bench.value()).isEqualTo("newer");
        bench.storage.catchUp();
        assertThat(bench.storage.held.get(KEY)).isEqualTo(newer);
    }

    @Test
    void prefersLocalNodeThenZoneThenRegion() {
        ShardTestBench zones = new ShardTestBench(Layouts.zones());

        zones.get(new Consistency.Count(2));
        assertThat(zones.sent).extracting(ShardTestBench.Sent::to).containsExactly(THIRD);
        zones.sent.clear();
        zones.get(new Consistency.Count(3));
        assertThat(zones.sent).extracting(ShardTestBench.Sent::to).containsExactlyInAnyOrder(SECOND, THIRD);
    }

    @Test
    void prefersFasterOfEquallyNearReplicas() {
        bench.get(Consistency.ALL);
        bench.advance(Duration.ofMillis(3));
        bench.respond(THIRD, null);
        bench.advance(Duration.ofMillis(10));
        bench.respond(SECOND, null);
        bench.sent.clear();

        bench.get(Consistency.QUORUM);

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactly(THIRD);
    }

    @Test
    void probesSlowReplicaOccasionally() {
        bench.get(Consistency.ALL);
        bench.advance(Duration.ofMillis(3));
        bench.respond(THIRD, null);
        bench.advance(Duration.ofMillis(10));
        bench.respond(SECOND, null);
        bench.sent.clear();

        for (int i = 0; i < 512; i++) {
            bench.get(Consistency.QUORUM);
            bench.respond(bench.sent.get(bench.sent.size() - 1).to(), null);
        }

        assertThat(bench.sentTo(SECOND, ReadDigest.class)).hasSizeBetween(1, 4);
    }
}
