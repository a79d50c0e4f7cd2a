package io.murmur.quorum.transaction;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.Storage.ScanOutcome.CellPage;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.TransactionStep;
import io.murmur.quorum.transaction.DecisionRecords.Lease;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes old {@linkplain DecisionRecords decision records}, one step at a time. Confined to the shard's thread.
 *
 * <p>A pass first deletes the shard's own free records, which have no intents. It then scans the partitions of which
 * this node is the first live replica for abandoned records, such as those of a node that has restarted. It deletes the
 * record of a commit only after it has replaced all intents of that transaction. The next pass retries any record for
 * which a step has failed.
 */
public final class DecisionSweeper {

    /** The age at which a free record is deleted, in {@linkplain DecisionRecords#commitWindow commit windows}. */
    private static final int FREE_AGE = 2;

    /**
     * The age at which any other record is deleted. It is higher, so that the record's own shard has time to delete it
     * without checking the transaction's keys.
     */
    private static final int ABANDONED_AGE = 3;

    /**
     * The level for abandoned records. A majority of each region intersects the majorities of both SERIAL and
     * LOCAL_SERIAL.
     */
    private static final Consistency LEVEL = Consistency.EACH_QUORUM;

    private static final Duration STEP_PAUSE = Duration.ofMillis(2);
    private static final int SCAN_LIMIT = 32;
    private static final int RELEASES_PER_STEP = 32;

    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final DecisionRecords records;

    /** The remaining steps of the current pass. Each ends by calling {@link #next}. */
    private final Deque<Runnable> steps = new ArrayDeque<>();

    /** The intents that remain to be replaced for each confirmed commit, so that a failure loses no progress. */
    private final Map<Lease, Decision.Intents> unreleased = new LinkedHashMap<>();

    private boolean isStopped;

