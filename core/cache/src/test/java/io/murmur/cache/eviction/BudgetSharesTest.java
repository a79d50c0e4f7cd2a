package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.murmur.cache.eviction.BudgetShares.Claim;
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
                double share = shares.claim("cache", shard, new Claim(0.25, held[shard], 0));
                held[shard] = Math.min(wanted[shard], share);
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
        assertThat(held(5, 1, 2, 3)).containsExactly(new double[] {0.25, 0.25, 0.25, 0.25}, within(1e-9));
    }

    @Test
    void whatSomeLeaveIsDividedAndTheBudgetIsKept() {
        double[] held = held(5, 5, 0.09, 0);

        assertThat(held).containsExactly(new double[] {0.45, 0.45, 0.09, 0}, within(1e-9));
        assertThat(Arrays.stream(held).sum()).isLessThanOrEqualTo(1);
    }

    @Test
    void whatOneHasTakenAndMayNotEvictTheOthersDoNotGet() {
        BudgetShares shares = new BudgetShares();
        shares.claim("cache", 0, new Claim(0.25, 0.7, 0.7));

        assertThat(shares.claim("cache", 1, new Claim(0.25, 0, 0))).isCloseTo(0.3, within(1e-9));

        shares.claim("cache", 1, new Claim(0.25, 0.3, 0.3));

        assertThat(shares.claim("cache", 2, new Claim(0.25, 0, 0))).isPositive().isLessThan(1e-9);
        assertThat(shares.used("cache")).isCloseTo(1, within(1e-9));
    }
}
