package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.transaction.TransactionSteps.LockResult;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns a node's cross-slot requests to {@link Lane}s (decision 0062). Requests that share a key use the same lane and
 * are batched; the others run in parallel. The assignment affects only performance, because locks isolate the lanes.
 *
 * <p>A request that needs a suspect partition waits outside the lanes until that partition responds, so that it does
 * not delay other requests.
 */
final class CrossSlotCoordinator {

    /** Number of lanes per level. Their decision records are spread evenly over the slots. */
    private static final int LANES = 32;

    /** The cache of the decisions. It is never cleared, evicted or dropped, and has as many replicas as any cache. */
    private static final String DECISION_CACHE = SystemCache.of(Caches.FUNCTIONS);

    private final CallContext context;
    private final HostSelector hosts;
    private final LockResolver locks;
    private final Map<Consistency, List<Lane>> lanesByLevel = new HashMap<>();
    private final RecentSet<Integer> stalledPartitions;
    private final RecentSet<Key> hotKeys;
    private int nextLane;

    CrossSlotCoordinator(CallContext context, HostSelector hosts, LockResolver locks) {
        this.context = context;
        this.hosts = hosts;
        this.locks = locks;
        this.stalledPartitions = new RecentSet<>(context);
        this.hotKeys = new RecentSet<>(context);
    }

    /** Returns the keys that have recently changed during a transaction, and are therefore locked before they are read. */
    RecentSet<Key> hotKeys() {
        return hotKeys;
    }

    /** Returns why a transaction on these keys must be rejected, or null if it may start. */
    @Nullable
    Failure rejection(List<Key> keys) {
        if (keys.size() > TransactionFunction.MAX_KEYS) {
            return TransactionCall.tooManyKeys(keys.size());
        }
        for (Key key : keys) {
            Failure rejection =
                    context.limits().rejection(key, context.settings().caches().get(key.cache()), 0);
            if (rejection != null) {
                return rejection;
            }
        }
        return null;
    }

    /** Queues a request that is in no lane and not in doubt. */
    void submit(TransactionCall<?> call, Consistency level) {
        Failure rejection = rejection(call.keys());
        if (rejection != null) {
            call.fail(rejection);
            return;
        }
        Map<Integer, Key> suspects = new TreeMap<>();
        for (Key key : call.keys()) {
            if (isSuspect(key, level)) {
                suspects.put(partitionOf(key), key);
            }
        }
        submitAfterProbing(suspects.values(), call, level);
    }

    /** Queues a request once a majority has responded for each of these keys. */
    void submitAfterProbing(Collection<Key> keys, TransactionCall<?> call, Consistency level) {
        if (keys.isEmpty()) {
            laneFor(call.keys(), level).add(call);
            return;
        }
        int[] outstanding = {keys.size()};
        for (Key key : keys) {
            locks.update(key, level, call.deadlineNanos(), CrossSlotSteps.Await.MAJORITY, outcome -> {
                if (outcome instanceof CasOutcome.Failed<LockResult> failed) {
                    suspect(key);
                    call.fail(failed.failure());
                } else if (--outstanding[0] == 0) {
                    laneFor(call.keys(), level).add(call);
                }
            });
        }
    }

    void host(NodeId guest, Join join, Consistency level) {
        if (rejection(join.keys()) == null) {
            laneFor(join.keys(), level).add(guest, join);
        }
    }

    /** Records that the partition of a key did not respond. */
    void suspect(Key key) {
        stalledPartitions.add(partitionOf(key));
    }

    /** Returns whether the partition of a key has recently stalled, or has no live majority. */
    boolean isSuspect(Key key, Consistency level) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        if (cache == null || stalledPartitions.contains(partitionOf(key))) {
            return true;
        }
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        return !plan.rule(plan.paxosLevel(level)).isMetBy(context.plans().alive(plan), plan);
    }

    private int partitionOf(Key key) {
        return context.environment().ring().current().partitionOf(key.slot());
    }

    private Lane laneFor(List<Key> keys, Consistency level) {
        List<Lane> lanes = lanesByLevel.computeIfAbsent(
                level,
                ignored -> IntStream.range(0, LANES)
                        .mapToObj(index -> newLane(level, index))
                        .toList());
        Lane healthy = select(lanes, keys, Lane::isHealthy);
        return healthy != null ? healthy : Objects.requireNonNull(select(lanes, keys, lane -> true));
    }

    /** Prefers a busy lane that uses one of the keys, then an idle lane that did, and then any idle lane. */
    private @Nullable Lane select(List<Lane> lanes, List<Key> keys, Predicate<Lane> isEligible) {
        Lane selected = null;
        for (Lane lane : lanes) {
            if ((selected == null || lane.isBusy()) && lane.usesAny(keys) && isEligible.test(lane)) {
                if (lane.isBusy()) {
                    return lane;
                }
                selected = lane;
            }
        }
        if (selected != null) {
            return selected;
        }
        nextLane = (nextLane + 1) % LANES;
        for (int offset = 0; offset < LANES; offset++) {
            Lane lane = lanes.get((nextLane + offset) % LANES);
            if ((selected == null || !lane.isBusy()) && isEligible.test(lane)) {
                if (!lane.isBusy()) {
                    lane.forgetKeys();
                    return lane;
                }
                selected = lane;
            }
        }
        return selected;
    }

    private Lane newLane(Consistency level, int index) {
        String name = (level.equals(Consistency.LOCAL_SERIAL) ? "local lane of " : "lane of ")
                + context.environment().self();
        Key key = Key.inSlot(DECISION_CACHE, KeyKind.DECISION, index * (Slots.COUNT / LANES), name);
        DecisionRecord record = new DecisionRecord(context, locks, key, level, true);
        return new Lane(context, this, locks, record, new Contention(context, hosts, locks, record));
    }
}
