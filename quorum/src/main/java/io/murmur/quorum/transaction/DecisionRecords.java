package io.murmur.quorum.transaction;

import com.google.common.collect.Iterables;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumCounter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Commits and aborts transactions. A decision record is a key that holds the id and the outcome of one transaction. It
 * lies in the partition of one of the transaction's keys, so that no other partition can block them.
 *
 * <p>A shard reuses its records, which leaves no tombstones. It does so only when no intent of a committed transaction
 * is left. An intent whose record holds a later transaction is therefore aborted.
 */
final class DecisionRecords {

    /** The cache of the records. It is never cleared, evicted or dropped, and has as many replicas as any cache. */
    private static final String CACHE = SystemCache.of(Caches.FUNCTIONS);

    /** A record in use by a transaction, whose id is higher than those of the record's earlier transactions. */
    record Lease(Key key, Consistency level, Version transactionId) {}

    /** Records of different levels are separate, because their majorities need not intersect. */
    private record Pool(int slot, Consistency level) {}

    private final TransactionCoordinator coordinator;
    private final Map<Pool, Deque<Key>> freeRecords = new HashMap<>();

    DecisionRecords(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    /** Returns an unused record in the partition of one of the keys that a batch of requests has changed. */
    Lease acquire(List<TransactionCall<?>> calls, Set<Key> changed) {
        Consistency level = calls.getFirst().level();
        Key neighbour = mostSharedKey(calls, changed);
        Ring ring = coordinator.context().environment().ring().current();
        int slot = ring.firstSlot(ring.partitionOf(neighbour.slot()));
        Version id = coordinator.stamp();
        Key key = pool(slot, level).pollLast();
        if (key == null) {
            String name = Long.toHexString(id.node().low()) + "-" + Long.toHexString(id.timestamp());
            key = Key.inSlot(CACHE, KeyKind.DECISION, slot, name);
        }
        return new Lease(key, level, id);
    }

    /** Returns the key that most requests use or wait for, so that they depend on no partition but their own. */
    private Key mostSharedKey(List<TransactionCall<?>> calls, Set<Key> changed) {
        Key best = changed.iterator().next();
        Map<Key, Integer> users = new HashMap<>();
        for (TransactionCall<?> call : calls) {
            for (Key key : Iterables.limit(call.keys(), TransactionMessage.MAX_PARTS)) {
                int weight = coordinator.contendedKeys().contains(key) ? 2 : 1;
                if (changed.contains(key) && users.merge(key, weight, Integer::sum) > users.getOrDefault(best, 0)) {
                    best = key;
                }
            }
        }
        return best;
    }

    void free(Lease lease) {
        pool(lease.key().slot(), lease.level()).add(lease.key());
    }

    private Deque<Key> pool(int slot, Consistency level) {
        return freeRecords.computeIfAbsent(new Pool(slot, level), ignored -> new ArrayDeque<>());
    }

    /** Commits a transaction, unless it has been aborted. Reports whether it is committed. */
    void commit(Lease lease, WaitRecorder waits, Consumer<CasOutcome<Boolean>> callback) {
        coordinator.update(lease.key(), lease.level(), new Decide(lease.transactionId(), true), waits, callback);
    }

    /** Aborts the transaction of an intent, unless it has committed. Reports whether it is committed. */
    void abortIfUndecided(TransactionLock intent, Consumer<CasOutcome<Boolean>> callback) {
        Consistency level = intent.levelFrom(coordinator.context().plans().localRegion());
        abortIfUndecided(new Lease(intent.decisionKey(), level, intent.transactionId()), callback);
    }

    /** Aborts a transaction, unless it has committed. Reports whether it is committed. */
    void abortIfUndecided(Lease lease, Consumer<CasOutcome<Boolean>> callback) {
        coordinator.context().counters().increment(QuorumCounter.TRANSACTION_RECOVERIES);
        coordinator.update(
                lease.key(), lease.level(), new Decide(lease.transactionId(), false), WaitRecorder.NONE, callback);
    }
}
