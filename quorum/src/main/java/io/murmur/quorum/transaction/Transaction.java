package io.murmur.quorum.transaction;

import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Contention;
import io.murmur.peer.TransactionMessage.LockAction;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.timing.WaitCause;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to commit a batch of requests. Each phase handles all keys together:
 *
 * <ol>
 *   <li>{@link LockPhase}: lock and read the keys.
 *   <li>{@link ExecutionPhase}: run the functions, and lock the further keys that they use.
 *   <li>{@link CommitPhase}: collect the votes of the replicas, and decide.
 *   <li>{@link ReleasePhase}: send the outcome to the replicas, while the clients get their replies.
 * </ol>
 *
 * <p>This class holds what the phases share, renews the locks, and restarts the requests if the attempt fails.
 */
final class Transaction implements PeerCalls.ReplyHandler {

    /** The interval at which locks are renewed and rounds check their progress. */
    static final Duration TICK = Duration.ofMillis(100);

    /** Number of ticks after which a round that waits for no lock counts as stalled. */
    static final int MAX_IDLE_TICKS = 10;

    /** Number of round trips for which a transaction typically holds its locks. */
    private static final int ROUND_TRIPS = 4;

    private static final Duration BACKOFF_STEP = Duration.ofMillis(2);

    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final TransactionBatch batch;
    private final Map<Key, KeyState> keys = new LinkedHashMap<>();
    private final long callId;
    private final long createdNanos;
    private final Version priority;
    private final Participants participants;
    private final LockPhase locks;
    private final ExecutionPhase execution;

    /** Whether the requests may join another transaction if this one yields or was too optimistic. */
    private final boolean mayShare;

    private @Nullable CommitPhase commit;
    private @Nullable KeyRound round;
    private Timer tick;
    private boolean isWounded;
    private boolean isBlocking;

    /** Whether the attempt has committed or failed. */
    private boolean isOver;

    Transaction(TransactionCoordinator coordinator, List<TransactionCall<?>> calls, boolean mayShare) {
        this.coordinator = coordinator;
        this.context = coordinator.context();
        this.batch = new TransactionBatch(coordinator, this, calls);
        this.mayShare = mayShare;
        this.createdNanos = context.now();
        this.callId = context.calls().open(this);
        this.priority = Collections.min(Lists.transform(calls, TransactionCall::priority));
        this.participants = new Participants(context, callId, coordinator.stamp(), priority);
        this.locks = new LockPhase(this);
        this.execution = new ExecutionPhase(this, locks);
        this.tick = context.timers().after(TICK, this::tick);
        coordinator.groups().onTransactionCreated();
    }

    void start() {
        recordWait(WaitCause.QUEUE);
        locks.acquire(batch.declaredKeys(), () -> {
            batch.stopJoining();
            locks.acquireAndRead(batch.declaredKeys(), () -> execution.start(this::commit));
        });
    }

    private void commit() {
        long wallMillis = execution.wallMillis();
        if (locks.commitExpiries(wallMillis)) {
            return;
        }
        if (!batch.arePending()) {
            // A request has already failed without effect, so its changes must not commit.
            abort(Duration.ZERO);
            return;
        }
        Map<Key, Cell> changes = execution.changes();
        List<KeyState> used = execution.usedKeys();
        Version id = coordinator.stamp();
        boolean hasWrites = false;
        for (KeyState key : used) {
            key.prepareWrite(changes.get(key.key()), id, wallMillis, context.expiry());
            hasWrites |= key.written() != null;
        }
        DecisionRecords.Lease record =
                hasWrites ? coordinator.decisions().acquire(calls(), changes::containsKey, id) : null;
        if (hasWrites && record == null) {
            // No replicas suit all requests any more, because the ring or the undeclared keys have changed since the
            // requests joined.
            split(call -> true, false);
            return;
        }
        commit = new CommitPhase(this, used, id, record, !changes.isEmpty(), execution.firstMillis());
        commit.start();
    }

    // ---- rounds

    /** Starts a round, unless the transaction is over. Its listener may be called before this method returns. */
    void startRound(KeyRound next) {
        if (!isOver) {
            round = next;
            next.advance();
        }
    }

