package io.murmur.cache;

import io.murmur.cache.eviction.CacheUsage;
import io.murmur.cache.eviction.ShardEviction;
import io.murmur.cache.eviction.SizeLimitShares;
import io.murmur.cache.eviction.UnusedQueues;
import io.murmur.cache.expiry.ExpiryNotifier;
import io.murmur.cache.feed.ChangeReporter;
import io.murmur.cluster.CellObserver;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.Purpose;
import io.murmur.model.NodeId;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import java.util.List;
import java.util.Map;

/** Adds eviction, expiry and change reporting to a {@link QuorumShard}. Use it only on the shard's thread. */
public final class CacheShard {

    private final ShardEviction eviction;
    private final ChangeReporter changeReporter;
    private final ExpiryNotifier expiries;

    /**
     * Creates the cache policies of a shard, and sets the access listener of {@code quorum}.
     *
     * @param environment the environment of {@code quorum}
     * @param settings the settings of {@code quorum}
     * @param shares the same instance for all shards of the node
     */
    public CacheShard(
            QuorumEnvironment environment,
            QuorumSettings settings,
            QuorumShard quorum,
            SizeLimitShares shares,
            UnusedQueues unusedQueues) {
        this.eviction = new ShardEviction(environment, settings, quorum, shares, unusedQueues);
        this.changeReporter = new ChangeReporter(environment, settings, quorum);
        this.expiries = new ExpiryNotifier(environment, settings, quorum, changeReporter);
        quorum.setAccessListener(eviction);
    }

    /** Switches to the cache definitions of a new ring. Call it after {@link QuorumShard#ringChanged}. */
    public void ringChanged() {
        eviction.cachesChanged();
        expiries.cachesChanged();
    }

    /** Starts or renews a node's subscription to this shard's changes; see {@link ChangeReporter#receive}. */
    public void track(NodeId from, TrackingMessage.Track request, List<Long> silences) {
        if (changeReporter.receive(from, request, silences) && request.purpose() == Purpose.CHANGE_FEED) {
            expiries.cachesChanged();
        }
    }

    /** Returns the detector of expired values. It must be registered as an observer of the shard's storage. */
    public ExpiryNotifier expiries() {
        return expiries;
    }

    /**
     * Returns the reporter of changes to subscribed nodes. It must be registered as an observer of the shard's storage.
     */
    public ChangeReporter changeReporter() {
        return changeReporter;
    }

    /** Returns the detector of large collections. It must be registered as an observer of the shard's storage. */
    public CellObserver largeRoots() {
        return eviction.largeRoots();
    }

    /** Returns the usage of each cache that has been accessed or has a size limit. */
    public Map<String, CacheUsage> usageByCache() {
        return eviction.usageByCache();
    }
}
