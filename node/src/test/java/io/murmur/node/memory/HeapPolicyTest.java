package io.murmur.node.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Runs the policy against a model of G1's resizing. Sizes are in MiB. */
class HeapPolicyTest {

    private static final long MIB = 1 << 20;

    private HeapPolicy policy = new HeapPolicy(1, MIB, 6000 * MIB);
    private long heap = 2000;
    private long live = 50;
    private long collections;
    private int requests;

    @Test
    void shrinksToLiveDataPlusHeadroomWithOneCollection() {
        runBusy(60);

        assertThat(heap).isBetween(110L, 120L);
        assertThat(requests).isOne();
    }

    @Test
    void headroomGrowsWithShards() {
        policy = new HeapPolicy(4, MIB, 6000 * MIB);
        runBusy(60);

        assertThat(heap).isBetween(290L, 330L);
    }

    @Test
    void headroomGrowsWithLiveData() {
        live = 2000;
        runBusy(60);

        assertThat(heap).isBetween(3400L, 4100L);
    }

    @Test
    void headroomGrowsOnlyWhilePromotionIsFast() {
        for (int i = 0; i < 100; i++) {
            collections++;
            sample(live + i % 2 * 20L);
        }
        assertThat(heap).isGreaterThan(150);

        runBusy(60);
        assertThat(heap).isLessThan(135);
    }

    @Test
    void doesNotCollectToGrowBeyondMaximum() {
        heap = 128;
        policy = new HeapPolicy(8, MIB, heap * MIB);
        runBusy(60);

        assertThat(requests).isZero();
    }

    @Test
    void limitsRequestsThatHaveNoEffect() {
        for (int second = 0; second < 60; second++) {
            heap = 2000;
            runBusy(1);
        }

        assertThat(requests).isBetween(10, 12);
    }

    @Test
    void releasesHeadroomWhileIdle() {
        for (long millis = 0; millis < 60_000; millis += HeapPolicy.SAMPLE_MILLIS) {
            sample(live);
        }
        // G1's periodic collection.
        collections++;
        assertThat(sample(live)).isEqualTo(new HeapPolicy.Decision(15, false));
        assertThat(requests).isZero();

        heap = 60;
        runBusy(1);
        assertThat(heap).isBetween(110L, 120L);
    }

    private void runBusy(int seconds) {
        for (long millis = 0; millis < seconds * 1000L; millis += HeapPolicy.SAMPLE_MILLIS) {
            collections++;
            sample(live);
        }
    }

    private HeapPolicy.Decision sample(long old) {
        HeapPolicy.Decision decision =
                policy.decide(new HeapPolicy.Sample(heap * MIB, old * MIB, 0, live * MIB, collections));
        if (decision.shouldCollect()) {
            requests++;
            heap = 100 * (old + 2) / (100 - decision.freePercent());
        }
        return decision;
    }
}