    @Override
    public void onReply(NodeId from, Message.Reply reply) {
        participants.onReply(from);
        if (reply instanceof TransactionMessage.Replies replies) {
            onReplies(from, replies);
        } else if (reply instanceof TransactionMessage.Voted vote && commit != null) {
            coordinator.lateVoters().remove(from);
            recordRoundWait(vote.verdict() == Verdict.NO && vote.failure() == null);
            commit.onVote(from, vote);
        }
    }

    private void onReplies(NodeId from, TransactionMessage.Replies replies) {
        Contention contention = replies.contention();
        isBlocking |= contention == Contention.BLOCKING || contention == Contention.WOUNDED;
        if (round instanceof LockRound locking && !locking.isOver()) {
            if (contention == Contention.QUEUED) {
                // Count the conflict now: the wait may outlast the requests, which then get no reply from the replica.
                locking.countStalledKeysAsConflicts();
            }
            // The reply to a renewal ends no wait, unless it reports that a request is queued.
            if (contention == Contention.QUEUED || !replies.replies().isEmpty()) {
                recordRoundWait(contention == Contention.WAITED || contention == Contention.QUEUED);
            }
            if (context.hybridClock().millisTooFarAhead(replies.clock()) <= 0) {
                context.hybridClock().observe(replies.clock());
            }
            locking.receive(from, replies);
        }
        if (contention == Contention.WOUNDED && !isWounded) {
            isWounded = true;
            yieldIfWounded();
        } else if (contention == Contention.QUEUED && locks.hasWaited(maxSharedDelay())) {
            stopSharing();
        }
    }

    /** Records, for each request, the time since its last recorded wait. */
    void recordWait(WaitCause cause) {
        long now = context.now();
        calls().forEach(call -> call.recordWait(cause, now));
    }

    /** Records the wait that ends with a replica's message. */
    private void recordRoundWait(boolean isConflict) {
        KeyRound current = round;
        if (!isOver && current != null && !current.isOver()) {
            WaitCause cause = isConflict ? WaitCause.CONFLICT : current.waitCause();
            long now = context.now();
            calls().forEach(call -> call.addWait(cause, current.startedNanos(), now));
        }
    }

    /** Records the wait of a request that stops waiting for the current round. */
    void recordCurrentWait(TransactionCall<?> call) {
        if (round != null && !round.isOver()) {
            boolean awaitsLock = locks.isWaiting() && !isStalled();
            call.addWait(awaitsLock ? WaitCause.CONFLICT : round.waitCause(), round.startedNanos(), context.now());
        }
    }

    /**
     * Returns how long requests that share a transaction may be delayed before they are split. It is at least the
     * normal time for which one transaction holds a lock, because splitting sooner would add to an overload.
     */
    private Duration maxSharedDelay() {
        return Duration.ofNanos(
                Math.max(TICK.toNanos() / 2, ROUND_TRIPS * context.times().smoothedRoundTripNanos()));
    }

    /** Splits a group, so that its requests are not delayed by a lock or function that only other requests need. */
    private void stopSharing() {
        if (batch.isGroup() && locks.isWaiting() && round != null) {
            Set<Key> awaited = round.keysInFlight();
            split(call -> !Collections.disjoint(awaited, call.keys()), true);
        } else if (batch.isGroup()) {
            split(call -> true, true);
        }
    }

    /**
     * Aborts in favour of an older transaction if this one is wounded and waits for locks. First waits for as long as
     * the functions have run, because an abort would lose their work, and the locks may be granted meanwhile.
     */
    void yieldIfWounded() {
        KeyRound waiting = round;
        if (isWounded && locks.isWaiting() && waiting != null) {
            context.timers().after(execution.elapsedNanos(), () -> {
                if (!waiting.isOver() && !isOver) {
                    context.counters().increment(QuorumCounter.TRANSACTION_CONFLICTS);
                    calls().forEach(TransactionCall::markRepeated);
                    abort(Duration.ZERO, mayShare && batch.isJoinable());
                }
            });
        }
    }

