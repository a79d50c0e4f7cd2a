package io.murmur.quorum.transaction;

import io.murmur.cluster.Timers;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.quorum.transaction.TransactionSteps.LockResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A queue of cross-slot requests with its own {@link DecisionRecord}. It runs one transaction at a time, for a batch of
 * requests and guests:
 * <ol>
 *   <li><i>Read</i> all keys, locking only the hot ones, and apply the requests.
 *   <li><i>Lock</i> the keys that the requests have changed, provided that they are still as they were read.
 *   <li><i>Validate</i> that all locks are held, and that the other keys are unchanged and not locked. All values were
 *       then current at the start of this phase, which is the transaction's place in the serial order.
 *   <li><i>Decide</i> and <i>release</i>, as in {@link TransactionCoordinator}.
 * </ol>
 */
final class Lane {

    /** Number of keys from which a transaction takes no further requests of this node. */
    static final int MAX_OWN_KEYS = 256;

    /** Number of keys from which a transaction takes no further guests. */
    private static final int MAX_SHARED_KEYS = 1024;

    /** Maximum number of one phase's steps in flight. */
    private static final int MAX_STEPS_IN_FLIGHT = 256;

    /** Maximum total size of the values that a transaction reads. */
    private static final long MAX_READ_BYTES = 64 << 20;

    /** Number of consecutive failed validations after which a transaction locks all its keys before reading them. */
    private static final int MAX_OPTIMISTIC_ATTEMPTS = 2;

    /** An idle lane replaces a larger decision with an empty one, to free its memory and disk space. */
    private static final int MAX_IDLE_DECISION_BYTES = 32 << 10;

    /** Time without the result of any step after which the requests that can run elsewhere stop waiting. */
    private static final long STALL_NANOS = Duration.ofMillis(300).toNanos();

    private static final int STALL_POLLS = 6;
    private static final Duration POLL_INTERVAL = Duration.ofNanos(STALL_NANOS / STALL_POLLS);

    /** Time for which a lane gets no requests after its decision record has stalled or failed. */
    private static final long AVOID_NANOS = Duration.ofSeconds(5).toNanos();

    private final CallContext context;
    private final CrossSlotCoordinator coordinator;
    private final LockResolver locks;
    private final DecisionRecord record;
    private final TransactionHost host;
    private final Contention contention;
    private final Consistency level;
    private final Deque<TransactionCall<?>> waiting = new ArrayDeque<>();

    /** The keys of the current or last transaction, and of the waiting requests and guests. */
    private Set<Key> usedKeys = new HashSet<>();

    private boolean isBusy;
    private boolean hasLostConflict;
    private int failedValidations;
    private long avoidUntilNanos;

    /** The number of requests that a transaction takes. Lower after a transaction has exceeded the read limit. */
    private int maxCalls = TransactionBatch.MAX_CALLS;

    Lane(
            CallContext context,
            CrossSlotCoordinator coordinator,
            LockResolver locks,
            DecisionRecord record,
            Contention contention) {
        this.context = context;
        this.coordinator = coordinator;
        this.locks = locks;
        this.record = record;
        this.host = record.host();
        this.contention = contention;
        this.level = record.level();
        this.avoidUntilNanos = context.now();
    }

    boolean isBusy() {
        return isBusy;
    }

    boolean isHealthy() {
        return context.now() - avoidUntilNanos >= 0 && !coordinator.isSuspect(record.key(), level);
    }

    boolean usesAny(List<Key> keys) {
        return !Collections.disjoint(usedKeys, keys);
    }

    /** Prepares an idle lane for unrelated requests. */
    void forgetKeys() {
        usedKeys = new HashSet<>();
        contention.reset();
        hasLostConflict = false;
        failedValidations = 0;
    }

