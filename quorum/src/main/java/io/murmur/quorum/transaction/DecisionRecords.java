package io.murmur.quorum.transaction;

import com.google.common.collect.Comparators;
import com.google.common.collect.Iterables;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.message.PeerMessage;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Commits and aborts transactions. A decision record is a key that holds the id and the outcome of one transaction. It
 * lies in the partition of one of the transaction's keys. Every request of a batch must have a key on the record's
 * replicas, so that its outcome depends on no node that it would not need if it ran alone.
 *
 * <p>A shard reuses its records, which leaves no tombstones. It reuses a record only after all intents of a committed
 * transaction have been replaced. An intent whose record holds a later transaction therefore belongs to an aborted
 * transaction.
 *
 * <p>The {@link DecisionSweeper} deletes old records under the same condition. A transaction must therefore be decided
 * within the {@link #commitWindow}.
 */
final class DecisionRecords {

    /** The cache of the records. It is never cleared, evicted or dropped, and has as many replicas as any cache. */
    static final String CACHE = SystemCache.of(Caches.FUNCTIONS);

    private static final Duration MAX_COMMIT_WINDOW = Duration.ofMinutes(1);

    /**
     * The use of a record by one transaction. That transaction's id is higher than the ids of the record's earlier
     * transactions.
     */
    record Lease(Key key, Consistency level, Version transactionId) {}

    /**
     * Identifies a pool of free records. Each level has its own pools, because the majorities of different levels need
     * not intersect.
     */
    private record Pool(int slot, Consistency level) {}

    private final TransactionCoordinator coordinator;
    private final Map<Pool, Deque<Key>> freeRecords = new HashMap<>();

    /** The last lease of each free record that has not been deleted since. */
    private final Map<Key, Lease> undeleted = new LinkedHashMap<>();

    DecisionRecords(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    /** Returns an unused record for a batch of requests, or null if they have no keys on common replicas. */
    @Nullable
    Lease acquire(List<TransactionCall<?>> calls, Set<Key> changed) {
        Consistency level = calls.getFirst().level();
        Key neighbour = chooseNeighbour(calls, changed);
        if (neighbour == null) {
            return null;
        }
        Ring ring = coordinator.context().ring();
        int slot = ring.firstSlot(ring.partitionOf(neighbour.slot()));
        Version id = coordinator.stamp();
        Key key = pool(slot, level).pollLast();
        if (key == null) {
            String name = Long.toHexString(id.node().low()) + "-" + Long.toHexString(id.timestamp());
            key = Key.inSlot(CACHE, KeyKind.DECISION, slot, name);
        }
        undeleted.remove(key);
        return new Lease(key, level, id);
    }

    /** Returns a key above all records of a slot, whose names are hexadecimal. */
    static Key upperBound(int slot) {
        return Key.inSlot(CACHE, KeyKind.DECISION, slot, "g");
    }

    /** Returns the maximum age of a transaction's id at its commit. All nodes have the same value. */
    Duration commitWindow() {
        return Comparators.min(
                MAX_COMMIT_WINDOW,
                coordinator.context().settings().minPurgeAge().dividedBy(2));
    }

    /**
     * Returns the key in whose partition to store the record, or null if no key's replicas suit all requests. Prefers a
     * changed key, then a contended key, then a key of the batch's last request, and then a key that this node
     * replicates.
     */
    private @Nullable Key chooseNeighbour(List<TransactionCall<?>> calls, Set<Key> changed) {
        Key best = null;
        int bestRank = -1;
        for (Key key : candidates(calls.getFirst())) {
            ReplicaPlan replicas = replicasNear(key);
            int rank = (changed.contains(key) ? 8 : 0)
                    + (coordinator.contendedKeys().contains(key) ? 4 : 0)
                    + (calls.getLast().keys().contains(key) ? 2 : 0)
                    + (replicas.self() >= 0 ? 1 : 0);
            if (rank > bestRank && Iterables.all(calls, call -> suits(replicas, call))) {
                best = key;
                bestRank = rank;
            }
        }
        return best;
    }

    /** Returns the keys of a batch's first request in whose partitions its record may lie. */
    static Iterable<Key> candidates(TransactionCall<?> first) {
        return Iterables.limit(first.keys(), PeerMessage.MAX_PARTS);
    }

    /** Returns the replicas of the records in a key's partition. */
    ReplicaPlan replicasNear(Key key) {
        CallContext context = coordinator.context();
        return context.plans().plan(key.slot(), CACHE, context.ring().replicas());
    }

    /** Returns whether a request could have its record on these replicas if it ran alone. */
    boolean suits(ReplicaPlan replicas, TransactionCall<?> call) {
        return Iterables.any(call.keys(), key -> replicasNear(key).hasSameReplicas(replicas));
    }

    void free(Lease lease) {
        pool(lease.key().slot(), lease.level()).add(lease.key());
        undeleted.put(lease.key(), lease);
    }

    /** Returns the last leases of the free records that have yet to be deleted. */
    List<Lease> undeleted() {
        return List.copyOf(undeleted.values());
    }

    /**
     * Records that a decision record has been deleted. Its key stays in the pool, because a new key would eventually
     * add another tombstone.
     */
    void onDeleted(Lease lease) {
        undeleted.remove(lease.key(), lease);
    }

    private Deque<Key> pool(int slot, Consistency level) {
        return freeRecords.computeIfAbsent(new Pool(slot, level), ignored -> new ArrayDeque<>());
    }

    /**
     * Commits a transaction that has intents in {@code keys}, unless it has been aborted. Reports whether it is
     * committed.
     */
    void commit(Lease lease, Collection<Key> keys, WaitRecorder waits, Consumer<CasOutcome<Boolean>> callback) {
        Ring ring = coordinator.context().ring();
        Decision decision = Decision.commit(lease.transactionId(), ring.epoch(), keys);
        decideOwn(lease, decision, waits, callback);
    }

    /** Aborts the transaction of an intent, unless it has committed. Reports whether it is committed. */
    void abortIfUndecided(TransactionIntent intent, Consumer<CasOutcome<Boolean>> callback) {
        coordinator.context().counters().increment(QuorumCounter.TRANSACTION_RECOVERIES);
        Consistency level = intent.levelFrom(coordinator.context().plans().localRegion());
        coordinator.update(
                intent.decisionKey(),
                level,
                step(Decision.of(intent.transactionId(), false)),
                WaitRecorder.NONE,
                callback);
    }

    /** Aborts a transaction of this shard, unless it has committed. Reports whether it is committed. */
    void abortIfUndecided(Lease lease, Consumer<CasOutcome<Boolean>> callback) {
        coordinator.context().counters().increment(QuorumCounter.TRANSACTION_RECOVERIES);
        decideOwn(lease, Decision.of(lease.transactionId(), false), WaitRecorder.NONE, callback);
    }

    /**
     * Stores a decision for a transaction of this shard. An abort after the commit window is reported as an unknown
     * outcome, because it may follow a commit whose record has been deleted, and the coordinator would run an aborted
     * transaction again.
     */
    private void decideOwn(Lease lease, Decision decision, WaitRecorder waits, Consumer<CasOutcome<Boolean>> callback) {
        Decide step = step(decision);
        coordinator.update(lease.key(), lease.level(), step, waits, outcome -> {
            boolean isUnknown = outcome instanceof CasOutcome.Done<Boolean> done
                    && !done.result()
                    && step.isLate(
                            Objects.requireNonNullElse(done.version(), Version.ZERO),
                            coordinator.context().wallMillis());
            callback.accept(isUnknown ? new CasOutcome.Failed<>(TransactionCall.IN_DOUBT) : outcome);
        });
    }

    /** Returns the atomic operation that stores a decision. */
    Decide step(Decision decision) {
        return new Decide(decision, deadlineMillis(decision.transactionId()));
    }

    /** Returns whether a transaction's {@link #commitWindow} has passed. */
    boolean isTooLateToCommit(Lease lease) {
        return coordinator.context().wallMillis() > deadlineMillis(lease.transactionId());
    }

    private long deadlineMillis(Version transactionId) {
        return transactionId.wallMillis() + commitWindow().toMillis();
    }
}
