package io.murmur.model.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CacheStepsTest {

    private static final Ring RING = RingPlanner.first(
            8,
            2,
            List.of(
                    new Member(new NodeId(1, 1), "a", "a", 7000, "r", "z1", 1),
                    new Member(new NodeId(2, 2), "b", "b", 7000, "r", "z2", 1)));
    private static final CacheSettings CACHE = cache(2);
    private static final CacheSettings OTHER = new CacheSettings(
            "sessions",
            2,
            Consistency.QUORUM,
            Consistency.QUORUM,
            Durability.FSYNC,
            null,
            new CacheSizeLimit(100, Long.MAX_VALUE, CacheSizeLimit.Eviction.LRU),
            Set.of(),
            true,
            true,
            0);

    private static CacheSettings cache(int replicas) {
        return new CacheSettings("sessions", replicas, Consistency.QUORUM, Consistency.QUORUM, Durability.FSYNC, null);
    }

    private static Ring with(CacheChange... changes) throws RingSteps.Refused {
        Ring ring = RING;
        for (CacheChange change : changes) {
            assertThat(CacheSteps.isApplied(ring, change)).isFalse();
            Ring next = CacheSteps.change(ring, change);
            assertThat(CacheSteps.isApplied(next, change)).isTrue();
            assertThat(next.epoch()).isEqualTo(ring.epoch() + 1);
            assertThat(next.owners()).isEqualTo(ring.owners());
            assertThat(next.ownershipEpoch()).isEqualTo(ring.ownershipEpoch());
            ring = next;
        }
        return ring;
    }

    private static void assertRejected(Ring ring, CacheChange change, String reason) {
        assertThatThrownBy(() -> CacheSteps.change(ring, change))
                .isInstanceOf(RingSteps.Refused.class)
                .hasMessageContaining(reason);
    }

    @Test
    void createsAltersClosesAndDropsCache() throws RingSteps.Refused {
        Ring created = with(new CacheChange.Create(CACHE), new CacheChange.Alter(CACHE, OTHER));
        assertThat(created.caches()).containsExactly(Map.entry("sessions", OTHER));

        Ring closed = CacheSteps.change(created, new CacheChange.Close("sessions"));
        assertThat(closed.isClosed("sessions")).isTrue();
        assertThat(closed.caches()).containsKey("sessions");

        assertThat(CacheSteps.change(closed, new CacheChange.Drop("sessions")).caches())
                .isEmpty();
    }

    @Test
    void rejectsInvalidChanges() throws RingSteps.Refused {
        Ring created = with(new CacheChange.Create(CACHE));
        Ring closed = with(new CacheChange.Create(CACHE), new CacheChange.Close("sessions"));

        assertRejected(RING, new CacheChange.Create(cache(3)), "this cluster allows at most 2");
        assertRejected(created, new CacheChange.Create(OTHER), "cache 'sessions' already exists");
        assertRejected(created, new CacheChange.Alter(OTHER, CACHE), "was changed concurrently");
        assertRejected(created, new CacheChange.Alter(CACHE, cache(1)), "has 2 replicas; change that");
        assertRejected(RING, new CacheChange.Alter(CACHE, OTHER), "there is no cache 'sessions'");
        assertRejected(created, new CacheChange.Drop("sessions"), "is in use");
        assertRejected(closed, new CacheChange.Create(CACHE), "is being dropped");
        assertRejected(closed, new CacheChange.Alter(CACHE, OTHER), "is being dropped");
    }

    @Test
    void keepsCachesAcrossMembershipChange() throws RingSteps.Refused {
        Ring ring = with(new CacheChange.Create(CACHE));
        Member third = new Member(new NodeId(3, 3), "c", "c", 7000, "r", "z3", 1);

        Ring joint = RingSteps.start(ring, new RingChange.Join(third));
        Ring changed = CacheSteps.change(joint, new CacheChange.Alter(CACHE, OTHER));
        assertThat(Objects.requireNonNull(changed.transition())).isEqualTo(joint.transition());
        while (changed.transition() != null) {
            changed = RingSteps.synced(
                    changed, RingSteps.pendingNodes(changed).iterator().next());
        }

        assertThat(changed.members()).contains(third);
        assertThat(changed.caches()).containsValue(OTHER);
    }
}
