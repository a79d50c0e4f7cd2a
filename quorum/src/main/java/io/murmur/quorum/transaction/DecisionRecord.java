package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The key under which this node decides a sequence of transactions, and the cached last {@link TransactionDecision}. A
 * decision is overwritten only after all its keys have been released.
 */
final class DecisionRecord {

    private final CallContext context;
    private final LockResolver locks;
    private final TransactionHost host;
    private final Key key;
    private final Consistency level;
    private final boolean isCrossSlot;

    /** The encoded last decision, or null if none exists. */
    private @Nullable TypedValue last;

    private Version lastId = Version.ZERO;
    private boolean isFinished;

    DecisionRecord(CallContext context, LockResolver locks, Key key, Consistency level, boolean isCrossSlot) {
        this.context = context;
        this.locks = locks;
        this.host = new TransactionHost(context, key);
        this.key = key;
        this.level = level;
        this.isCrossSlot = isCrossSlot;
    }

    Key key() {
        return key;
    }

    boolean isCrossSlot() {
        return isCrossSlot;
    }

    Consistency level() {
        return level;
    }

    /** Returns the host of the guests whose receipts this record stores. */
    TransactionHost host() {
        return host;
    }

    /** Returns the {@linkplain TransactionLock#region region} for locks. */
    @Nullable
    String region() {
        return level.equals(Consistency.LOCAL_SERIAL) ? context.plans().localRegion() : null;
    }

    /** Returns whether the cached decision is believed to be current, and all its keys have been released. */
    boolean isFinished() {
        return isFinished;
    }

    /** Returns the id of the last decided transaction, or {@link Version#ZERO}. */
    Version lastId() {
        return lastId;
    }

    int sizeBytes() {
        return last == null ? 0 : last.length();
    }

    /**
     * Returns a new transaction id. Two shards can lock the same key, and their clocks can issue the same version, so
     * cross-slot transactions have odd timestamps and the others even ones.
     */
    Version nextId() {
        Version id;
        do {
            id = context.hybridClock().stamp();
        } while ((id.timestamp() % 2 != 0) != isCrossSlot);
        return id;
    }

    /** Returns the latest deadline of these requests and of the waiting guests, or the current time if that is later. */
    long latestDeadline(Collection<TransactionCall<?>> calls) {
        return LongStream.concat(calls.stream().mapToLong(TransactionCall::deadlineNanos), host.deadlines())
                .reduce(context.now(), TransactionCall::later);
    }

    /** Reads the last decision and releases its keys. Reports the failure, or null on success. */
    void recover(long deadlineNanos, Consumer<@Nullable Failure> callback) {
        UpdateFunction<Optional<Cell.Live>> read =
                (current, wallMillis) -> new UpdateFunction.Update.Keep<>(Optional.ofNullable(current));
        locks.update(key, level, deadlineNanos, read, outcome -> {
            switch (outcome) {
                case CasOutcome.Done<Optional<Cell.Live>> done -> {
                    Cell.Live held = done.result().orElse(null);
                    TransactionDecision decision = Objects.requireNonNullElse(
                            TransactionDecision.of(held), new TransactionDecision(Version.ZERO, Map.of(), Map.of()));
                    // Transaction ids must increase, even if the clock was set back during a restart.
                    context.hybridClock().observe(decision.transactionId());
                    finish(
                            decision,
                            held == null ? null : held.value(),
                            () -> callback.accept(isFinished ? null : TransactionCall.TIMED_OUT));
                }
                case CasOutcome.Failed<Optional<Cell.Live>> failed -> callback.accept(failed.failure());
            }
        });
    }

    private void finish(TransactionDecision decision, @Nullable TypedValue encoded, Runnable onDone) {
        // This node knew all caches of its decision, so an unknown one has been dropped together with its locks.
        locks.finish(isCrossSlot ? decision.within(context.settings().caches()) : decision, level, areReleased -> {
            isFinished = areReleased;
            last = encoded;
            lastId = decision.transactionId();
            host.setReceipts(decision.receipts());
            onDone.run();
        });
    }

    /** Stores a decision that changes no key, with receipts for the waiting guests. */
    void commitEmpty(long deadlineNanos, Runnable onDone) {
        Version id = nextId();
        decide(host.registration(id), host.newRound(id), List.of(), List.of(), deadlineNanos, onDone);
    }

    /**
     * Commits a validated transaction, reports the outcome to its requests and guests, and releases its locks. If another
     * node has aborted the transaction, the requests stay incomplete and may run again.
     */
    void commit(
            TransactionBatch batch,
            TransactionHost.Round guests,
            List<TransactionCall<?>> applied,
            Collection<Key> locked,
            long deadlineNanos,
            Runnable onDone) {
        if (batch.newValues().isEmpty()) {
            locks.restore(locked, level, guests.transactionId());
            complete(guests, applied, 0);
            onDone.run();
        } else {
            decide(guests.decision(batch.newValues()), guests, applied, locked, deadlineNanos, onDone);
        }
    }

    private static void complete(TransactionHost.Round guests, List<TransactionCall<?>> applied, int holders) {
        guests.committed(applied, holders);
        applied.forEach(call -> call.complete(guests.transactionId(), holders));
    }

    private void decide(
            TransactionDecision decision,
            TransactionHost.Round guests,
            List<TransactionCall<?>> applied,
            Collection<Key> locked,
            long deadlineNanos,
            Runnable onDone) {
        Version id = decision.transactionId();
        TypedValue value = decision.value();
        isFinished = false;
        locks.update(key, level, deadlineNanos, new TransactionSteps.Decide(id, last, value), outcome -> {
            switch (outcome) {
                case CasOutcome.Done<Boolean> done
                when done.result() -> {
                    complete(guests, applied, done.holders());
                    List<Key> unchanged = locked.stream()
                            .filter(held -> !decision.newValues().containsKey(held))
                            .toList();
                    locks.restore(unchanged, level, id);
                    finish(decision, value, onDone);
                }
                case CasOutcome.Done<Boolean> ignored -> {
                    // A waiter has aborted the transaction.
                    guests.aborted(Verdict.ABORTED);
                    applied.forEach(call -> call.setInDoubt(false));
                    locks.restore(locked, level, id);
                    onDone.run();
                }
                case CasOutcome.Failed<Boolean> failed -> {
                    host.declineAll();
                    if (failed.failure().effect() == Effect.NONE) {
                        guests.aborted(Verdict.DECLINED);
                        applied.forEach(call -> call.setInDoubt(false));
                        locks.restore(locked, level, id);
                    } else {
                        guests.abandon();
                    }
                    applied.forEach(call -> call.fail(failed.failure()));
                    onDone.run();
                }
            }
        });
    }
}