    private void tick() {
        tick = context.timers().after(TICK, this::tick);
        participants.changeLocks(LockAction.RENEW);
        if (round != null && !round.isOver()) {
            round.tick();
        }
        if (isOver) {
            return;
        }
        if (!batch.isInDoubt()) {
            KeyState silent = silentKey();
            if (calls().stream().allMatch(TransactionCall::isCompleted)) {
                abort(Duration.ZERO);
            } else if (isOptimistic() && round != null && locks.hasWaited(maxSharedDelay())) {
                restartWithoutNearReplicas(round.keysInFlight());
            } else if (silent != null && batch.isGroup()) {
                // Split the whole group. Removing the requests of one unresponsive key at a time would repeat the delay
                // for each such key.
                split(call -> true, true);
            } else if (silent != null && (isBlocking || calls().size() > 1)) {
                awaitPartition(silent.key(), silent.key());
            } else if (commit == null
                    && !locks.isWaiting()
                    && context.now() - createdNanos >= maxSharedDelay().toNanos()) {
                stopSharing();
            }
        } else if (commit != null && round != null && !round.isOver() && !batch.isAnyPending()) {
            commit.abort(() -> abort(Duration.ZERO));
        } else if (isBlocking && !keys.values().stream().allMatch(participants::hasResponsiveMajority)) {
            // Release the locks: the decision may take until its timeout, and the waiting requests may be writes within
            // one region, which do not need it.
            participants.changeLocks(LockAction.UNLOCK);
            isBlocking = false;
        }
    }

    /** Aborts an optimistic attempt whose near replicas may be stalled, or have queued the requests for these keys. */
    private void restartWithoutNearReplicas(Set<Key> awaited) {
        for (KeyState key : keys.values()) {
            if (key.near() != 0 && awaited.contains(key.key())) {
                context.plans().avoid(key.plan().node(Integer.numberOfTrailingZeros(key.near())));
            }
        }
        if (batch.isGroup()) {
            stopSharing();
        } else {
            retry();
        }
    }

    boolean hasBlindKeys() {
        return locks.hasBlindKeys();
    }

    /** Returns whether a function has started. */
    boolean hasRun() {
        return execution.hasStarted();
    }

    boolean isOptimistic() {
        return locks.isOptimistic();
    }

    private @Nullable KeyState silentKey() {
        return round == null || round.isOver() ? null : round.silentKey();
    }

    boolean isWaitingForLocks() {
        return locks.isWaiting();
    }

    /** Returns whether a fault delays this transaction, as opposed to its own work or other transactions. */
    boolean isStalled() {
        return silentKey() != null
                || (round != null && !round.isOver() && !locks.isWaiting() && round.idleTicks() >= MAX_IDLE_TICKS);
    }

    // ---- failures before the decision

    /** Like {@link #onNoMajority}. A shard votes on all its keys together, so any request may have caused a failure. */
    void onNoVotes(Key key, @Nullable Failure failure) {
        boolean isRejection =
                failure != null && !(failure instanceof Failure.StaleRing || failure instanceof Failure.Unavailable);
        if (isRejection && calls().size() > 1 && !isOptimistic()) {
            split(call -> true, false);
        } else {
            onNoMajority(key, failure);
        }
    }

    /** Handles a key that got no majority in a round. The failure is null if that is due to a competitor. */
    void onNoMajority(Key key, @Nullable Failure failure) {
        if (failure == null || failure instanceof Failure.StaleRing || isOptimistic()) {
            retry();
        } else if (failure instanceof Failure.Unavailable) {
            awaitPartition(key, key);
        } else if (failure instanceof Failure.Timeout) {
            locks.awaitVote(key);
        } else {
            fail(key, failure);
        }
    }

    /** Aborts, and fails the requests that use a key. The others run again. */
    void fail(Key key, Failure failure) {
        abortWithout(key, call -> call.fail(failure));
    }

    /** Aborts. The requests that use a key run again when the partition of {@code needed} responds. */
    void awaitPartition(Key key, Key needed) {
        abortWithout(key, call -> coordinator.awaitPartition(needed, call));
    }

