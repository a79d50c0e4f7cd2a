package io.murmur.quorum.transaction;

import com.google.common.collect.Comparators;
import com.google.common.collect.Iterables;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerMessage;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Commits and aborts transactions. A decision record is a key that holds the id and the outcome of one transaction. It
 * lies in the partition of one of the transaction's keys. Every request of a batch must have a key on the record's
 * replicas, so that its outcome depends on no node that it would not need if it ran alone.
 *
 * <p>A shard reuses its records, which leaves no tombstones. It reuses a record only after its transaction is
 * {@linkplain ReleasePhase finished}. A vote whose record holds a later transaction is therefore aborted or redundant.
 *
 * <p>The {@link DecisionSweeper} deletes old records under the same condition. A coordinator must therefore decide within
 * the {@link #commitWindow}.
 */
final class DecisionRecords {

    /** The cache of the records. It is never cleared, evicted or dropped, and has as many replicas as any cache. */
    static final String CACHE = SystemCache.of(Caches.FUNCTIONS);

    /** The rank of a written key of the last request that this node replicates; see {@link #chooseNeighbour}. */
    private static final int BEST_UNCONTENDED_RANK = 8 + 2 + 1;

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

    /** A record whose transaction was finished at a cluster time. */
    record Finished(Lease lease, long atMillis) {}

    /** The records of finished transactions that may hold a decision. */
    private final Map<Key, Finished> undeleted = new LinkedHashMap<>();

    /** The records in use that may hold a decision. */
    private final Set<Key> written = new HashSet<>();

    DecisionRecords(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    /**
     * Returns an unused record for a batch of requests, or null if they have no keys on common replicas.
     *
     * @param id a new version of this shard
     */
    @Nullable
    Lease acquire(List<TransactionCall<?>> calls, Predicate<Key> isWritten, Version id) {
        Consistency level = calls.getFirst().level();
        Key neighbour = chooseNeighbour(calls, isWritten);
        if (neighbour == null) {
            return null;
        }
        Ring ring = coordinator.context().ring();
        int slot = ring.firstSlot(ring.partitionOf(neighbour.slot()));
        Key key = pool(slot, level).pollLast();
        if (key == null) {
            String name = Long.toHexString(id.node().low()) + "-" + Long.toHexString(id.timestamp());
            key = Key.inSlot(CACHE, KeyKind.DECISION, slot, name);
        }
        if (undeleted.remove(key) != null) {
            written.add(key);
        }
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
    private @Nullable Key chooseNeighbour(List<TransactionCall<?>> calls, Predicate<Key> isWritten) {
        Key best = null;
        int bestRank = -1;
        for (Key key : candidates(calls.getFirst())) {
            ReplicaPlan replicas = replicasNear(key);
            int rank = (isWritten.test(key) ? 8 : 0)
                    + (coordinator.contendedKeys().contains(key) ? 4 : 0)
                    + (calls.getLast().keys().contains(key) ? 2 : 0)
                    + (replicas.self() >= 0 ? 1 : 0);
            if (rank > bestRank && Iterables.all(calls, call -> suits(replicas, call))) {
                best = key;
                bestRank = rank;
            }
            if (bestRank >= BEST_UNCONTENDED_RANK && coordinator.contendedKeys().isEmpty()) {
                break;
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
        return replicasOf(key.slot());
    }

    ReplicaPlan replicasOf(int slot) {
        CallContext context = coordinator.context();
        return context.plans().plan(slot, CACHE, context.ring().replicas());
    }

    /** Returns whether a request could have its record on these replicas if it ran alone. */
    boolean suits(ReplicaPlan replicas, TransactionCall<?> call) {
        return Iterables.any(call.keys(), key -> replicasNear(key).hasSameReplicas(replicas));
    }

    /** Lets another transaction use the record of a finished one. */
    void free(Lease lease) {
        pool(lease.key().slot(), lease.level()).add(lease.key());
        if (written.remove(lease.key())) {
            deleteLater(lease);
        }
    }

    /** Notes that a record's transaction is finished. */
    void deleteLater(Lease lease) {
        undeleted.putIfAbsent(
                lease.key(), new Finished(lease, coordinator.context().wallMillis()));
    }

    boolean isFinished(Key record) {
        return undeleted.containsKey(record);
    }

    List<Finished> undeleted() {
        return List.copyOf(undeleted.values());
    }

    /**
     * Records that a decision record has been deleted. Its key stays in the pool, because a new key would eventually
     * add another tombstone.
     */
    void onDeleted(Finished record) {
        undeleted.remove(record.lease().key(), record);
    }

    /** Notes that a record is never reused, because its transaction may be unfinished. */
    void abandon(Lease lease) {
        written.remove(lease.key());
    }

    private Deque<Key> pool(int slot, Consistency level) {
        return freeRecords.computeIfAbsent(new Pool(slot, level), ignored -> new ArrayDeque<>());
    }

    /**
     * Stores a decision for a transaction of this shard, unless it has one, and reports whether it is committed. After the
     * commit window the outcome is unknown, because the record may have been deleted.
     */
    void decide(Lease lease, Decision decision, WaitRecorder waits, Consumer<CasOutcome<Boolean>> callback) {
        written.add(lease.key());
        Decide step = new Decide(decision, deadlineMillis(lease.transactionId()));
        coordinator.update(
                lease.key(),
                lease.level(),
                step,
                waits,
                outcome -> callback.accept(
                        switch (outcome) {
                            case CasOutcome.Done<Decide.Result> done
                            when done.result() == Decide.Result.LATE ->
                                new CasOutcome.Failed<>(TransactionCall.IN_DOUBT);
                            case CasOutcome.Done<Decide.Result> done ->
                                new CasOutcome.Done<>(
                                        done.result() == Decide.Result.COMMITTED, done.version(), done.holders());
                            case CasOutcome.Failed<Decide.Result> failed -> new CasOutcome.Failed<>(failed.failure());
                        }));
    }

    /** Returns whether a transaction's {@link #commitWindow} has passed. */
    boolean isTooLateToCommit(Lease lease) {
        return coordinator.context().wallMillis() > deadlineMillis(lease.transactionId());
    }

    private long deadlineMillis(Version transactionId) {
        return transactionId.wallMillis() + commitWindow().toMillis();
    }
}
