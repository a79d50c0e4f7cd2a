package io.murmur.quorum.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.Layouts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Tests every level exhaustively, for every set of replicas in layouts of up to three regions with up to three replicas
 * each.
 */
class QuorumRuleTest {

    /** A plan, a level and the rule under test. */
    private record Case(
            ReplicaPlan plan, Consistency level, QuorumRule rule, Map<String, Integer> regions, String local) {

        /** Evaluates the level with an independent reference implementation. */
        boolean isMetBy(Map<String, Integer> answered) {
            int all = sum(regions);
            int got = sum(answered);
            int localGot = answered.getOrDefault(local, 0);
            return switch (level) {
                case Consistency.Count count -> got >= count.replicas();
                case Consistency.Named named ->
                    switch (named) {
                        case ANY, ONE -> got >= 1;
                        case TWO -> got >= 2;
                        case THREE -> got >= 3;
                        case QUORUM, SERIAL -> 2 * got > all;
                        case ALL -> got == all;
                        case LOCAL_ONE -> localGot >= 1;
                        case LOCAL_QUORUM, LOCAL_SERIAL -> 2 * localGot > regions.getOrDefault(local, 0);
                        case EACH_QUORUM ->
                            regions.entrySet().stream()
                                    .allMatch(region ->
                                            2 * answered.getOrDefault(region.getKey(), 0) > region.getValue());
                    };
            };
        }

        Map<String, Integer> answered(int owners) {
            Map<String, Integer> byRegion = new HashMap<>();
            for (int index = 0; index < plan.size(); index++) {
                if ((owners & (1 << index)) != 0) {
                    byRegion.merge(regionOf(index), 1, Integer::sum);
                }
            }
            return byRegion;
        }

        private String regionOf(int index) {
            for (int region = 0; region < plan.regionCount(); region++) {
                if ((plan.region(region) & (1 << index)) != 0) {
                    return "r" + region;
                }
            }
            throw new AssertionError("in no region: " + index);
        }

        private static int sum(Map<String, Integer> counts) {
            return counts.values().stream().mapToInt(Integer::intValue).sum();
        }
    }

    private static List<Consistency> levels() {
        List<Consistency> levels = new ArrayList<>(List.of(Consistency.Named.values()));
        for (int count = 1; count <= 10; count++) {
            levels.add(new Consistency.Count(count));
        }
        return levels;
    }

    private static void forAllCases(Consumer<Case> check) {
        for (int a = 1; a <= 3; a++) {
            for (int b = 0; b <= 3; b++) {
                for (int c = 0; c <= (b == 0 ? 0 : 2); c++) {
                    Ring ring = Layouts.ring(a, b, c);
                    ReplicaPlan plan = Layouts.plan(ring, 1);
                    Map<String, Integer> regions = new HashMap<>();
                    for (int region = 0; region < plan.regionCount(); region++) {
                        regions.put("r" + region, Integer.bitCount(plan.region(region)));
                    }
                    assertThat(regions).containsEntry("r0", a);
                    assertThat(plan.size()).isEqualTo(a + b + c);
                    for (Consistency level : levels()) {
                        check.accept(new Case(plan, level, QuorumRule.of(level, plan), regions, "r0"));
                    }
                }
            }
        }
    }

    @Test
    void ruleMatchesReference() {
        forAllCases(testCase -> {
            for (int owners = 0; owners <= testCase.plan.all(); owners++) {
                assertThat(testCase.rule.isMetBy(owners, testCase.plan))
                        .as("%s of %s by %s", testCase.level, testCase.regions, testCase.answered(owners))
                        .isEqualTo(testCase.isMetBy(testCase.answered(owners)));
            }
        });
    }

    @Test
    void nearestSetIsSufficientAndMinimal() {
        Random random = new Random(1);
        forAllCases(testCase -> {
            for (int candidates = 0; candidates <= testCase.plan.all(); candidates++) {
                int[] order = shuffled(testCase.plan.size(), random);
                int chosen = testCase.rule.nearest(candidates, order, testCase.plan);

                assertThat(chosen & ~candidates).isZero();
                assertThat(testCase.rule.isMetBy(chosen, testCase.plan))
                        .isEqualTo(testCase.rule.isMetBy(candidates, testCase.plan));
                if (testCase.rule.isMetBy(chosen, testCase.plan)) {
                    for (int index = 0; index < testCase.plan.size(); index++) {
                        int without = chosen & ~(1 << index);
                        assertThat(without != chosen && testCase.rule.isMetBy(without, testCase.plan))
                                .as("one more than needed")
                                .isFalse();
                    }
                }
            }
        });
    }

    @Test
    void prefersNearerReplicas() {
        ReplicaPlan plan = Layouts.plan(Layouts.ring(3), 1);
        QuorumRule quorum = QuorumRule.of(Consistency.QUORUM, plan);

        assertThat(quorum.nearest(0b111, new int[] {2, 0, 1}, plan)).isEqualTo(0b101);
        assertThat(quorum.nearest(0b011, new int[] {2, 0, 1}, plan)).isEqualTo(0b011);
    }

    @Test
    void anyTwoQuorumsIntersect() {
        for (int[] regions : new int[][] {{1}, {2}, {3}, {3, 3}, {3, 2, 1}}) {
            ReplicaPlan plan = Layouts.plan(Layouts.ring(regions), 1);
            for (Consistency level : List.of(Consistency.QUORUM, Consistency.EACH_QUORUM)) {
                QuorumRule rule = QuorumRule.of(level, plan);
                for (int first = 0; first <= plan.all(); first++) {
                    for (int other = 0; other <= plan.all(); other++) {
                        if (rule.isMetBy(first, plan) && rule.isMetBy(other, plan)) {
                            assertThat(first & other).isNotZero();
                        }
                    }
                }
            }
        }
    }

    /** Applies random and repeated acknowledgements and failures. */
    @Test
    void roundMatchesReference() {
        Random random = new Random(2);
        forAllCases(testCase -> {
            int possible = random.nextInt(testCase.plan.all() + 1);
            CountingRound responses = new CountingRound(testCase.plan, testCase.level, possible);
            int acknowledged = 0;
            int lost = testCase.plan.all() & ~possible;
            for (int step = 0; step < 12; step++) {
                int index = random.nextInt(testCase.plan.size());
                int bit = 1 << index;
                if (random.nextBoolean()) {
                    responses.onSuccess(index);
                    acknowledged |= bit;
                    lost &= ~bit;
                } else {
                    responses.onFailure(index);
                    lost |= bit & ~acknowledged;
                }
                assertThat(responses.acknowledged()).isEqualTo(acknowledged);
                assertThat(responses.isMet()).isEqualTo(testCase.isMetBy(testCase.answered(acknowledged)));
                assertThat(responses.cannotSucceed())
                        .isEqualTo(!testCase.isMetBy(testCase.answered(testCase.plan.all() & ~lost)));
                assertThat(responses.counted()).isLessThanOrEqualTo(Integer.bitCount(acknowledged));
            }
        });
    }

    private static int[] shuffled(int size, Random random) {
        int[] order = new int[size];
        for (int i = 0; i < size; i++) {
            int other = random.nextInt(i + 1);
            order[i] = order[other];
            order[other] = i;
        }
        return order;
    }
}