    void add(TransactionCall<?> call) {
        if (waiting.size() >= TransactionCall.MAX_QUEUED) {
            context.counters().increment(QuorumCounter.OVERLOADED);
            call.fail(new Failure.Overloaded(
                    TransactionCall.MAX_QUEUED + " transactions are already queued for these keys"));
            return;
        }
        waiting.add(call);
        onAdded(call.keys());
    }

    void add(NodeId guest, Join join) {
        host.add(guest, join);
        onAdded(join.keys());
    }

    private void onAdded(List<Key> keys) {
        usedKeys.addAll(keys);
        if (!isBusy) {
            isBusy = true;
            context.requestStarted();
            startNext();
        }
    }

    private void startNext() {
        waiting.removeIf(TransactionCall::isCompleted);
        boolean hasGuests = host.hasGuests();
        if (!hasGuests && waiting.isEmpty()) {
            becomeIdle();
            return;
        }
        usedKeys = new HashSet<>();
        waiting.forEach(call -> usedKeys.addAll(call.keys()));
        host.addKeysTo(usedKeys, Integer.MAX_VALUE);
        if (!hasGuests && contention.tryJoin(waiting, this::startNext)) {
            return;
        }
        if (!record.isFinished()) {
            recover();
        } else if (hasGuests && host.needsRegistration()) {
            commitEmpty();
        } else {
            contention.recordRun();
            new Transaction().start();
        }
    }

    private void becomeIdle() {
        if (record.isFinished() && record.sizeBytes() > MAX_IDLE_DECISION_BYTES) {
            commitEmpty();
            return;
        }
        if (usedKeys.size() > MAX_SHARED_KEYS) {
            forgetKeys();
        }
        isBusy = false;
        context.requestEnded();
    }

    private void commitEmpty() {
        Timers.Timer stall = scheduleEvacuation(0);
        record.commitEmpty(context.now() + TransactionCall.TIMEOUT_NANOS, () -> {
            stall.cancel();
            startNext();
        });
    }

    private void recover() {
        Timers.Timer stall = scheduleEvacuation(0);
        record.recover(context.now() + TransactionCall.TIMEOUT_NANOS, failure -> {
            stall.cancel();
            if (failure != null) {
                onRecordFailure(failure);
            }
            startNext();
        });
    }

    /** Limits the time to read or write the decision, and then to release its keys. */
    private Timers.Timer scheduleEvacuation(int keyCount) {
        long nanos = 2 * STALL_NANOS + keyCount * LockResolver.GRACE_NANOS_PER_KEY;
        return context.timers().after(Duration.ofNanos(nanos), this::evacuate);
    }

    /** Moves the waiting requests and guests to other lanes, because the decision record is not ready for them. */
    private void evacuate() {
        avoidUntilNanos = context.now() + AVOID_NANOS;
        host.dismiss(keys -> true, Verdict.ABORTED);
        remove(TransactionCall::tryMove).forEach(call -> coordinator.submit(call, level));
    }

    private void onRecordFailure(Failure failure) {
        avoidUntilNanos = context.now() + AVOID_NANOS;
        host.declineAll();
        for (TransactionCall<?> call : remove(call -> true)) {
            if (call.tryMove()) {
                coordinator.submit(call, level);
            } else {
                call.fail(failure);
            }
        }
    }

    /** Removes and returns the matching requests of the queue. */
    private List<TransactionCall<?>> remove(Predicate<TransactionCall<?>> filter) {
        List<TransactionCall<?>> removed = waiting.stream().filter(filter).toList();
        waiting.removeAll(new HashSet<>(removed));
        return removed;
    }

    /** One attempt to commit the first requests of the queue. They leave the queue when they are applied. */
    private final class Transaction {
        private final Version id = record.nextId();
        private final TransactionHost.Round guests = host.newRound(id, this::readMore);
        private final Set<Key> keys = new LinkedHashSet<>();
        private final Set<Key> locked = new LinkedHashSet<>();
        private final Map<Key, Cell> found = new HashMap<>();
        private Version priority = id;
        private List<TransactionCall<?>> applied = List.of();
        private long deadlineNanos = record.latestDeadline(waiting);
        private long readBytes;
        private boolean isAborted;

