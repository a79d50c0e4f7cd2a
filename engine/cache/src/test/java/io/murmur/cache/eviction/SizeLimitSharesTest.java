package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.murmur.cache.eviction.SizeLimitShares.Claim;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Four shards, each with a quarter of the partitions. */
class SizeLimitSharesTest {

    /** Returns each shard's final usage, given its demand, when it repeatedly evicts down to its share. */
    private static double[] usage(double... demand) {
        SizeLimitShares shares = new SizeLimitShares();
        double[] usage = demand.clone();
        for (int round = 0; round < 20; round++) {
            for (int shard = 0; shard < usage.length; shard++) {
                double share = shares.claim("cache", shard, new Claim(0.25, usage[shard], 0));
                usage[shard] = Math.min(demand[shard], share);
            }
        }
        return usage;
    }

    @Test
    void singleBusyShardGetsWholeLimit() {
        assertThat(usage(5, 0, 0, 0)).containsExactly(1, 0, 0, 0);
    }

    @Test
    void busyShardsGetEqualShares() {
        assertThat(usage(5, 1, 2, 3)).containsExactly(new double[] {0.25, 0.25, 0.25, 0.25}, within(1e-9));
    }

    @Test
    void dividesUnusedCapacityWithinLimit() {
        double[] usage = usage(5, 5, 0.09, 0);

        assertThat(usage).containsExactly(new double[] {0.45, 0.45, 0.09, 0}, within(1e-9));
        assertThat(Arrays.stream(usage).sum()).isLessThanOrEqualTo(1);
    }

    @Test
    void unevictableValuesReduceOtherShardsShares() {
        SizeLimitShares shares = new SizeLimitShares();
        shares.claim("cache", 0, new Claim(0.25, 0.7, 0.7));

        assertThat(shares.claim("cache", 1, new Claim(0.25, 0, 0))).isCloseTo(0.3, within(1e-9));

        shares.claim("cache", 1, new Claim(0.25, 0.3, 0.3));

        assertThat(shares.claim("cache", 2, new Claim(0.25, 0, 0))).isPositive().isLessThan(1e-9);
        assertThat(shares.used("cache")).isCloseTo(1, within(1e-9));
    }
}