    /**
     * Deletes a record, unless it holds a later transaction. The result is false if the record is too young to delete.
     *
     * @param notBeforeMillis the earliest cluster time for the deletion. It is checked again here, because the clock
     *     may have been ahead when the step was queued
     */
    public record Delete(Version transactionId, long notBeforeMillis) implements TransactionStep<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            Decision last = Decision.in(current);
            if (last == null || last.transactionId().isAfter(transactionId)) {
                return new Update.Keep<>(true);
            }
            return wallMillis < notBeforeMillis ? new Update.Keep<>(false) : new Update.Remove<>(true);
        }
    }

    /** Creates an idle sweeper. */
    public DecisionSweeper(TransactionCoordinator coordinator) {
        this.coordinator = coordinator;
        this.context = coordinator.context();
        this.records = coordinator.decisions();
    }

    /** Schedules the first pass. Call it once, when the node has a ring. */
    public void start() {
        next();
    }

    /** Starts no further step. */
    public void stop() {
        isStopped = true;
    }

    private void next() {
        Duration pause = steps.isEmpty() ? records.commitWindow().dividedBy(2) : STEP_PAUSE;
        Runnable step = steps.isEmpty() ? this::startPass : steps.pop();
        context.timers().after(pause, () -> {
            if (!isStopped) {
                step.run();
            }
        });
    }

    private void startPass() {
        Ring ring = context.ring();
        for (Lease lease : records.undeleted()) {
            if (isOlder(lease.transactionId(), FREE_AGE)) {
                steps.add(() -> delete(lease));
            }
        }
        unreleased.forEach((lease, intents) -> steps.add(() -> release(lease, intents)));
        scanLater(slotsToScan(ring), null);
        next();
    }

    private boolean isOlder(Version transactionId, int windows) {
        return context.wallMillis() > millisAtAge(transactionId, windows);
    }

    /** Returns the time at which a transaction is a number of commit windows old on every node's clock. */
    private long millisAtAge(Version transactionId, int windows) {
        return transactionId.wallMillis()
                + windows * records.commitWindow().toMillis()
                + context.hybridClock().maxSkewMillis();
    }

    private SlotSet slotsToScan(Ring ring) {
        BitSet slots = new BitSet();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (context.settings().handlesPartition(partition)
                    && context.environment().isFirstLiveReplica(ring, partition)) {
                slots.set(ring.firstSlot(partition));
            }
        }
        return SlotSet.of(slots);
    }

    private void scanLater(SlotSet slots, @Nullable Key after) {
        if (slots.isEmpty()) {
            return;
        }
        steps.add(() -> context.environment()
                .storage()
                .scanCache(DecisionRecords.CACHE, slots, after, SCAN_LIMIT, outcome -> {
                    if (outcome instanceof CellPage page) {
                        onPage(slots, page);
                    }
                    next();
                }));
    }

    private void onPage(SlotSet slots, CellPage page) {
        for (KeyedCell entry : page.entries()) {
            Decision local = Decision.in(entry.cell());
            if (local != null && slots.contains(entry.key().slot()) && isOlder(local.transactionId(), ABANDONED_AGE)) {
                steps.add(() -> recover(new Lease(entry.key(), LEVEL, local.transactionId()), local));
            }
        }
        Key last = page.continueAfter();
        if (last != null && last.compareTo(DecisionRecords.upperBound(last.slot())) < 0) {
            scanLater(slots, last);
        } else if (last != null) {
            scanLater(slots.minus(SlotSet.range(0, last.slot())), null);
        }
    }

    /** Determines the outcome of a transaction, because the local decision may never have reached a majority. */
    private void recover(Lease lease, Decision local) {
        Decision.Intents intents = local.intents();
        // Keep a commit that lists no intents, because any key may still have one of its intents.
        if ((local.isCommit() && intents == null) || unreleased.containsKey(lease)) {
            next();
            return;
        }
        update(lease.key(), LEVEL, records.step(Decision.of(lease.transactionId(), false)), outcome -> {
            if (outcome instanceof CasOutcome.Done<Boolean> done) {
                if (!done.result()) {
                    steps.push(() -> delete(lease));
                } else if (intents != null) {
                    steps.push(() -> release(lease, intents));
                }
            }
        });
    }

    /** Replaces the intents of a committed transaction in several steps, and then deletes its record. */
    private void release(Lease lease, Decision.Intents intents) {
        List<Key> keys = intents.keys();
        if (keys.isEmpty()) {
            unreleased.remove(lease);
            delete(lease);
            return;
        }
        unreleased.put(lease, intents);
        int count = Math.min(keys.size(), RELEASES_PER_STEP);
        Decision.Intents rest = new Decision.Intents(intents.epoch(), keys.subList(count, keys.size()));
        IntentResolver.Release release = new IntentResolver.Release(lease.transactionId(), true);
        List<Boolean> results = new ArrayList<>();
        for (Key key : keys.subList(0, count)) {
            coordinator.update(key, LEVEL, release, WaitRecorder.NONE, outcome -> {
                results.add(
                        outcome instanceof CasOutcome.Done<Boolean> || isDroppedSince(key.cache(), intents.epoch()));
                if (results.size() == count) {
                    if (!results.contains(false)) {
                        steps.add(() -> release(lease, rest));
                    }
                    next();
                }
            });
        }
    }

    /**
     * Returns whether a cache has been dropped since the ring of {@code epoch}. Until this node has a later ring, an
     * unknown cache may instead be one that was just created.
     */
    private boolean isDroppedSince(String cache, long epoch) {
        return context.ring().epoch() > epoch
                && !context.settings().caches().replicas().containsKey(Key.baseCache(cache));
    }

    private void delete(Lease lease) {
        Delete delete = new Delete(lease.transactionId(), millisAtAge(lease.transactionId(), FREE_AGE));
        update(lease.key(), lease.level(), delete, outcome -> {
            if (outcome instanceof CasOutcome.Done<Boolean> done && done.result()) {
                records.onDeleted(lease);
            }
        });
    }

    /** Runs an atomic operation, then the callback, and then the next step. */
    private void update(
            Key key, Consistency level, TransactionStep<Boolean> operation, Consumer<CasOutcome<Boolean>> callback) {
        coordinator.update(key, level, operation, WaitRecorder.NONE, callback.andThen(outcome -> next()));
    }
}
