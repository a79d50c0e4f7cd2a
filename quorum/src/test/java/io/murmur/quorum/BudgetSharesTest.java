package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Four shards, each with a quarter of the partitions. */
class BudgetSharesTest {

    /** Returns what each holds in the end, when it would like to hold so much and evicts down to its share. */
    private static double[] held(double... wanted) {
        BudgetShares shares = new BudgetShares();
        double[] held = wanted.clone();
        for (int look = 0; look < 20; look++) {
            for (int shard = 0; shard < held.length; shard++) {
                held[shard] = Math.min(wanted[shard], shares.claim("cache", shard, 0.25, held[shard]));
            }
        }
        return held;
    }

    @Test
    void aCacheThatIsCrowdedIntoOneShardHasItsWholeBudget() {
        assertThat(held(5, 0, 0, 0)).containsExactly(1, 0, 0, 0);
    }

    @Test
    void shardsThatAllWantMoreHaveEqualParts() {
        assertThat(held(5, 1, 2, 3)).containsExactly(0.25, 0.25, 0.25, 0.25);
    }

    @Test
    void whatSomeLeaveIsDividedAndTheBudgetIsKept() {
        double[] held = held(5, 5, 0.09, 0);

        assertThat(held).containsExactly(new double[] {0.45, 0.45, 0.09, 0}, within(1e-9));
        assertThat(Arrays.stream(held).sum()).isLessThanOrEqualTo(1);
    }
}
