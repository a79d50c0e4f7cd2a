package io.murmur.quorum.transaction;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Countdown;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.paxos.ExpiryCommits;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.HeapShare;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Locks and reads keys for a {@link Transaction}. Nothing is promised or written. The phase runs again whenever functions
 * need further keys.
 *
 * <p>An <i>optimistic</i> attempt asks only each key's near replica, and so stays within its zone. The
 * {@link CommitPhase} then checks that this replica was current.
 */
final class LockPhase {

    private static final int MAX_OPTIMISTIC_KEYS = 2 * TransactionMessage.MAX_PARTS;

    /** The further expired keys of an attempt are found again by the next one. */
    private static final int MAX_CONCURRENT_EXPIRIES = 1024;

    /** The bounds of the random pause after an attempt that lacked memory. */
    private static final int MIN_PAUSE_MILLIS = 10;

    private static final int MAX_PAUSE_MILLIS = 200;

    private final Transaction transaction;
    private final MemoryQuota.Account memory;
    private final TransactionCoordinator coordinator;
    private final CallContext context;

    /** The locked keys whose tags have yet to be validated. */
    private final List<KeyState> tagged = new ArrayList<>(0);

    private Version newest = Version.ZERO;
    private long readBytes;
    private long waitStartNanos;
    private boolean isWaiting;
    private boolean isOptimistic;
    private boolean hasLockedPeers;
    private boolean hasBlindKeys;

    LockPhase(Transaction transaction) {
        this.transaction = transaction;
        this.coordinator = transaction.coordinator();
        this.context = coordinator.context();
        this.memory = coordinator.lockedValues().newAccount();
    }

    /** Releases the memory of the values that were read. */
    void close() {
        memory.close();
    }

    /** Returns whether locks have been requested and not yet granted. */
    boolean isWaiting() {
        return isWaiting;
    }

    /** Returns whether locks have been awaited for at least this time. */
    boolean hasWaited(Duration time) {
        return isWaiting && context.now() - waitStartNanos >= time.toNanos();
    }

    /** Returns whether some keys were locked only on their near replicas. */
    boolean isOptimistic() {
        return isOptimistic;
    }

    /** Returns whether some keys may be locked without being read. */
    boolean hasBlindKeys() {
        return hasBlindKeys;
    }

    /** Locks the keys that are not locked yet. Runs {@code next} unless the transaction is aborted. */
    void acquire(Collection<Key> wanted, Runnable next) {
        List<KeyState> added = new ArrayList<>();
        for (Key key : wanted) {
            if (!transaction.keys().containsKey(key)) {
                ReplicaPlan plan = coordinator.plan(key);
                if (coordinator.isAwaiting(plan)) {
                    transaction.awaitPartition(key, key);
                    return;
                }
                added.add(new KeyState(key, plan, transaction.level()));
                transaction.keys().put(key, added.getLast());
            }
        }
        if (!added.isEmpty() && mayBeOptimistic(added)) {
            added.forEach(this::chooseNearReplica);
        }
        lock(added, next);
    }

    /** Returns whether a conflict on these keys is unlikely, and would waste little work. */
    private boolean mayBeOptimistic(List<KeyState> added) {
        int total = transaction.keys().size();
        return (isOptimistic || total == added.size())
                && !hasLockedPeers
                && total <= MAX_OPTIMISTIC_KEYS
                && Iterables.all(transaction.calls(), TransactionCall::mayBeOptimistic)
                && !Iterables.any(added, key -> coordinator.pessimisticKeys().contains(key.key()));
    }

    private void chooseNearReplica(KeyState key) {
        ReplicaPlan plan = key.plan();
        int near = context.plans().nearReplica(plan);
        if (near >= 0 && plan.isPairMajority(transaction.level())) {
            key.useNearReplica(near);
            isOptimistic = true;
        }
    }

    /**
     * Requests the locks on the other replicas, which an optimistic attempt has omitted, so that other writers do not
     * invalidate the work of a slow function. The replies are ignored.
     */
    void lockPeers() {
        if (!isOptimistic || hasLockedPeers || transaction.isOver()) {
            return;
        }
        hasLockedPeers = true;
        Participants participants = transaction.participants();
        long deadlineNanos = participants.nextDeadline();
        for (KeyState key : Iterables.filter(transaction.keys().values(), it -> it.near() != 0)) {
            participants.lock(
                    key, key.acceptors() & ~key.near(), key.isBlind(), participants.reserveIds(1), deadlineNanos);
        }
    }

    /** Like {@link #acquire}, but also validates tags, so that the value of every locked key is known. */
    void acquireAndRead(Collection<Key> wanted, Runnable next) {
        acquire(wanted, () -> validateTags(next));
    }

