package io.murmur.engine.eviction;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.spi.AccessCounters;
import java.time.Duration;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Reports each read to the replicas that the read did not query. Every replica needs to know which values are in use,
 * because any replica may evict a value from all replicas. The report is a digest request whose reply is ignored.
 *
 * <p>A coordinator that is a replica reports every read until its own use count is saturated. Any other coordinator
 * reports every read to the first live replica, which normally evicts. In addition, one read of each value per second
 * is reported to all replicas (a "reminder"), because a replica's count may be missing after a renewal
 * ({@link Evictor}), a restart or a lost message.
 *
 * <p>Use it only on the shard's thread.
 */
final class AccessReporter {

    private static final Duration REMINDER_PERIOD = Duration.ofSeconds(1);

    /** Maximum number of reminders per period. Frequently read values are the most likely to get one. */
    private static final int MAX_REMINDERS = 1024;

    private static final int HASH_BITS = 16;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final ReplicaPlans plans;

    /** Hashes of the values that had a reminder in this period. */
    private final BitSet reminded = new BitSet();

    private int reminders;

    /** Changes in each period, so that two values do not keep colliding. */
    private long hashMultiplier;

    AccessReporter(QuorumEnvironment environment, QuorumSettings settings, ReplicaPlans plans) {
        this.environment = environment;
        this.settings = settings;
        this.plans = plans;
    }

    /**
     * Reports a read if it found a value and the cache evicts by use.
     *
     * @param queried bit mask of the replicas that the read queried, by index in the plan
     */
    void report(Key key, @Nullable Cell found, ReplicaPlan plan, int queried) {
        if (!(found instanceof Cell.Live)
                || Cell.isEvictionTombstone(found)
                || !isEvictedByUse(settings.caches(), key)) {
            return;
        }
        int alive = plans.alive(plan);
        int unaware = (plan.self() < 0 ? alive : alive & ~(1 << plan.self())) & ~queried;
        if (unaware != 0 && !takeReminder(key, found)) {
            if (plan.self() < 0) {
                unaware &= Integer.lowestOneBit(alive);
            } else if (environment.storage().uses().of(key).uses() == AccessCounters.MAX_USES) {
                unaware = 0;
            }
        }
        if (unaware == 0) {
            return;
        }
        long deadlineNanos =
                environment.clock().monotonicNanos() + settings.readTimeout().toNanos();
        for (int index = 0; index < plan.size(); index++) {
            if ((unaware & (1 << index)) != 0) {
                environment
                        .network()
                        .send(
                                plan.node(index),
                                new PeerRequest.ReadDigest(
                                        environment.calls().nextId(), plan.epoch(), deadlineNanos, key));
            }
        }
    }

    /**
     * Returns whether to report this read to all replicas, and if so records that. Each version of a key gets at most
     * one such reminder per period.
     */
    private boolean takeReminder(Key key, Cell value) {
        if (reminders == MAX_REMINDERS) {
            return false;
        }
        if (reminders == 0) {
            reminded.clear();
            hashMultiplier = environment.random().nextLong() | 1;
            environment.timers().after(REMINDER_PERIOD, () -> reminders = 0);
        }
        int hash =
                (int) (((key.hashCode() + value.version().timestamp()) * hashMultiplier) >>> (Long.SIZE - HASH_BITS));
        if (reminded.get(hash)) {
            return false;
        }
        reminded.set(hash);
        reminders++;
        return true;
    }

    private static boolean isEvictedByUse(Caches caches, Key key) {
        CacheSettings cache = caches.get(key.cache());
        return cache != null
                && caches.isBounded(cache)
                && cache.sizeLimit().eviction().isAccessBased();
    }
}
