package io.murmur.quorum.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.quorum.Layouts;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Tests quorum rules on random layouts too large for exhaustive tests: up to five regions with up to five replicas
 * each.
 */
class LargeLayoutQuorumRuleTest {

    private static final String SEED = "20260101";

    @Provide
    Arbitrary<int[]> layouts() {
        return Arbitraries.integers()
                .between(1, 5)
                .array(int[].class)
                .ofMinSize(1)
                .ofMaxSize(5);
    }

    @Provide
    Arbitrary<Consistency> levels() {
        return Arbitraries.oneOf(
                Arbitraries.of(Consistency.Named.values()),
                Arbitraries.integers().between(1, 26).map(Consistency.Count::new));
    }

    /** Justifies choosing replicas greedily. */
    @Property(seed = SEED)
    void addingReplicasStepwiseReachesQuorumWheneverPossible(
            @ForAll("layouts") int[] layout, @ForAll("levels") Consistency level, @ForAll long seed) {
        ReplicaPlan plan = Layouts.plan(Layouts.ring(layout), 1);
        QuorumRule rule = QuorumRule.of(level, plan);
        Random random = new Random(seed);
        int possible = random.nextInt(plan.all() + 1);
        int have = possible & random.nextInt();

        int asked = 0;
        for (int index = nextHelpfulReplica(rule, possible, have, plan);
                index >= 0;
                index = nextHelpfulReplica(rule, possible, have, plan)) {
            have |= 1 << index;
            asked++;
        }

        assertThat(rule.isMetBy(have, plan)).isEqualTo(rule.isMetBy(possible, plan));
        assertThat(asked).isLessThanOrEqualTo(rule.required(0, plan));
    }

    private static int nextHelpfulReplica(QuorumRule rule, int possible, int have, ReplicaPlan plan) {
        for (int index = 0; index < plan.size(); index++) {
            if ((possible & ~have & (1 << index)) != 0 && rule.helps(have, index, plan)) {
                return index;
            }
        }
        return -1;
    }

    @Property(seed = SEED)
    void addingReplicasNeverBreaksQuorum(
            @ForAll("layouts") int[] layout, @ForAll("levels") Consistency level, @ForAll long seed) {
        ReplicaPlan plan = Layouts.plan(Layouts.ring(layout), 1);
        QuorumRule rule = QuorumRule.of(level, plan);
        int some = new Random(seed).nextInt(plan.all() + 1);

        for (int index = 0; index < plan.size(); index++) {
            int more = some | 1 << index;
            assertThat(rule.isMetBy(some, plan) && !rule.isMetBy(more, plan)).isFalse();
            assertThat(rule.counted(more, plan)).isGreaterThanOrEqualTo(rule.counted(some, plan));
        }
        assertThat(rule.isMetBy(some, plan))
                .as("counted >= required exactly when the rule is met")
                .isEqualTo(rule.counted(some, plan) >= rule.required(some, plan));
    }
}