    private void lock(List<KeyState> keys, Runnable next) {
        if (keys.isEmpty()) {
            next.run();
            return;
        }
        isWaiting = true;
        waitStartNanos = context.now();
        // The keys of later rounds were not declared, and a function may have read them.
        boolean isBlind = !transaction.hasRun() && transaction.batch().isBlind();
        hasBlindKeys |= isBlind;
        transaction.startRound(new LockRound(transaction, keys, isBlind, this::onRead, new KeyRound.Listener() {
            @Override
            public void onNoMajority(KeyState key, @Nullable Failure failure) {
                transaction.onNoMajority(key.key(), failure);
            }

            @Override
            public void onDone() {
                isWaiting = false;
                context.counters().add(QuorumCounter.TRANSACTION_WAIT_MICROS, (context.now() - waitStartNanos) / 1000);
                next.run();
            }
        }));
        if (isWaiting) {
            transaction.yieldIfWounded();
        }
    }

    private void onRead(KeyState key) {
        Cell found = key.found();
        if (found == null) {
            return;
        }
        if (found.version().isAfter(newest)) {
            newest = found.version();
            Failure drift = context.times().observe(newest);
            if (drift != null) {
                transaction.onNoMajority(key.key(), drift);
                return;
            }
        }
        if (TagEnvelope.isEnvelope(found)) {
            tagged.add(key);
        }
        readBytes += found instanceof Cell.Live live ? live.value().length() : 0;
        if (readBytes > maxReadBytes()) {
            onTooLarge();
        } else if (memory.resize(readBytes) != null) {
            awaitMemory();
        }
    }

    /** Aborts, because waiting for memory with locks could deadlock, and runs the requests again later. */
    private void awaitMemory() {
        // A waiting request must not keep this attempt's values reachable.
        transaction.calls().forEach(call -> call.setTransaction(null));
        if (transaction.batch().isGroup()) {
            transaction.split(call -> true, false);
        } else {
            transaction.abort(
                    Duration.ofMillis(context.environment().random().nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS)));
        }
    }

    private long maxReadBytes() {
        return Math.min(
                TransactionFunction.MAX_READ_BYTES,
                HeapShare.maxCommandBytes(context.settings().heapBytes()));
    }

    private void onTooLarge() {
        if (transaction.calls().size() > 1) {
            transaction.split(call -> true, false);
            return;
        }
        transaction
                .calls()
                .getFirst()
                .fail(new Failure.BadRequest("transaction too large: its keys hold more than "
                        + Units.bytes(maxReadBytes()) + "; split it into smaller steps"));
        transaction.abort(Duration.ZERO);
    }

    private void validateTags(Runnable next) {
        if (tagged.isEmpty()) {
            next.run();
            return;
        }
        List<KeyState> keys = List.copyOf(tagged);
        tagged.clear();
        Runnable onAnswer = Countdown.of(keys.size(), () -> {
            if (!transaction.isOver()) {
                next.run();
            }
        });
        for (KeyState key : keys) {
            context.tags()
                    .validate(
                            key.key(),
                            (Cell.Live) Objects.requireNonNull(key.found()),
                            key.plan().majorityLevel(transaction.level()),
                            transaction.participants().nextDeadline(),
                            areValid -> {
                                if (!areValid) {
                                    key.invalidate();
                                }
                                onAnswer.run();
                            },
                            failure -> transaction.fail(key.key(), failure));
        }
    }

    /**
     * If any locked key has expired and must publish an expiry event, aborts the transaction until that event is
     * committed. Returns whether it has aborted.
     */
    boolean commitExpiries(long wallMillis) {
        List<KeyState> expired = List.of();
        for (KeyState key : transaction.keys().values()) {
            if (context.expiry().needsEvent(key.key(), key.current(), wallMillis)) {
                expired = SmallLists.add(expired, key);
            }
        }
        if (!expired.isEmpty()) {
            abortUntilDone(Lists.transform(expired, KeyState::key), ExpiryCommits.TRIGGER, call -> Duration.ZERO);
        }
        return !expired.isEmpty();
    }

    /** Aborts. The requests that use a key wait without locks until another transaction's vote on it is resolved. */
    void awaitVote(Key key) {
        // Back off, because some votes do not block the probe.
        abortUntilDone(
                List.of(key), TransactionCoordinator.PROBE, call -> Transaction.backoff(call.countFailedAttempt()));
    }

    /**
     * Aborts, and starts an atomic operation on each key. The requests that use the first key run again after the
     * operation on that key and a delay.
     */
    private void abortUntilDone(
            List<Key> keys, UpdateFunction<?> operation, Function<TransactionCall<?>, Duration> delay) {
        Key awaited = keys.getFirst();
        Consistency level = transaction.level();
        transaction.abortWithout(awaited, call -> {
            call.setTransaction(null);
            coordinator.update(awaited, level, operation, WaitRecorder.NONE, outcome -> {
                if (outcome instanceof CasOutcome.Failed<?> failed) {
                    call.fail(failed.failure());
                } else {
                    coordinator.resubmit(List.of(call), delay.apply(call), false);
                }
            });
        });
        for (Key key : keys.subList(1, Math.min(keys.size(), MAX_CONCURRENT_EXPIRIES))) {
            coordinator.update(key, level, operation, WaitRecorder.NONE, outcome -> {});
        }
    }
}
