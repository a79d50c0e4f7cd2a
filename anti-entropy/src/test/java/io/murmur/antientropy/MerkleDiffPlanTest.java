package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.antientropy.MerkleDiffPlan.DiffStep.Compare;
import io.murmur.antientropy.MerkleDiffPlan.DiffStep.Copy;
import io.murmur.model.Backoff;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply.KeyDigest;
import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.spi.Throttle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests diff planning, key comparison, throttling and backoff. */
class MerkleDiffPlanTest {

    private static final SlotDigest NONE = SlotDigest.EMPTY;
    private static final SlotDigest LARGE = new SlotDigest(1, 100, 100_000);
    private static final SlotDigest OTHER_LARGE = new SlotDigest(2, 100, 100_000);
    private static final SlotDigest SMALL = new SlotDigest(3, 2, 2_000);

    private static List<MerkleDiffPlan.DiffStep> plan(List<SlotDigest> ours, List<SlotDigest> theirs) {
        return MerkleDiffPlan.forCatchUp(16, ours, theirs, new BitSet());
    }

    @Test
    void skipsEqualSlotsAndEmptySourceSlots() {
        assertThat(plan(List.of(NONE, LARGE, LARGE), List.of(NONE, LARGE, NONE)))
                .isEmpty();
    }

    @Test
    void mergesAdjacentCopiesAcrossEmptySlots() {
        assertThat(plan(List.of(NONE, NONE, NONE, LARGE, NONE, NONE), List.of(LARGE, NONE, LARGE, NONE, LARGE, NONE)))
                .containsExactly(new Copy(16, 20));
    }

    @Test
    void copyRangeEndsAtEqualOrComparedSlot() {
        assertThat(plan(List.of(NONE, LARGE, NONE, OTHER_LARGE, NONE), List.of(LARGE, LARGE, LARGE, LARGE, LARGE)))
                .containsExactly(new Copy(16, 16), new Copy(18, 18), new Compare(19, 1), new Copy(20, 20));
    }

    @Test
    void copiesSlotWhenCheaperThanComparing() {
        assertThat(plan(List.of(SMALL, LARGE), List.of(LARGE, SMALL)))
                .containsExactly(new Copy(16, 16), new Compare(17, 0));
    }

    // ---- differences

    private static Digest digest(int version, int checksum) {
        return new Digest(new Version(version, version == 0 ? NodeId.FORMAT_7_CLIENTS : new NodeId(1, 1)), checksum);
    }

    @Test
    void findsMissingAndOlderKeysOnBothSides() {
        Random random = new Random(5);
        for (int round = 0; round < 500; round++) {
            TreeMap<Key, Digest> ours = new TreeMap<>();
            TreeMap<Key, Digest> theirs = new TreeMap<>();
            for (int i = 0; i < 30; i++) {
                Key key = Key.of("cache", "{tag}" + random.nextInt(20));
                (random.nextBoolean() ? ours : theirs).put(key, digest(random.nextInt(3), random.nextInt(2)));
            }
            List<KeyDigest> page = new ArrayList<>();
            theirs.forEach((key, digest) -> page.add(new KeyDigest(key, digest)));

            KeyDifference difference = KeyDifference.of(page, ours);

            for (int i = 0; i < 20; i++) {
                Key key = Key.of("cache", "{tag}" + i);
                Digest local = ours.get(key);
                Digest their = theirs.get(key);
                boolean isEqual = local == null ? their == null : local.equals(their);
                boolean isGreaterHere =
                        local != null && (their == null || local.version().compareTo(their.version()) > 0);
                boolean isGreaterThere =
                        their != null && (local == null || their.version().compareTo(local.version()) > 0);
                boolean hasSameVersion = !isEqual && !isGreaterHere && !isGreaterThere;
                boolean mayBeEither = hasSameVersion
                        && local != null
                        && local.version().node().equals(NodeId.FORMAT_7_CLIENTS);
                assertThat(difference.disputed().contains(key)).isEqualTo(hasSameVersion && !mayBeEither);
                assertThat(difference.toPull().contains(key)).isEqualTo(isGreaterThere || mayBeEither);
                assertThat(difference.toPush().contains(key)).isEqualTo(isGreaterHere || mayBeEither);
            }
            assertThat(difference.toPull()).isSorted().doesNotHaveDuplicates();
        }
    }

    // ---- throttling and backoff

    @Test
    void throttleSpacesReservations() {
        Throttle throttle = new Throttle(1000, 50);

        assertThat(throttle.reserve(500, 50)).isEqualTo(Duration.ZERO);
        assertThat(throttle.reserve(100, 50)).isEqualTo(Duration.ofMillis(500));
        assertThat(throttle.reserve(1, 50)).isEqualTo(Duration.ofMillis(600));
    }

    @Test
    void throttleAppliesSizeCorrections() {
        Throttle throttle = new Throttle(1000, 0);
        throttle.reserve(500, 0);

        throttle.correct(-400);
        assertThat(throttle.reserve(0, 0)).isEqualTo(Duration.ofMillis(100));
        throttle.correct(900);
        assertThat(throttle.reserve(0, 0)).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void throttleAllowsNoBurstAfterIdleTime() {
        Throttle throttle = new Throttle(1000, Long.MAX_VALUE - 10);
        long muchLater = Long.MAX_VALUE - 10 + Duration.ofHours(1).toNanos();

        assertThat(throttle.reserve(100, muchLater)).isEqualTo(Duration.ZERO);
        assertThat(throttle.reserve(100, muchLater)).isEqualTo(Duration.ofMillis(100));
    }

    @Test
    void backoffGrowsWithJitterUpToMaximum() {
        Backoff backoff =
                Backoff.doubling(Duration.ofMillis(10), Duration.ofMillis(100)).withJitter(new Random(1));

        for (int failures = 0; failures < 100; failures++) {
            long maxMillis = Math.min(100, failures > 6 ? 100 : 10L << failures);
            assertThat(backoff.after(failures))
                    .isBetween(Duration.ofMillis(maxMillis / 2), Duration.ofMillis(maxMillis));
        }
        assertThat(backoff.after(9)).isNotEqualTo(backoff.after(9));
    }
}