        Transaction() {
            int calls = 0;
            for (TransactionCall<?> call : waiting) {
                if (calls > 0 && (calls == maxCalls || keys.size() + call.keys().size() > MAX_OWN_KEYS)) {
                    break;
                }
                calls++;
                keys.addAll(call.keys());
                priority = priority.isAfter(call.priority()) ? call.priority() : priority;
            }
            host.addKeysTo(keys, MAX_SHARED_KEYS);
        }

        void start() {
            if (hasLostConflict) {
                hasLostConflict = false;
                new Phase(keys, key -> new CrossSlotSteps.Await(priority), this::read).advance();
            } else {
                read();
            }
        }

        private void read() {
            List<Key> needed = new ArrayList<>(keys);
            // An unreachable decision record must be noticed while the requests can still move to another lane.
            needed.add(record.key());
            new Phase(needed, this::firstStep, () -> {
                        TransactionBatch batch = new TransactionBatch(context, found);
                        guests.collect(batch, () -> apply(batch, waiting, 0));
                    })
                    .advance();
        }

        private CrossSlotSteps.KeyStep firstStep(Key key) {
            if (!keys.contains(key)) {
                return CrossSlotSteps.Await.MAJORITY;
            }
            return failedValidations >= MAX_OPTIMISTIC_ATTEMPTS
                            || coordinator.hotKeys().contains(key)
                    ? lockStep(key)
                    : readStep(key);
        }

        private CrossSlotSteps.KeyStep readStep(Key key) {
            return new CrossSlotSteps.Read(priority, found.get(key));
        }

        private CrossSlotSteps.KeyStep lockStep(Key key) {
            TransactionLock.CrossSlot crossSlot =
                    new TransactionLock.CrossSlot(record.key(), record.lastId(), priority, keys.size());
            return new CrossSlotSteps.Lock(id, record.region(), crossSlot, found.get(key));
        }

        /** Implements {@link TransactionHost.KeyReader}. */
        private void readMore(List<Key> needed, TransactionBatch batch, Runnable onDone) {
            List<Key> added = needed.stream()
                    .filter(key -> !keys.contains(key))
                    .distinct()
                    .toList();
            keys.addAll(added);
            usedKeys.addAll(added);
            new Phase(added, this::firstStep, () -> {
                        batch.addRead(found);
                        onDone.run();
                    })
                    .advance();
        }

        /** Applies this node's requests, and repeats that with more keys until their guesses are right. */
        private void apply(TransactionBatch base, Collection<TransactionCall<?>> candidates, int pass) {
            TransactionBatch batch = base.copy();
            List<TransactionCall<?>> calls =
                    batch.coveredPrefix(candidates, Math.min(maxCalls, TransactionBatch.maxCalls(pass)));
            // The tags of a locked value were validated only for the requests that arrived before this transaction.
            applied = batch.apply(
                    batch.hasTags()
                            ? calls.stream()
                                    .filter(call -> id.isAfter(call.priority()))
                                    .toList()
                            : calls);
            waiting.removeAll(new HashSet<>(applied));
            deadlineNanos = TransactionCall.later(deadlineNanos, record.latestDeadline(applied));
            readMore(batch.guessed(), base, () -> {
                if (base.areAbsent(batch.guessed())) {
                    lock(batch);
                } else {
                    requeue();
                    apply(base, applied, pass + 1);
                }
            });
        }

        /** Returns the applied requests to the front of the queue. Each must be complete or have had no effect. */
        private void requeue() {
            applied.forEach(call -> call.setInDoubt(false));
            applied.reversed().forEach(waiting::addFirst);
        }

        private void lock(TransactionBatch batch) {
            List<Key> unlocked = batch.newValues().keySet().stream()
                    .filter(key -> !locked.contains(key))
                    .toList();
            new Phase(unlocked, this::lockStep, () -> validate(batch)).advance();
        }