    /** Aborts, and passes the requests that use a key to {@code action}. The others run again. */
    void abortWithout(Key key, Consumer<TransactionCall<?>> action) {
        if (!isOver) {
            calls().forEach(this::recordCurrentWait);
            List<TransactionCall<?>> users = batch.remove(call -> call.keys().contains(key));
            abort(Duration.ZERO);
            users.forEach(call -> call.whenIdle(() -> action.accept(call)));
        }
    }

    /**
     * Aborts, and runs some requests again separately. The others run again together.
     *
     * @param mayJoin whether requests with a common key may share a transaction again
     */
    void split(Predicate<TransactionCall<?>> isSeparate, boolean mayJoin) {
        if (!isOver) {
            List<TransactionCall<?>> separate = batch.remove(isSeparate);
            abort(Duration.ZERO);
            for (TransactionCall<?> call : separate) {
                call.setGrouped(false);
                coordinator.resubmit(List.of(call), Duration.ZERO, mayJoin);
            }
        }
    }

    /** Aborts, and runs all requests again after a backoff, or immediately if this attempt was optimistic. */
    void retry() {
        if (!isOver) {
            context.counters().increment(QuorumCounter.TRANSACTION_CONFLICTS);
            calls().forEach(TransactionCall::markRepeated);
            if (isOptimistic()) {
                keys.keySet().forEach(coordinator.pessimisticKeys()::add);
                abort(Duration.ZERO, mayShare);
                return;
            }
            int failures = calls().stream()
                    .mapToInt(TransactionCall::countFailedAttempt)
                    .max()
                    .orElse(1);
            abort(backoff(failures));
        }
    }

    /** Returns the delay after this number of failed attempts. */
    static Duration backoff(int failures) {
        return BACKOFF_STEP.multipliedBy(failures - 1);
    }

    /** Aborts, and runs the remaining requests again after a delay. Does nothing if the transaction is over. */
    void abort(Duration delay) {
        abort(delay, false);
    }

    private void abort(Duration delay, boolean mayJoin) {
        if (isOver) {
            return;
        }
        Invariants.check(!batch.isInDoubt(), "a transaction that may have committed would run again");
        calls().forEach(this::recordCurrentWait);
        end();
        batch.stopJoining();
        execution.cancel();
        if (commit == null) {
            unlock();
        } else {
            commit.rollBack();
        }
        coordinator.resubmit(List.copyOf(calls()), delay, mayJoin);
    }

    // ---- the end

    /** Stops all phases. */
    void end() {
        isOver = true;
        coordinator.groups().onTransactionEnded();
        if (round != null) {
            round.cancel();
        }
    }

    /** Ends a committed attempt. */
    void onCommitted() {
        if (isBlocking && execution.elapsedNanos() > TICK.toNanos()) {
            // Lock these keys on a majority next time. The waiting requests would overtake an optimistic attempt, and
            // waste the next run of the slow function.
            keys.keySet().forEach(coordinator.pessimisticKeys()::add);
        }
        end();
    }

    /** Fails the requests with an unknown outcome. The replicas recover the transaction when its leases end. */
    void onOutcomeUnknown(Failure failure) {
        end();
        unlock();
        batch.fail(failure);
    }

    boolean isOver() {
        return isOver;
    }

    /** Releases the locks, but no votes, and closes the transaction. */
    void unlock() {
        participants.changeLocks(LockAction.UNLOCK);
        close();
    }

    void close() {
        tick.cancel();
        locks.close();
        context.calls().close(callId);
    }

    TransactionCoordinator coordinator() {
        return coordinator;
    }

    Participants participants() {
        return participants;
    }

    /** Returns the arrival time of the oldest request, on the hybrid clock. */
    Version priority() {
        return priority;
    }

    TransactionBatch batch() {
        return batch;
    }

    Consistency level() {
        return batch.level();
    }

    /** Returns the requests, in the order in which they run. The caller may remove some. */
    List<TransactionCall<?>> calls() {
        return batch.calls();
    }

    /** Returns the keys whose locks have been requested. The caller may add some. */
    Map<Key, KeyState> keys() {
        return keys;
    }
}
