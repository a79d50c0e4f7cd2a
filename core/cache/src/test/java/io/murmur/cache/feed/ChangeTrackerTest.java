package io.murmur.cache.feed;

import static io.murmur.quorum.Bench.KEY;
import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.SELF;
import static io.murmur.quorum.Bench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.quorum.Bench;
import io.murmur.quorum.HandTime;
import io.murmur.quorum.Layouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 and what it tells of keys whose owners are nodes 1, 2 and 3, of one shard each. */
class ChangeTrackerTest {

    private static final Version FIRST = Bench.version(1, SECOND);
    private static final Version NEXT = Bench.version(2, SECOND);

    private final HandTime time = new HandTime();
    private final List<String> told = new ArrayList<>();
    private final Map<NodeId, Long> reports = new HashMap<>();
    private final Set<NodeId> away = new HashSet<>();
    private final Map<NodeId, TrackingMessage.Track> asked = new HashMap<>();
    private final ChangeTracker tracker = new ChangeTracker(
            SELF,
            time.clock(0),
            time,
            (to, message) -> asked.put(to, (TrackingMessage.Track) message),
            new Random(1),
            () -> Layouts.ring(3),
            away::contains,
            Caches.of(Map.of("cache", Bench.CACHE)),
            false);

    @BeforeEach
    void track() {
        tracker.listen(new ChangeTracker.Listener() {
            @Override
            public void changed(List<Change> changes) {
                changes.forEach(change -> told.add("changed " + change.version().wallMillis()));
            }

            @Override
            public void cleared(String cache) {
                told.add("cleared " + cache);
            }

            @Override
            public void lost() {
                told.add("lost");
            }
        });
        tracker.track("cache", () -> told.add("open"));
        assertThat(told).isEmpty();
        List.of(SELF, SECOND, THIRD).forEach(this::answer);
        assertThat(told).containsExactly("open");
        told.clear();
    }

    private void answer(NodeId owner, Change... changes) {
        long number = reports.merge(owner, 1L, Long::sum) - 1;
        tracker.receive(
                owner,
                new TrackingMessage.Changes(
                        Objects.requireNonNull(asked.get(owner)).id(),
                        owner.low(),
                        0,
                        1,
                        number,
                        List.of(changes),
                        List.of(),
                        new TrackingMessage.AsOf(0, 0, List.of())));
    }

    private void report(NodeId owner, Key key, Version version) {
        answer(owner, new Change(key, version));
    }

    /** All owners answer when they are asked, which is twice a second. */
    private void pass(Duration duration, NodeId... answering) {
        for (long left = duration.toMillis(); left > 0; left -= 500) {
            time.pass(Duration.ofMillis(500));
            List.of(answering).forEach(this::answer);
        }
    }

    @Test
    void aChangeIsToldOnceNoMajorityIsWithoutIt() {
        report(SECOND, KEY, FIRST);
        assertThat(told).isEmpty();

        report(THIRD, KEY, FIRST);
        assertThat(told).containsExactly("changed 1");

        report(SELF, KEY, FIRST);
        pass(Duration.ofSeconds(2), SELF, SECOND, THIRD);
        assertThat(told).hasSize(1);
    }

    @Test
    void ofTwoChangesTheOneIsToldThatAMajorityHas() {
        report(SECOND, KEY, FIRST);
        report(THIRD, KEY, NEXT);
        assertThat(told).containsExactly("changed 1");

        report(SELF, KEY, NEXT);
        assertThat(told).containsExactly("changed 1", "changed 2");
    }

    /** As when the other owners are to get it as a hint. */
    @Test
    void whatOneOwnerHasAloneIsToldAfterAWhileAndOnceMoreWhenAnotherGetsIt() {
        report(SECOND, KEY, FIRST);
        pass(Duration.ofMillis(1500), SELF, SECOND, THIRD);
        assertThat(told).containsExactly("changed 1");

        report(THIRD, KEY, FIRST);
        pass(Duration.ofMillis(1500), SELF, SECOND, THIRD);
        assertThat(told).containsExactly("changed 1", "changed 1");
    }