        private void validate(TransactionBatch batch) {
            new Phase(
                            keys,
                            key -> locked.contains(key) ? new CrossSlotSteps.CheckLock(id) : readStep(key),
                            () -> commit(batch))
                    .advance();
        }

        private void commit(TransactionBatch batch) {
            failedValidations = 0;
            maxCalls = Math.min(maxCalls + 1, TransactionBatch.MAX_CALLS);

            Timers.Timer stall = scheduleEvacuation(locked.size());
            record.commit(batch, guests, applied, locked, deadlineNanos, () -> {
                stall.cancel();
                requeue();
                startNext();
            });
        }

        private void onOutcome(Key key, CrossSlotSteps.KeyStep step, CasOutcome<LockResult> outcome) {
            LockResult result = outcome instanceof CasOutcome.Done<LockResult> done ? done.result() : null;
            boolean isUnknown = outcome instanceof CasOutcome.Failed<LockResult> failed
                    && failed.failure().effect() == Effect.UNKNOWN;
            if (step instanceof CrossSlotSteps.Lock && (isUnknown || result instanceof LockResult.Acquired)) {
                locked.add(key);
            } else if (result instanceof LockResult.Changed) {
                coordinator.hotKeys().add(key);
            }
            if (isAborted) {
                releaseLocks();
            } else if (result != null) {
                onResult(key, step, result);
            } else if (isUnknown || context.now() - deadlineNanos >= 0) {
                abort(Verdict.ABORTED);
            } else {
                fail(key, ((CasOutcome.Failed<LockResult>) outcome).failure());
            }
        }

        private void onResult(Key key, CrossSlotSteps.KeyStep step, LockResult result) {
            switch (result) {
                case LockResult.Acquired acquired -> {
                    if (!(step instanceof CrossSlotSteps.Await) && !found.containsKey(key)) {
                        onRead(key, acquired.previous());
                    }
                }
                case LockResult.Conflict conflict -> {
                    hasLostConflict = true;
                    if (!conflict.lock().transactionId().node().equals(id.node())) {
                        contention.recordConflict();
                    }
                    abort(Verdict.ABORTED);
                    locks.resolveLock(key, conflict.lock());
                }
                case LockResult.Changed ignored -> {
                    abort(Verdict.ABORTED);
                    if (step instanceof CrossSlotSteps.CheckLock) {
                        // Locks do not stop plain writes, so let the requests that do not need this key go first.
                        remove(call -> call.keys().contains(key))
                                .forEach(call -> coordinator.submitAfterProbing(List.of(key), call, level));
                    } else {
                        failedValidations++;
                    }
                }
                case LockResult.TooLarge ignored -> fail(key, LockResult.TooLarge.failure(key));
            }
        }

        /** Records a value. At the read limit, fails the requests that exceed it alone, and separates the others. */
        private void onRead(Key key, Cell cell) {
            found.put(key, cell);
            readBytes += cell.weightBytes();
            if (readBytes > MAX_READ_BYTES) {
                abort(Verdict.DECLINED);
                host.declineAll();
                maxCalls = 1;
                Failure failure = new Failure.BadRequest("transaction too large: its keys hold more than "
                        + MAX_READ_BYTES + " bytes; split it into smaller steps");
                remove(call -> readBytesOf(call) > MAX_READ_BYTES).forEach(call -> call.fail(failure));
            }
        }

        private long readBytesOf(TransactionCall<?> call) {
            return call.keys().stream()
                    .map(found::get)
                    .filter(Objects::nonNull)
                    .mapToLong(Cell::weightBytes)
                    .sum();
        }

        /** Fails the requests that use a key. The others run again. */
        private void fail(Key key, Failure failure) {
            abort(Verdict.DECLINED);
            if (key.equals(record.key())) {
                onRecordFailure(failure);
            } else {
                host.dismiss(used -> used.contains(key), Verdict.DECLINED);
                remove(call -> call.keys().contains(key)).forEach(call -> call.fail(failure));
            }
        }

