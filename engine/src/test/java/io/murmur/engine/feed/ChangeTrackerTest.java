package io.murmur.engine.feed;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ManualShardTime;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the change notifications of node 1 for keys replicated on nodes 1, 2 and 3, each with one shard. */
class ChangeTrackerTest {

    private static final Version FIRST = ShardTestBench.version(1, SECOND);
    private static final Version NEXT = ShardTestBench.version(2, SECOND);

    private final ManualShardTime time = new ManualShardTime();
    private final List<String> events = new ArrayList<>();
    private final Map<NodeId, Long> reports = new HashMap<>();
    private final Set<NodeId> downNodes = new HashSet<>();
    private final Map<NodeId, TrackingMessage.Track> polls = new HashMap<>();
    private final Caches caches = Caches.of(Map.of("cache", ShardTestBench.CACHE));
    private final ChangeTracker tracker = new ChangeTracker(
            new FeedEnvironment(
                    SELF,
                    time.clock(0),
                    time,
                    (to, message) -> polls.put(to, (TrackingMessage.Track) message),
                    new Random(1),
                    () -> Layouts.ring(3),
                    downNodes::contains,
                    caches),
            false);

    @BeforeEach
    void track() {
        tracker.setListener(new ChangeTracker.Listener() {
            @Override
            public void changed(List<Change> changes) {
                changes.forEach(
                        change -> events.add("changed " + change.version().wallMillis()));
            }

            @Override
            public void cleared(String cache) {
                events.add("cleared " + cache);
            }

            @Override
            public void lost() {
                events.add("lost");
            }
        });
        tracker.track("cache", () -> events.add("open"));
        assertThat(events).isEmpty();
        List.of(SELF, SECOND, THIRD).forEach(this::reply);
        assertThat(events).containsExactly("open");
        events.clear();
    }

    private void reply(NodeId replica, Change... changes) {
        long number = reports.merge(replica, 1L, Long::sum) - 1;
        tracker.receive(
                replica,
                new TrackingMessage.Changes(
                        Objects.requireNonNull(polls.get(replica)).id(),
                        replica.low(),
                        0,
                        1,
                        number,
                        List.of(changes),
                        List.of(),
                        new TrackingMessage.AsOf(polls.get(replica).sequence(), 0, List.of())));
    }

    private void report(NodeId replica, Key key, Version version) {
        reply(replica, new Change(key, version));
    }

    /** Advances time while the given replicas reply to polls twice per second. */
    private void pass(Duration duration, NodeId... replying) {
        for (long left = duration.toMillis(); left > 0; left -= 500) {
            time.advance(Duration.ofMillis(500));
            List.of(replying).forEach(this::reply);
        }
    }

    @Test
    void notifiesWhenEveryQuorumReadSeesChange() {
        report(SECOND, KEY, FIRST);
        assertThat(events).isEmpty();

        report(THIRD, KEY, FIRST);
        assertThat(events).containsExactly("changed 1");

        report(SELF, KEY, FIRST);
        pass(Duration.ofSeconds(2), SELF, SECOND, THIRD);
        assertThat(events).hasSize(1);
    }

    /** A slow replica may hold back the report that completes a change's majority. */
    @Test
    void changesAreCompleteOnlyUntilThePollThatAllReplicasHaveAnswered() {
        pass(Duration.ofSeconds(1), SELF, SECOND, THIRD);
        long answeredMillis = time.clock(0).wallMillis();
        assertThat(tracker.reportedUntilMillis()).isEqualTo(answeredMillis);

        pass(Duration.ofSeconds(2), SELF, SECOND);
        assertThat(tracker.areAllReporting()).isTrue();
        assertThat(tracker.reportedUntilMillis()).isEqualTo(answeredMillis);

        reply(THIRD);
        pass(Duration.ofMillis(500), SELF, SECOND, THIRD);
        assertThat(tracker.reportedUntilMillis()).isEqualTo(time.clock(0).wallMillis());
    }

    @Test
    void notifiesNewestVersionReachedByMajority() {
        report(SECOND, KEY, FIRST);
        report(THIRD, KEY, NEXT);
        assertThat(events).containsExactly("changed 1");

        report(SELF, KEY, NEXT);
        assertThat(events).containsExactly("changed 1", "changed 2");
    }

    /** This happens when the other replicas receive the write as a hint. */
    @Test
    void notifiesMinorityChangeAfterTimeoutAndAgainPerReplica() {
        report(SECOND, KEY, FIRST);
        pass(Duration.ofMillis(1500), SELF, SECOND, THIRD);
        assertThat(events).containsExactly("changed 1");

        report(THIRD, KEY, FIRST);
        pass(Duration.ofMillis(1500), SELF, SECOND, THIRD);
        assertThat(events).containsExactly("changed 1", "changed 1");
    }