    @Test
    void aMissingReportMeansThatAnythingMayHaveChanged() {
        reports.merge(SECOND, 1L, Long::sum);
        report(SECOND, KEY, FIRST);

        assertThat(told).containsExactly("lost");
    }

    @Test
    void whoHearsNoMajorityIsCutOff() {
        assertThat(tracker.hearsAll()).isTrue();
        pass(Duration.ofSeconds(5), SELF, SECOND);
        assertThat(tracker.hearsAll()).isFalse();
        assertThat(tracker.isCutOff()).isFalse();

        pass(Duration.ofSeconds(5), SELF);
        assertThat(tracker.isCutOff()).isTrue();
    }

    @Test
    void aReportThatComesTwiceCountsOnce() {
        report(SECOND, KEY, FIRST);
        reports.merge(SECOND, -1L, Long::sum);
        report(SECOND, KEY, NEXT);

        pass(Duration.ofMillis(1500), SELF, THIRD);
        assertThat(told).containsExactly("changed 1");
    }

    @Test
    void anOwnerThatSaysNothingAndOneThatIsBackMeanThatAnythingMayHaveChanged() {
        pass(ChangeTracker.SILENCE, SELF, SECOND);
        assertThat(told).isEmpty();
        pass(Duration.ofSeconds(1), SELF, SECOND);
        assertThat(told).containsExactly("lost");
        pass(Duration.ofSeconds(5), SELF, SECOND);
        assertThat(told).hasSize(1);

        answer(THIRD);
        assertThat(told).containsExactly("lost", "lost");
    }

    /** Reads ask the two others alone, and both must answer. */
    @Test
    void withoutAThirdOwnerOneReportWillDo() {
        pass(ChangeTracker.SILENCE.plusSeconds(1), SELF, SECOND);
        told.clear();

        report(SECOND, KEY, FIRST);

        assertThat(told).containsExactly("changed 1");
    }

    @Test
    void whatThisNodeHasWrittenIsToldAtOnceAndNotAgain() {
        tracker.written(List.of(new ChangeTracker.Written(KEY, FIRST, 2)));
        assertThat(told).containsExactly("changed 1");

        report(SECOND, KEY, FIRST);
        report(THIRD, KEY, FIRST);
        assertThat(told).hasSize(1);
    }

    @Test
    void whatThisNodeHasWrittenToOneOwnerAloneWaitsForTheOthers() {
        tracker.written(List.of(new ChangeTracker.Written(KEY, FIRST, 1)));
        assertThat(told).isEmpty();

        report(SECOND, KEY, FIRST);
        report(THIRD, KEY, FIRST);
        assertThat(told).containsExactly("changed 1");
    }

    @Test
    void aClearIsToldOnceForAllItsPartitions() {
        for (int slot : new int[] {0, 1}) {
            report(SECOND, ClearMark.key("cache", slot, slot), FIRST);
            report(THIRD, ClearMark.key("cache", slot, slot), FIRST);
        }
        pass(Duration.ofMillis(500), SELF, SECOND, THIRD);

        assertThat(told).containsExactly("cleared cache");
    }

    @Test
    void aClearOfThisNodeIsToldAtOnce() {
        tracker.written(List.of(new ChangeTracker.Written(ClearMark.key("cache", 0, 1), FIRST, 2)));

        assertThat(told).containsExactly("cleared cache");
    }

    @Test
    void whoIsAwayIsNotWaitedForAndWhoWaitsGoesOnAtTheEnd() {
        tracker.end();
        tracker.track("cache", () -> told.add("open"));
        tracker.end();
        assertThat(told).containsExactly("open");

        away.add(THIRD);
        reports.clear();
        tracker.track("cache", () -> told.add("open"));
        answer(SELF);
        answer(SECOND);
        assertThat(told).containsExactly("open", "open");
    }

    @Test
    void nothingIsToldAndNobodyAskedAfterTheEnd() {
        tracker.end();
        asked.clear();
        time.pass(Duration.ofSeconds(10));

        assertThat(told).isEmpty();
        assertThat(asked).isEmpty();
        assertThat(time.timersWaiting()).isZero();
    }
}