        /** Restarts without the requests that need the stalled keys, if that lets another request or guest proceed. */
        private void onStall(Set<Key> stalled) {
            stalled.forEach(coordinator::suspect);
            Predicate<List<Key>> isBlocked = used -> used.stream().anyMatch(key -> coordinator.isSuspect(key, level));
            Stream<List<Key>> own = Stream.concat(applied.stream(), waiting.stream())
                    .filter(call -> !call.isCompleted())
                    .map(TransactionCall::keys);
            if (Stream.concat(own, host.waitingKeys()).allMatch(isBlocked)) {
                return;
            }
            abort(Verdict.DECLINED);
            host.dismiss(isBlocked, Verdict.DECLINED);
            if (stalled.contains(record.key())) {
                evacuate();
            } else {
                remove(call -> isBlocked.test(call.keys())).forEach(call -> coordinator.submit(call, level));
            }
        }

        /** Ends the transaction before its decision, and returns its requests to the front of the queue. */
        private void abort(Verdict verdict) {
            isAborted = true;
            guests.aborted(verdict);
            releaseLocks();
            requeue();
            context.timers().after(Duration.ZERO, Lane.this::startNext);
        }

        private void releaseLocks() {
            List<Key> held = List.copyOf(locked);
            locked.clear();
            locks.restore(held, level, id);
        }

        /** Runs one step on each of several keys in parallel, and continues unless the transaction is aborted. */
        private final class Phase {
            private final Iterator<Key> remaining;
            private final Function<Key, CrossSlotSteps.KeyStep> steps;
            private final Runnable next;
            private final Set<Key> inFlight = new LinkedHashSet<>();
            private final Set<Key> unresponsive = new LinkedHashSet<>();
            private int idlePolls;
            private Timers.Timer timer = context.timers().after(POLL_INTERVAL, this::checkProgress);
            private boolean isSending;

            Phase(Collection<Key> targets, Function<Key, CrossSlotSteps.KeyStep> steps, Runnable next) {
                this.remaining = targets.iterator();
                this.steps = steps;
                this.next = next;
            }

            void advance() {
                // A step can complete synchronously.
                if (isSending) {
                    return;
                }
                isSending = true;
                while (!isAborted && remaining.hasNext() && inFlight.size() < MAX_STEPS_IN_FLIGHT) {
                    send(remaining.next());
                }
                isSending = false;
                if (isAborted) {
                    timer.cancel();
                } else if (inFlight.isEmpty()) {
                    timer.cancel();
                    next.run();
                }
            }

            private void send(Key key) {
                CrossSlotSteps.KeyStep step = steps.apply(key);
                inFlight.add(key);
                locks.update(key, level, deadlineNanos, step, outcome -> {
                    inFlight.remove(key);
                    idlePolls = 0;
                    onOutcome(key, step, outcome);
                    advance();
                });
            }

            /** Counts polls instead of elapsed time: after a pause of this node, the replies may still be unread. */
            private void checkProgress() {
                if (++idlePolls == STALL_POLLS / 3) {
                    // A step that only waits for a lock is not stalled.
                    List.copyOf(inFlight).forEach(this::probe);
                } else if (idlePolls >= STALL_POLLS && !unresponsive.isEmpty()) {
                    onStall(unresponsive);
                }
                if (!isAborted && !inFlight.isEmpty()) {
                    timer = context.timers().after(POLL_INTERVAL, this::checkProgress);
                }
            }

            private void probe(Key key) {
                if (unresponsive.add(key)) {
                    locks.update(
                            key,
                            level,
                            deadlineNanos,
                            CrossSlotSteps.Await.MAJORITY,
                            outcome -> unresponsive.remove(key));
                }
            }
        }
    }
}
