package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.protocol.Failure.Effect;
import org.junit.jupiter.api.Test;

class OrderCheckTest {

    private static final String LOST = "an acknowledged write is not lost to an earlier one (invariants 2, 6)";
    private static final String UNREAD = "an acknowledged write is read (invariants 1, 2)";
    private static final String BACK_IN_TIME = "reads never go back in time (invariant 3)";
    private static final String RESURRECTED = "overwritten or deleted values never reappear (invariants 2, 5)";

    private final HistoryBuilder history = HistoryBuilder.inOneRegion();

    @Test
    void acceptsSequentialHistory() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).reads("x", 10);
        history.during(4, 5).put("y", 20);
        history.during(6, 7).delete(30);
        history.during(8, 9).reads(null, 30);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void detectsStaleRead() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).put("y", 20);
        history.during(4, 5).reads("x", 10);

        assertThat(history.orderViolations()).containsExactly(UNREAD, RESURRECTED);
    }

    @Test
    void detectsEmptyReadAfterAcknowledgedWrite() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).readsNoCell();

        assertThat(history.orderViolations()).containsExactly(UNREAD);
    }

    @Test
    void allowsPurgeOfOldTombstone() {
        history.during(0, 1).deleteAtWallTime();
        history.during(20_000, 20_001).readsNoCell();

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void detectsEarlyTombstonePurge() {
        history.during(0, 1).deleteAtWallTime();
        history.during(5_000, 5_001).readsNoCell();

        assertThat(history.orderViolations()).containsExactly(UNREAD);
    }

    @Test
    void detectsPurgeOfLiveValue() {
        history.during(0, 1).put("x", 10);
        history.during(20_000, 20_001).readsNoCell();

        assertThat(history.orderViolations()).containsExactly(UNREAD);
    }

    @Test
    void detectsRestampThatHidesAcknowledgedWrite() {
        history.during(0, 9).at(Consistency.TWO).put("x", 10);
        history.during(1, 8).put("y", 20);
        history.during(10, 11).reads("y", 20);
        history.during(12, 13).reads("y", 25);
        assertThat(history.orderViolations()).isEmpty();

        history.during(14, 15).reads("x", 30);
        assertThat(history.orderViolations()).containsExactly("a restamped value hides no acknowledged write");
    }

    @Test
    void detectsMajorityWriteThatJumpsOverConcurrentWrite() {
        history.during(0, 9).put("x", 10);
        history.during(1, 8).put("y", 20);
        history.during(2, 3).reads("y", 20);
        history.during(14, 15).reads("x", 30);

        assertThat(history.orderViolations()).containsExactly("a majority write takes effect once");
    }

    @Test
    void detectsLostMajorityWriteDuringFailedDelete() {
        history.during(0, 1).put("x", 50);
        history.during(2, 5).deleteFails();
        history.during(3, 4).put("y", 40);

        assertThat(history.orderViolations()).containsExactly(LOST);
    }

    @Test
    void allowsEitherConcurrentWriteToWinAtNumberedLevel() {
        history.during(0, 9).at(Consistency.TWO).put("x", 10);
        history.during(1, 8).put("y", 20);
        history.during(14, 15).reads("x", 30);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void allowsPurgeOfDeletedValue() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).deleteAtWallTime();
        history.during(20_000, 20_001).readsNoCell();

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void allowsPurgeAfterDeleteWithUnknownOutcome() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).deleteFails();
        history.during(20_000, 20_001).readsNoCell();

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void detectsLostValueDespiteOlderTombstone() {
        history.during(0, 1).delete(5);
        history.during(2, 3).put("x", 10);
        history.during(20_000, 20_001).readsNoCell();

        assertThat(history.orderViolations()).containsExactly(UNREAD);
    }

    @Test
    void allowsPurgeOfExpiredValue() {
        history.during(0, 1).putWithTtl(1_000, "x", 10);
        history.during(2, 3).reads("x", 10);
        history.during(20_000, 20_001).readsNoCell();

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void readMaySeeOrMissInFlightWrite() {
        history.during(0, 1).put("x", 10);
        history.during(2, 9).put("y", 20);
        history.during(3, 4).reads("x", 10);
        history.during(5, 6).reads("y", 20);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void writeWithUnknownOutcomeMayAppearLater() {
        history.during(0, 1).putFails("x", Effect.UNKNOWN);
        history.during(2, 3).put("y", 10);
        history.during(4, 5).reads("y", 10);
        history.during(6, 7).reads("x", 20);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void detectsNonMonotonicReads() {
        history.during(0, 9).put("y", 20);
        history.during(1, 2).reads("y", 20);
        history.during(3, 4).reads("x", 10);

        assertThat(history.orderViolations()).containsExactly(BACK_IN_TIME);
    }

    @Test
    void readsThatOverlapMayDisagree() {
        history.during(0, 9).put("y", 20);
        history.during(1, 4).reads("y", 20);
        history.during(3, 5).reads("x", 10);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void allowsNonMonotonicReadsAtLevelOne() {
        history.during(0, 9).put("y", 20);
        history.during(1, 2).at(Consistency.ONE).reads("y", 20);
        history.during(3, 4).at(Consistency.ONE).reads("x", 10);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void detectsWriteWithLowerVersionThanEarlierWrite() {
        history.during(0, 1).put("x", 50);
        history.during(2, 3).put("y", 40);

        assertThat(history.orderViolations()).containsExactly(LOST);
    }

    @Test
    void detectsWriteWithLowerVersionThanEarlierRead() {
        history.during(0, 9).put("x", 50);
        history.during(1, 2).reads("x", 50);
        history.during(3, 4).put("y", 40);

        assertThat(history.orderViolations()).containsExactly(LOST);
    }

    @Test
    void writeAtLevelOneMayLoseToEarlierWrite() {
        history.during(0, 1).at(Consistency.ONE).put("x", 50);
        history.during(2, 3).at(Consistency.ONE).put("y", 40);
        history.during(4, 5).at(Consistency.ALL).reads("x", 50);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void readAtLevelAllMustSeeWriteAtLevelOne() {
        history.during(0, 1).at(Consistency.ONE).put("x", 10);
        history.during(2, 3).readsNoCell();
        history.during(4, 5).at(Consistency.ALL).readsNoCell();

        assertThat(history.orderViolations()).containsExactly(UNREAD);
    }

    /** One of the two acknowledgements came from a fallback node, so only a read at ALL must see the write. */
    @Test
    void excludesHintedAcksFromWriteQuorum() {
        history.during(0, 1).withHintedAcks(1).put("x", 10);
        history.during(2, 3).readsNoCell();
        assertThat(history.orderViolations()).isEmpty();

        history.during(4, 5).at(Consistency.ALL).readsNoCell();
        assertThat(history.orderViolations()).containsExactly(UNREAD);
    }

    @Test
    void readsMayMissWriteStoredOnlyAsHints() {
        history.during(0, 1).at(Consistency.ANY).withHintedAcks(1).put("x", 10);
        history.during(2, 3).withHintedAcks(2).put("y", 20);
        history.during(4, 5).at(Consistency.ALL).readsNoCell();

        assertThat(history.orderViolations()).isEmpty();
    }

    /** Fallback nodes cannot report newer cells, so a later write may get a lower version. */
    @Test
    void sloppyWriteMayLoseToEarlierWrite() {
        history.during(0, 1).put("x", 20);
        history.during(2, 3).withHintedAcks(2).put("y", 10);
        history.during(4, 5).reads("x", 20);

        assertThat(history.orderViolations()).isEmpty();
    }

    @Test
    void excludesHintedAcksFromLocalQuorum() {
        HistoryBuilder twoRegions = HistoryBuilder.inTwoRegions();
        twoRegions.during(0, 1).at(Consistency.LOCAL_QUORUM).withHintedAcks(1).put("x", 10);
        twoRegions.during(2, 3).at(Consistency.LOCAL_QUORUM).readsNoCell();

        assertThat(twoRegions.orderViolations()).isEmpty();
    }

    @Test
    void detectsValueResurrectedWithHigherVersion() {
        history.during(0, 1).put("x", 10);
        history.during(2, 3).delete(20);
        history.during(4, 5).reads("x", 30);

        assertThat(history.orderViolations()).containsExactly(RESURRECTED);
    }

    @Test
    void localQuorumsOfTwoRegionsNeedNotAgree() {
        HistoryBuilder twoRegions = HistoryBuilder.inTwoRegions();
        twoRegions
                .during(0, 1)
                .at(Consistency.LOCAL_QUORUM)
                .via(HistoryBuilder.node(0, 0))
                .put("x", 10);
        twoRegions
                .during(2, 3)
                .at(Consistency.LOCAL_QUORUM)
                .via(HistoryBuilder.node(1, 0))
                .readsNoCell();
        assertThat(twoRegions.orderViolations()).isEmpty();

        twoRegions
                .during(4, 5)
                .at(Consistency.LOCAL_QUORUM)
                .via(HistoryBuilder.node(0, 1))
                .readsNoCell();
        assertThat(twoRegions.orderViolations()).containsExactly(UNREAD);
    }

    @Test
    void computesQuorumIntersection() {
        HistoryBuilder two = HistoryBuilder.inTwoRegions();

        assertThat(two.quorum(Consistency.QUORUM, 0).intersects(two.quorum(Consistency.QUORUM, 1)))
                .isTrue();
        assertThat(two.quorum(Consistency.EACH_QUORUM, 0).intersects(two.quorum(Consistency.LOCAL_QUORUM, 1)))
                .isTrue();
        assertThat(two.quorum(Consistency.EACH_QUORUM, 0).intersects(two.quorum(Consistency.QUORUM, 1)))
                .isTrue();
        assertThat(two.quorum(Consistency.LOCAL_QUORUM, 0).intersects(two.quorum(Consistency.QUORUM, 0)))
                .isFalse();
        assertThat(two.quorum(Consistency.ALL, 0).intersects(two.quorum(Consistency.LOCAL_ONE, 1)))
                .isTrue();
        assertThat(two.quorum(Consistency.ALL, 0).intersects(two.quorum(Consistency.ANY, 1)))
                .isFalse();
        assertThat(two.quorum(new Consistency.Count(3), 0).intersects(two.quorum(new Consistency.Count(3), 0)))
                .isFalse();
        assertThat(two.quorum(new Consistency.Count(3), 0).intersects(two.quorum(new Consistency.Count(4), 0)))
                .isTrue();
    }
}
