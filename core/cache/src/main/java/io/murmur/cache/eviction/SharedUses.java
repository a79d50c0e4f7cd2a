package io.murmur.cache.eviction;

import io.murmur.cluster.Uses;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import org.jspecify.annotations.Nullable;

/**
 * Uses of values, as far as owners have to hear of them to evict the right ones. A read asks some owners, and only those count it. So the others are asked for a digest as
 * well, which nobody waits for. Owners count few uses, so that is needed for the first few reads of a value. A coordinator that is no owner cannot tell which those are, and tells the
 * first living owner alone, which evicts. On the shard's thread.
 */
final class SharedUses {

    /** Of later reads one in so many is told of: an owner that has restarted knows no uses. */
    private static final int REMIND_EVERY = 64;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final ReplicaPlans plans;

    SharedUses(QuorumEnvironment environment, QuorumSettings settings, ReplicaPlans plans) {
        this.environment = environment;
        this.settings = settings;
        this.plans = plans;
    }

    /**
     * Tells of a read, if it has found a value, in a cache that evicts by use.
     *
     * @param asked places of the owners that know of it
     */
    void share(Key key, @Nullable Cell found, ReplicaPlan plan, int asked) {
        if (!(found instanceof Cell.Live) || Cell.isGhost(found) || !isEvictedByUse(settings.caches(), key)) {
            return;
        }
        int alive = plans.alive(plan);
        int unaware = (plan.self() < 0 ? Integer.lowestOneBit(alive) : alive & ~(1 << plan.self())) & ~asked;
        if (unaware == 0
                || (environment.storage().uses().of(key).uses() == Uses.MAX_USES
                        && environment.random().nextInt(REMIND_EVERY) != 0)) {
            return;
        }
        long deadlineNanos =
                environment.clock().monotonicNanos() + settings.readTimeout().toNanos();
        for (int place = 0; place < plan.size(); place++) {
            if ((unaware & (1 << place)) != 0) {
                environment
                        .network()
                        .send(
                                plan.node(place),
                                new PeerRequest.ReadDigest(
                                        environment.calls().nextId(), plan.epoch(), deadlineNanos, key));
            }
        }
    }

    private static boolean isEvictedByUse(Caches caches, Key key) {
        CacheSettings cache = caches.get(key.cache());
        return cache != null
                && caches.isBounded(cache)
                && cache.budget().eviction().isByUse();
    }
}
