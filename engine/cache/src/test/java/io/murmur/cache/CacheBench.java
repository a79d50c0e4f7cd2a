package io.murmur.cache;

import io.murmur.cache.eviction.SizeLimitShares;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumSettings;
import java.util.function.UnaryOperator;

/** A {@link ShardTestBench} whose shard also has eviction, expiry and change reporting. */
public final class CacheBench extends ShardTestBench {

    public final CacheShard cache;

    public CacheBench() {
        this(Layouts.ring(3));
    }

    public CacheBench(Ring ring) {
        this(ring, UnaryOperator.identity());
    }

    public CacheBench(Ring ring, UnaryOperator<QuorumSettings> change) {
        this(ring, change, 1, 0, new SizeLimitShares());
    }

    /** @param shares the same instance for all shards of the node */
    public CacheBench(
            Ring ring,
            UnaryOperator<QuorumSettings> change,
            long seed,
            long greatestTimestamp,
            SizeLimitShares shares) {
        super(ring, change, seed, greatestTimestamp);
        cache = new CacheShard(environment, settings, shard, shares);
    }

    @Override
    public void adopt(Ring next) {
        super.adopt(next);
        cache.ringChanged();
    }
}
