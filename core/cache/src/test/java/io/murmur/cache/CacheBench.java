package io.murmur.cache;

import io.murmur.cache.eviction.BudgetShares;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.common.QuorumSettings;
import java.util.function.UnaryOperator;

/** A {@link Bench} whose shard also has eviction, expiry and change reporting. */
public final class CacheBench extends Bench {

    public final CacheShard cache;

    public CacheBench() {
        this(Layouts.ring(3));
    }

    public CacheBench(Ring ring) {
        this(ring, UnaryOperator.identity());
    }

    public CacheBench(Ring ring, UnaryOperator<QuorumSettings> change) {
        this(ring, change, 1, 0, new BudgetShares());
    }

    /** @param shares the same instance for all shards of the node */
    public CacheBench(
            Ring ring, UnaryOperator<QuorumSettings> change, long seed, long greatestTimestamp, BudgetShares shares) {
        super(ring, change, seed, greatestTimestamp);
        cache = new CacheShard(environment, settings, shard, shares);
    }

    @Override
    public void adopt(Ring next) {
        super.adopt(next);
        cache.ringChanged();
    }
}
