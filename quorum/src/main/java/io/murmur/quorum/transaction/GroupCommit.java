package io.murmur.quorum.transaction;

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
 * ends, or after two milliseconds.
 *
 * <p>All keys of a group have the same replicas, so that no request depends on a node that it would not need alone. A
 * transaction splits its group if one request delays the others.
 */
final class GroupCommit {

    private static final Duration MAX_DELAY = Duration.ofMillis(2);

    /** Requests with more keys gain little from a group. */
    private static final int MAX_KEYS = 64;

    /** A larger group gains little, and is likely to wait for one of its many locks. */
    private static final int MAX_REQUESTS = 24;

    private final TransactionCoordinator coordinator;

    /** The transactions that have not started, by the replicas of their keys. */
    private final Map<Set<NodeId>, Transaction> groups = new LinkedHashMap<>();

    /** The number of transactions that have not ended, including the groups. */
    private int transactions;

    GroupCommit(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    /** Adds a request to a group, or returns false if it should start now. */
    boolean tryAdd(TransactionCall<?> call) {
        Set<NodeId> replicas = transactions == 0 || call.isInteractive() ? null : commonReplicas(call.keys());
        if (replicas == null) {
            return false;
        }
        Transaction group = groups.get(replicas);
        if (group != null && group.calls().size() >= MAX_REQUESTS) {
            groups.remove(replicas);
            group.start();
            group = null;
        }
        if (group != null) {
            call.setGrouped(group.batch().tryAdd(call));
            coordinator.context().counters().add(QuorumCounter.TRANSACTIONS_GROUPED, call.isGrouped() ? 1 : 0);
            return call.isGrouped();
        }
        if (groups.isEmpty()) {
            coordinator.context().timers().after(MAX_DELAY, this::startGroups);
        }
        groups.put(replicas, new Transaction(coordinator, List.of(call), true));
        return true;
    }

    /** Returns the replicas of a few keys if all have the same, and otherwise null. */
    private @Nullable Set<NodeId> commonReplicas(Set<Key> keys) {
        if (keys.isEmpty() || keys.size() > MAX_KEYS) {
            return null;
        }
        Set<NodeId> replicas =
                Set.copyOf(coordinator.plan(keys.iterator().next()).owners());
        for (Key key : keys) {
            List<NodeId> owners = coordinator.plan(key).owners();
            if (owners.size() != replicas.size() || !replicas.containsAll(owners)) {
                return null;
            }
        }
        return replicas;
    }

    private void startGroups() {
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
