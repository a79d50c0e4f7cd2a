package io.murmur.model.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Durability;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CacheStepsTest {

    private static final Ring RING = RingPlanner.first(
            8,
            2,
            List.of(
                    new Member(new NodeId(1, 1), "a", "a", 7000, "r", "z1", 1),
                    new Member(new NodeId(2, 2), "b", "b", 7000, "r", "z2", 1)));
    private static final CacheSettings CACHE = cache(2);
    private static final CacheSettings OTHER =
            CACHE.within(new CacheBudget(100, Long.MAX_VALUE, CacheBudget.Eviction.LRU));

    private static CacheSettings cache(int replicas) {
        return new CacheSettings("sessions", replicas, Level.QUORUM, Level.QUORUM, Durability.FSYNC, null);
    }

    private static Ring with(CacheChange... changes) throws RingSteps.Refused {
        Ring ring = RING;
        for (CacheChange change : changes) {
            assertThat(CacheSteps.isDone(ring, change)).isFalse();
            Ring next = CacheSteps.change(ring, change);
            assertThat(CacheSteps.isDone(next, change)).isTrue();
            assertThat(next.epoch()).isEqualTo(ring.epoch() + 1);
            assertThat(next.owners()).isEqualTo(ring.owners());
            assertThat(next.since()).isEqualTo(ring.since());
            ring = next;
        }
        return ring;
    }

    private static void isRefused(Ring ring, CacheChange change, String why) {
        assertThatThrownBy(() -> CacheSteps.change(ring, change))
                .isInstanceOf(RingSteps.Refused.class)
                .hasMessageContaining(why);
    }

    @Test
    void aCacheIsMadeChangedClosedAndDropped() throws RingSteps.Refused {
        Ring made = with(new CacheChange.Create(CACHE), new CacheChange.Alter(CACHE, OTHER));
        assertThat(made.caches()).containsExactly(Map.entry("sessions", OTHER));

        Ring closed = CacheSteps.change(made, new CacheChange.Close("sessions"));
        assertThat(closed.isClosed("sessions")).isTrue();
        assertThat(closed.caches()).containsKey("sessions");

        assertThat(CacheSteps.change(closed, new CacheChange.Drop("sessions")).caches())
                .isEmpty();
    }

    @Test
    void whatMakesNoSenseIsRefused() throws RingSteps.Refused {
        Ring made = with(new CacheChange.Create(CACHE));
        Ring closed = with(new CacheChange.Create(CACHE), new CacheChange.Close("sessions"));

        isRefused(RING, new CacheChange.Create(cache(3)), "this cluster keeps 2 at most");
        isRefused(made, new CacheChange.Create(OTHER), "there is a cache 'sessions' already");
        isRefused(made, new CacheChange.Alter(OTHER, CACHE), "somebody else has changed");
        isRefused(made, new CacheChange.Alter(CACHE, cache(1)), "has 2 replicas, which is fixed");
        isRefused(RING, new CacheChange.Alter(CACHE, OTHER), "there is no cache 'sessions'");
        isRefused(made, new CacheChange.Drop("sessions"), "is in use");
        isRefused(closed, new CacheChange.Create(CACHE), "is being dropped");
        isRefused(closed, new CacheChange.Alter(CACHE, OTHER), "is being dropped");
    }

    @Test
    void nodesComeAndGoAndTheCachesStay() throws RingSteps.Refused {
        Ring ring = with(new CacheChange.Create(CACHE));
        Member third = new Member(new NodeId(3, 3), "c", "c", 7000, "r", "z3", 1);

        Ring joint = RingSteps.begin(ring, new RingChange.Join(third));
        Ring changed = CacheSteps.change(joint, new CacheChange.Alter(CACHE, OTHER));
        assertThat(Objects.requireNonNull(changed.transition())).isEqualTo(joint.transition());
        while (changed.transition() != null) {
            changed = RingSteps.synced(
                    changed, RingSteps.behind(changed).iterator().next());
        }

        assertThat(changed.members()).contains(third);
        assertThat(changed.caches()).containsValue(OTHER);
    }
}
