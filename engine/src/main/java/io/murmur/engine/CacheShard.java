package io.murmur.engine;

import io.murmur.engine.eviction.CacheUsage;
import io.murmur.engine.eviction.ShardEviction;
import io.murmur.engine.expiry.ExpirySweeper;
import io.murmur.engine.feed.ChangeReporter;
import io.murmur.engine.size.NodeSizes;
import io.murmur.engine.size.ShardSizes;
import io.murmur.engine.size.UnusedQueues;
import io.murmur.model.NodeId;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Purpose;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.CellObserver;
import io.murmur.spi.DeadlineIndex;
import io.murmur.spi.RangeTombstones;
import java.util.List;
import java.util.Map;

/** Adds eviction, expiry and change reporting to a {@link QuorumShard}. Use it only on the shard's thread. */
public final class CacheShard {

    private final ShardSizes sizes;
    private final ShardEviction eviction;
    private final ChangeReporter changeReporter;
    private final ExpirySweeper expiries;

    /**
     * Creates the cache policies of a shard, and sets the access listener of {@code quorum}.
     *
     * @param environment the environment of {@code quorum}
     * @param settings the settings of {@code quorum}
     * @param nodeSizes the same instance for all shards of the node
     */
    public CacheShard(
            QuorumEnvironment environment,
            QuorumSettings settings,
            QuorumShard quorum,
            RangeTombstones rangeTombstones,
            DeadlineIndex deadlines,
            NodeSizes nodeSizes,
            UnusedQueues unusedQueues) {
        this.sizes = new ShardSizes(environment, settings, rangeTombstones, unusedQueues, nodeSizes);
        this.eviction = new ShardEviction(environment, settings, quorum, sizes, unusedQueues);
        this.changeReporter = new ChangeReporter(environment, settings, quorum);
        this.expiries = new ExpirySweeper(environment, settings, quorum, deadlines, changeReporter);
        quorum.setAccessListener(eviction);
    }

    /** Switches to the cache definitions of a new ring. Call it after {@link QuorumShard#ringChanged}. */
    public void ringChanged() {
        sizes.ringChanged();
        eviction.cachesChanged();
        expiries.cachesChanged();
    }

    /** Starts or renews a node's subscription to this shard's changes; see {@link ChangeReporter#receive}. */
    public void track(NodeId from, TrackingMessage.Track request, List<Long> silences) {
        if (changeReporter.receive(from, request, silences) && request.purpose() == Purpose.CHANGE_FEED) {
            expiries.cachesChanged();
        }
    }

    /** Returns the sweeper of expired values. It must be registered as an observer of the shard's storage. */
    public ExpirySweeper expiries() {
        return expiries;
    }

    /**
     * Returns the reporter of changes to subscribed nodes. It must be registered as an observer of the shard's storage.
     */
    public ChangeReporter changeReporter() {
        return changeReporter;
    }

    /** Returns the observer that measures caches and starts evictions. It must be registered with the shard's storage. */
    public CellObserver sizeObserver() {
        return sizes.and(eviction.observer());
    }

    public ShardSizes sizes() {
        return sizes;
    }

    /** Returns the usage of each cache that has been accessed or has a size limit. */
    public Map<String, CacheUsage> usageByCache() {
        return eviction.usageByCache();
    }
}