    @Test
    void notifiesOnceIfEarlierChangeExpiresBetweenReports() {
        List.of(SELF, SECOND, THIRD).forEach(replica -> report(replica, KEY, FIRST));
        time.advance(ChangeTracker.REPORT_RETENTION.minusMillis(50));
        report(SECOND, KEY, NEXT);
        time.advance(Duration.ofMillis(200));
        assertThat(events).containsExactly("changed 1");

        report(THIRD, KEY, NEXT);
        report(SELF, KEY, NEXT);
        pass(Duration.ofSeconds(5), SELF, SECOND, THIRD);
        assertThat(events).containsExactly("changed 1", "changed 2");
    }

    @Test
    void notifiesLocalWriteOnceIfEarlierChangeExpiresBeforeItsReports() {
        List.of(SELF, SECOND, THIRD).forEach(replica -> report(replica, KEY, FIRST));
        time.advance(ChangeTracker.REPORT_RETENTION.minusMillis(50));
        tracker.written(List.of(new ChangeTracker.Written(KEY, NEXT, 2)));
        time.advance(Duration.ofMillis(200));

        List.of(SELF, SECOND, THIRD).forEach(replica -> report(replica, KEY, NEXT));
        assertThat(events).containsExactly("changed 1", "changed 2");
    }

    @Test
    void ignoresReportOfSlowReplica() {
        report(SELF, KEY, FIRST);
        report(SECOND, KEY, FIRST);
        pass(Duration.ofMillis(2500), SELF, SECOND);

        report(THIRD, KEY, FIRST);
        pass(Duration.ofSeconds(5), SELF, SECOND, THIRD);
        assertThat(events).containsExactly("changed 1");
    }

    @Test
    void forgetsChangeThatReplicaDoesNotReportInTime() {
        report(SELF, KEY, FIRST);
        report(SECOND, KEY, FIRST);
        pass(ChangeTracker.SILENCE_TIMEOUT.plusSeconds(1), SELF, SECOND, THIRD);

        report(THIRD, KEY, FIRST);
        pass(Duration.ofMillis(1500), SELF, SECOND, THIRD);
        assertThat(events).containsExactly("changed 1", "changed 1");
    }

    @Test
    void missingReportInvalidatesAllKeys() {
        reports.merge(SECOND, 1L, Long::sum);
        report(SECOND, KEY, FIRST);

        assertThat(events).containsExactly("lost");
    }

    @Test
    void isIsolatedWithoutReportsFromMajority() {
        assertThat(tracker.areAllReporting()).isTrue();
        pass(Duration.ofSeconds(5), SELF, SECOND);
        assertThat(tracker.areAllReporting()).isFalse();
        assertThat(tracker.isIsolated()).isFalse();

        pass(Duration.ofSeconds(5), SELF);
        assertThat(tracker.isIsolated()).isTrue();
    }

    @Test
    void ignoresDuplicateReport() {
        report(SECOND, KEY, FIRST);
        reports.merge(SECOND, -1L, Long::sum);
        report(SECOND, KEY, NEXT);

        pass(Duration.ofMillis(1500), SELF, THIRD);
        assertThat(events).containsExactly("changed 1");
    }

    @Test
    void silentOrReturningReplicaInvalidatesAllKeys() {
        pass(ChangeTracker.SILENCE_TIMEOUT, SELF, SECOND);
        assertThat(events).isEmpty();
        pass(Duration.ofSeconds(1), SELF, SECOND);
        assertThat(events).containsExactly("lost");
        pass(Duration.ofSeconds(5), SELF, SECOND);
        assertThat(events).hasSize(1);

        reply(THIRD);
        assertThat(events).containsExactly("lost", "lost");
    }

    /** A quorum read must then include both remaining replicas. */
    @Test
    void oneReportSufficesWhenThirdReplicaIsDown() {
        pass(ChangeTracker.SILENCE_TIMEOUT.plusSeconds(1), SELF, SECOND);
        events.clear();

        report(SECOND, KEY, FIRST);

        assertThat(events).containsExactly("changed 1");
    }

    @Test
    void notifiesLocalQuorumWriteImmediatelyAndOnce() {
        tracker.written(List.of(new ChangeTracker.Written(KEY, FIRST, 2)));
        assertThat(events).containsExactly("changed 1");

        report(SECOND, KEY, FIRST);
        report(THIRD, KEY, FIRST);
        assertThat(events).hasSize(1);
    }

    @Test
    void localWriteToOneReplicaWaitsForReports() {
        tracker.written(List.of(new ChangeTracker.Written(KEY, FIRST, 1)));
        assertThat(events).isEmpty();

        report(SECOND, KEY, FIRST);
        report(THIRD, KEY, FIRST);
        assertThat(events).containsExactly("changed 1");
    }

    private static List<Key> rangeTombstones() {
        Ring ring = Layouts.ring(3);
        return IntStream.range(0, ring.partitions())
                .map(ring::firstSlot)
                .mapToObj(first -> RangeTombstone.key("cache", first, first + ring.slotsPerPartition() - 1))
                .toList();
    }

