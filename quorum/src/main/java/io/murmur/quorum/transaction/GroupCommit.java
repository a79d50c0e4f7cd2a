package io.murmur.quorum.transaction;

import com.google.common.collect.Iterables;
import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets small requests for unrelated keys share a {@link Transaction}, and thus its messages and log records. While the
 * shard has transactions in flight, new requests collect in groups. These start when the last of those transactions
 * ends, or after about one round trip.
 *
 * <p>Each request of a group has a key on the same replicas, which store the decision record. No outcome therefore
 * depends on a node that the request would not need alone. Before the decision, a transaction splits its group if one
 * request delays the others. A request that joins later through a common key may depend on additional replicas.
 */
final class GroupCommit {

    private static final long MIN_DELAY_NANOS = Duration.ofMillis(2).toNanos();
    private static final long MAX_DELAY_NANOS = Duration.ofMillis(10).toNanos();

    /** Requests with more keys gain little from a group. */
    private static final int MAX_KEYS = 64;

    /** A larger group gains little, and is likely to wait for one of its many locks. */
    private static final int MAX_REQUESTS = 24;

    private final TransactionCoordinator coordinator;

    /** The transactions that have not started, by the replicas that all their requests need. */
    private final Map<Set<NodeId>, Transaction> groups = new LinkedHashMap<>();

    /** The number of transactions that have not ended, including the groups. */
    private int transactions;

    private @Nullable Timer timer;

    GroupCommit(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    /** Adds a request to a group, or returns false if it should start now. */
    boolean tryAdd(TransactionCall<?> call) {
        if (transactions == 0
                || call.isInteractive()
                || call.keys().isEmpty()
                || call.keys().size() > MAX_KEYS) {
            return false;
        }
        Key groupKey = chooseKey(call);
        Set<NodeId> replicas = replicasOf(groupKey);
        Transaction group = groups.get(replicas);
        if (group != null && group.calls().size() >= MAX_REQUESTS) {
            groups.remove(replicas);
            group.start();
            group = null;
        }
        if (group != null) {
            call.setGroupKey(group.batch().tryAdd(call) ? groupKey : null);
            coordinator.context().counters().add(QuorumCounter.TRANSACTIONS_GROUPED, call.isGrouped() ? 1 : 0);
            return call.isGrouped();
        }
        if (groups.isEmpty()) {
            long roundTripNanos = coordinator.context().times().smoothedRoundTripNanos();
            Duration delay = Duration.ofNanos(Math.clamp(roundTripNanos, MIN_DELAY_NANOS, MAX_DELAY_NANOS));
            timer = coordinator.context().timers().after(delay, this::startGroups);
        }
        groups.put(replicas, new Transaction(coordinator, List.of(call), true));
        return true;
    }

    /** Returns a key with the replicas of the oldest possible group, or else preferably one that this node stores. */
    private Key chooseKey(TransactionCall<?> call) {
        for (Set<NodeId> replicas : groups.keySet()) {
            Key key = keyOn(replicas, call);
            if (key != null) {
                return key;
            }
        }
        return call.keys().stream()
                .filter(key -> coordinator.plan(key).self() >= 0)
                .findFirst()
                .orElse(call.keys().iterator().next());
    }

    /**
     * Returns {@code preferred}, or a key with the group's replicas if more requests need those. A request that has
     * joined through a common key may not need them.
     */
    Key keyWithCommonReplicas(List<TransactionCall<?>> calls, Key preferred) {
        for (TransactionCall<?> call : calls) {
            Key key = call.groupKey();
            if (key != null) {
                return countUsers(calls, key) > countUsers(calls, preferred) ? key : preferred;
            }
        }
        return preferred;
    }

    /** Returns the number of requests that have a key on the replicas of {@code key}. */
    private long countUsers(List<TransactionCall<?>> calls, Key key) {
        Set<NodeId> replicas = replicasOf(key);
        return calls.stream().filter(call -> keyOn(replicas, call) != null).count();
    }

    private @Nullable Key keyOn(Set<NodeId> replicas, TransactionCall<?> call) {
        return Iterables.find(
                call.keys(), key -> replicas.containsAll(coordinator.plan(key).owners()), null);
    }

    private Set<NodeId> replicasOf(Key key) {
        return Set.copyOf(coordinator.plan(key).owners());
    }

    private void startGroups() {
        if (timer != null) {
            timer.cancel();
        }
        List<Transaction> ready = List.copyOf(groups.values());
        groups.clear();
        ready.forEach(Transaction::start);
    }

    void onTransactionCreated() {
        transactions++;
    }

    void onTransactionEnded() {
        if (--transactions == groups.size() && !groups.isEmpty()) {
            coordinator.context().timers().after(Duration.ZERO, this::startGroups);
        }
    }
}
