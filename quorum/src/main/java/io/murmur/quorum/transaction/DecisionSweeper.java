package io.murmur.quorum.transaction;

import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Resolved;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.TransactionStep;
import io.murmur.quorum.transaction.DecisionRecords.Finished;
import io.murmur.quorum.transaction.DecisionRecords.Lease;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome.CellPage;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction.Update;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes old {@linkplain DecisionRecords decision records}, one step at a time. Confined to the shard's thread.
 *
 * <p>A pass first deletes the records of finished transactions. It then scans the partitions of which this node is the
 * first live replica for abandoned records, such as those of a node that has restarted. It finishes their transactions
 * by sending the outcome to all replicas. The next pass retries any record for which a step has failed.
 */
public final class DecisionSweeper {

    /** The age at which a free record is deleted, in {@linkplain DecisionRecords#commitWindow commit windows}. */
    private static final int FREE_AGE = 2;

    /**
     * The age at which any other record is deleted. It is higher, so that the record's own shard has time to delete it
     * without asking the replicas.
     */
    private static final int ABANDONED_AGE = 3;

    /**
     * The level for abandoned records. A majority of each region intersects the majorities of both SERIAL and
     * LOCAL_SERIAL.
     */
    private static final Consistency LEVEL = Consistency.EACH_QUORUM;

    private static final Duration STEP_PAUSE = Duration.ofMillis(2);
    private static final int SCAN_LIMIT = 32;
    private static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(2);

    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final DecisionRecords records;

    /** The remaining steps of the current pass. Each ends by calling {@link #next}. */
    private final Deque<Runnable> steps = new ArrayDeque<>();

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
        for (Finished record : records.undeleted()) {
            if (context.wallMillis() > deletionMillis(record)) {
                steps.add(() -> delete(record));
            }
        }
        scanLater(slotsToScan(ring), null);
        next();
    }

    /** Returns the time from which no decision that was proposed before the transaction finished can be stored. */
    private long deletionMillis(Finished record) {
        return Math.max(
                afterWindows(record.lease().transactionId().wallMillis(), FREE_AGE),
                afterWindows(record.atMillis(), 1));
    }

    /** Returns the time at which a number of commit windows have passed on every node's clock. */
    private long afterWindows(long millis, int windows) {
        return millis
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
            if (local != null
                    && slots.contains(entry.key().slot())
                    && !records.isFinished(entry.key())
                    && context.wallMillis() > afterWindows(local.transactionId().wallMillis(), ABANDONED_AGE)) {
                steps.add(() -> recover(new Lease(entry.key(), LEVEL, local.transactionId())));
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
    private void recover(Lease lease) {
        update(lease.key(), LEVEL, new Confirm(lease.transactionId()), outcome -> {
            if (outcome instanceof CasOutcome.Done<Optional<Decision>> done) {
                done.result().ifPresent(decision -> steps.push(() -> new Finishing(lease, decision).start()));
            }
        });
    }

    /** Returns the record's decision if it still belongs to a transaction. */
    public record Confirm(Version transactionId) implements TransactionStep<Optional<Decision>> {
        @Override
        public Update<Optional<Decision>> apply(Cell.@Nullable Live current, long wallMillis) {
            return new Update.Keep<>(Optional.ofNullable(Decision.in(current))
                    .filter(decision -> decision.transactionId().equals(transactionId)));
        }
    }

    /**
     * Sends an outcome to all replicas of its partitions, and then runs the next step. A majority would not suffice,
     * because it is unknown which replicas have voted.
     */
    private final class Finishing implements PeerCalls.ReplyHandler {
        private final Lease lease;
        private final Decision decision;
        private final ShardReplies acknowledged = new ShardReplies();
        private final SetMultimap<NodeId, Integer> slots = LinkedHashMultimap.create();
        private final long callId = context.calls().open(this);
        private final Timer timeout = context.timers().after(RESOLVE_TIMEOUT, this::end);

        Finishing(Lease lease, Decision decision) {
            this.lease = lease;
            this.decision = decision;
        }

        void start() {
            Ring ring = context.ring();
            decision.slots(ring)
                    .forEach(slot -> records.replicasOf(slot).owners().forEach(node -> slots.put(node, slot)));
            if (!Iterables.all(slots.keySet(), context.plans()::isAlive)) {
                end();
                return;
            }
            Outcome outcome = decision.isCommit() ? Outcome.COMMITTED : Outcome.ABORTED;
            long deadlineNanos = context.now() + RESOLVE_TIMEOUT.toNanos();
            slots.asMap()
                    .forEach((node, own) -> context.channels()
                            .sendAlone(
                                    node,
                                    new Resolve(
                                            callId,
                                            ring.epoch(),
                                            deadlineNanos,
                                            decision.transactionId(),
                                            null,
                                            outcome,
                                            List.copyOf(own))));
            endIfFinished();
        }

        @Override
        public void onReply(NodeId from, Message.Reply reply) {
            if (reply instanceof Resolved resolved) {
                acknowledged.add(from, resolved.shard());
                endIfFinished();
            }
        }

        private void endIfFinished() {
            Ring ring = context.ring();
            if (Iterables.all(slots.entries(), it -> acknowledged.has(it.getKey(), ring.partitionOf(it.getValue())))) {
                records.deleteLater(lease);
                end();
            }
        }

        private void end() {
            timeout.cancel();
            context.calls().close(callId);
            next();
        }
    }

    private void delete(Finished record) {
        Lease lease = record.lease();
        update(lease.key(), lease.level(), new Delete(lease.transactionId(), deletionMillis(record)), outcome -> {
            if (outcome instanceof CasOutcome.Done<Boolean> done && done.result()) {
                records.onDeleted(record);
            }
        });
    }

    /** Runs an atomic operation, then the callback, and then the next step. */
    private <R> void update(
            Key key, Consistency level, TransactionStep<R> operation, Consumer<CasOutcome<R>> callback) {
        coordinator.update(key, level, operation, WaitRecorder.NONE, callback.andThen(outcome -> next()));
    }
}