    @Test
    void notifiesClearOnceWhenAllPartitionsAreCleared() {
        rangeTombstones().forEach(key -> report(SECOND, key, FIRST));
        report(THIRD, rangeTombstones().getFirst(), FIRST);
        pass(Duration.ofMillis(500), SELF, SECOND, THIRD);
        assertThat(events).isEmpty();

        rangeTombstones().stream().skip(1).forEach(key -> report(THIRD, key, FIRST));
        assertThat(events).containsExactly("cleared cache");
        pass(Duration.ofSeconds(3), SELF, SECOND, THIRD);
        assertThat(events).hasSize(1);
    }

    @Test
    void notifiesPartialClearAfterTimeout() {
        report(SECOND, rangeTombstones().getFirst(), FIRST);
        report(THIRD, rangeTombstones().getFirst(), FIRST);
        pass(Duration.ofMillis(1500), SELF, SECOND, THIRD);

        assertThat(events).containsExactly("cleared cache");
    }

    @Test
    void notifiesLocalClearImmediatelyAndOnce() {
        tracker.clearStarted("cache");
        rangeTombstones().forEach(key -> tracker.partitionCleared(new ChangeTracker.Written(key, FIRST, 2)));
        tracker.clearEnded("cache");
        assertThat(events).containsExactly("cleared cache");

        tracker.written(List.of(new ChangeTracker.Written(rangeTombstones().getFirst(), FIRST, 2)));
        pass(Duration.ofSeconds(2), SELF, SECOND, THIRD);
        rangeTombstones().forEach(key -> report(THIRD, key, FIRST));
        pass(Duration.ofSeconds(3), SELF, SECOND, THIRD);
        assertThat(events).hasSize(1);
    }

    @Test
    void waitsLongerForLocalClearThatIsSlow() {
        tracker.clearStarted("cache");
        tracker.partitionCleared(new ChangeTracker.Written(rangeTombstones().getFirst(), FIRST, 2));
        pass(ChangeTracker.SILENCE_TIMEOUT.minusMillis(500), SELF, SECOND, THIRD);
        assertThat(events).isEmpty();

        pass(Duration.ofSeconds(1), SELF, SECOND, THIRD);
        assertThat(events).containsExactly("cleared cache");
    }

    @Test
    void forgetsLocalClearOfDroppedCache() {
        tracker.clearStarted("cache");
        rangeTombstones().forEach(key -> tracker.partitionCleared(new ChangeTracker.Written(key, FIRST, 2)));
        caches.adopt(Layouts.ring(3).withCaches(List.of(ShardTestBench.CACHE), List.of("cache")));
        tracker.clearEnded("cache");
        caches.adopt(Layouts.ring(3).withCaches(List.of(ShardTestBench.CACHE), List.of()));
        pass(ChangeTracker.SILENCE_TIMEOUT.plusSeconds(1), SELF, SECOND, THIRD);
        events.clear();

        rangeTombstones().forEach(key -> List.of(SECOND, THIRD).forEach(replica -> report(replica, key, FIRST)));

        assertThat(events).containsExactly("cleared cache");
    }

    /** Until the clear ends, a client may cache a value between the two versions. */
    @Test
    void notifiesRestampedLocalClearWhenItEnds() {
        tracker.clearStarted("cache");
        rangeTombstones().forEach(key -> List.of(SECOND, THIRD).forEach(replica -> report(replica, key, FIRST)));
        tracker.partitionCleared(new ChangeTracker.Written(rangeTombstones().getLast(), NEXT, 2));
        assertThat(events).isEmpty();

        tracker.clearEnded("cache");
        assertThat(events).containsExactly("cleared cache");
    }

    @Test
    void localClearThatReadsMayMissWaitsForReports() {
        rangeTombstones().forEach(key -> tracker.partitionCleared(new ChangeTracker.Written(key, FIRST, 1)));
        assertThat(events).isEmpty();

        rangeTombstones().forEach(key -> List.of(SECOND, THIRD).forEach(replica -> report(replica, key, FIRST)));
        assertThat(events).containsExactly("cleared cache");
    }

    @Test
    void subscribingSkipsDownNodesAndCompletesOnStop() {
        tracker.stop();
        tracker.track("cache", () -> events.add("open"));
        tracker.stop();
        assertThat(events).containsExactly("open");

        downNodes.add(THIRD);
        reports.clear();
        tracker.track("cache", () -> events.add("open"));
        reply(SELF);
        reply(SECOND);
        assertThat(events).containsExactly("open", "open");
    }

    @Test
    void neitherPollsNorNotifiesAfterStop() {
        tracker.stop();
        polls.clear();
        time.advance(Duration.ofSeconds(10));

        assertThat(events).isEmpty();
        assertThat(polls).isEmpty();
        assertThat(time.pendingTimers()).isZero();
    }
}
