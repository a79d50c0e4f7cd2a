package io.murmur.node.memory;

import static io.murmur.node.memory.HeapPolicy.Action.EVACUATE;
import static io.murmur.node.memory.HeapPolicy.Action.MARK;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the policy against a model of G1's resizing. Sizes are in MiB. */
class HeapPolicyTest {

    private static final long MIB = 1 << 20;

    private HeapPolicy policy = new HeapPolicy(1, MIB, 6000 * MIB);
    private long heap = 2000;
    private long live = 50;
    private long collections;
    private long allocated;
    private long operations;
    private int requests;
    private final List<HeapPolicy.Action> actions = new ArrayList<>();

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
            operations += 1_000;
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
    void shrinksOnceWhenIdleAlthoughBackgroundWorkCausesCollections() {
        runBusy(60);
        actions.clear();

        run(120, 0, 2);

        assertThat(actions).hasSize(11).startsWith(MARK, EVACUATE).endsWith(EVACUATE, MARK);
        assertThat(heap).isBetween(58L, 64L);
    }

    @Test
    void growsWithinASecondAfterAnIdleTime() {
        run(60, 0, 0);
        assertThat(heap).isLessThan(64);

        runBusy(1);

        assertThat(heap).isBetween(110L, 120L);
    }

    @ParameterizedTest
    @CsvSource({"200, 0", "0, 24"})
    void keepsHeadroomForFewRequestsOrManyAllocations(int operationsPerSecond, int mibPerSecond) {
        run(120, operationsPerSecond, mibPerSecond);

        assertThat(heap).isBetween(110L, 120L);
        assertThat(actions).doesNotContain(EVACUATE);
    }

    private void runBusy(int seconds) {
        run(seconds, 10_000, 40);
    }

    private void run(int seconds, int operationsPerSecond, int mibPerSecond) {
        for (long millis = 0; millis < seconds * 1000L; millis += HeapPolicy.SAMPLE_MILLIS) {
            collections++;
            operations += operationsPerSecond * HeapPolicy.SAMPLE_MILLIS / 1000;
            allocated += mibPerSecond * MIB * HeapPolicy.SAMPLE_MILLIS / 1000;
            sample(live);
        }
    }

    private void sample(long old) {
        HeapPolicy.Decision decision = policy.decide(
                new HeapPolicy.Sample(heap * MIB, old * MIB, 0, live * MIB, collections, allocated, operations));
        if (decision.action() != HeapPolicy.Action.NONE) {
            actions.add(decision.action());
        }
        if (decision.action() == MARK) {
            requests++;
            heap = 100 * (old + 2) / (100 - decision.freePercent());
        }
    }
}
