package io.murmur.quorum.transaction;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Contention;
import io.murmur.cluster.message.TransactionMessage.LockAction;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to commit a batch of requests. Each key is a CASPaxos register, and each phase handles all keys together:
 *
 * <ol>
 *   <li>{@link LockPhase}: lock the keys, have a ballot promised, and read them.
 *   <li>{@link ExecutionPhase}: run the functions, and lock the further keys that they use.
 *   <li>{@link CommitPhase}: store an intent in each changed key, validate all keys, and store the decision.
 *   <li>{@link ReleasePhase}: after the replies, replace the intents with the final values.
 * </ol>
 *
 * <p>This class holds what the phases share, renews the locks, and restarts the requests if the attempt fails.
 */
final class Transaction implements PeerCalls.ReplyHandler {

    /** A transaction takes no further requests beyond this number of requests or declared keys. */
    private static final int MAX_CALLS = 256;

    private static final int MAX_JOINED_KEYS = 2048;

    /** The interval at which locks are renewed and rounds check their progress. */
    private static final Duration TICK = Duration.ofMillis(100);

    /** Number of ticks after which a round that waits for no lock counts as stalled. */
    static final int MAX_IDLE_TICKS = 10;

    private static final Duration BACKOFF_STEP = Duration.ofMillis(2);

    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final Consistency level;
    private final List<TransactionCall<?>> calls;
    private final Map<Key, KeyState> keys = new LinkedHashMap<>();
    private final Set<Key> declaredKeys = new LinkedHashSet<>();
    private final long callId;
    private final Version priority;
    private final Participants participants;
    private final LockPhase locks;
    private final ExecutionPhase execution;
    private @Nullable CommitPhase commit;
    private @Nullable ReleasePhase release;
    private @Nullable Round round;
    private Timer tick;
    private boolean isWounded;
    private boolean isBlocking;
    private boolean isOver;

    Transaction(TransactionCoordinator coordinator, List<TransactionCall<?>> calls) {
        this.coordinator = coordinator;
        this.context = coordinator.context();
        this.level = calls.getFirst().level();
        this.calls = calls;
        this.callId = context.calls().open(this);
        this.priority = calls.stream()
                .map(TransactionCall::priority)
                .min(Version::compareTo)
                .orElseThrow();
        this.participants = new Participants(context, callId, coordinator.stamp(), priority);
        this.locks = new LockPhase(this);
        this.execution = new ExecutionPhase(this, locks);
        this.tick = context.timers().after(TICK, this::tick);
    }

    void start() {
        calls.forEach(this::register);
        locks.acquire(declaredKeys, () -> {
            coordinator.unmarkJoinable(declaredKeys, this);
            locks.acquireAndRead(declaredKeys, () -> execution.start(this::commit));
        });
    }

    /** Adds a request while this transaction waits for its first locks. Returns false if it does not fit. */
    boolean tryAdd(TransactionCall<?> call) {
        if (!call.level().equals(level)
                || calls.size() >= MAX_CALLS
                || declaredKeys.size() + call.keys().size() > MAX_JOINED_KEYS) {
            return false;
        }
        calls.add(call);
        register(call);
        return true;
    }

    private void register(TransactionCall<?> call) {
        call.setTransaction(this);
        declaredKeys.addAll(call.keys());
        if (declaredKeys.size() <= MAX_JOINED_KEYS) {
            coordinator.markJoinable(call.keys(), this);
        }
    }

    private void commit() {
        commit = new CommitPhase(this, execution.changes(), execution.usedKeys());
        commit.start();
    }

    // ---- rounds

    /** Starts a round, unless the transaction is over. Its exchange may be called before this method returns. */
    void exchange(List<KeyState> targets, Round.Exchange exchange) {
        if (!isOver) {
            newRound(targets, exchange).advance();
        }
    }

    Round newRound(List<KeyState> targets, Round.Exchange exchange) {
        round = new Round(context, participants, targets, exchange);
        return round;
    }

    @Override
    public void onReply(NodeId from, Message.Reply reply) {
        if (!(reply instanceof TransactionMessage.Replies replies)) {
            return;
        }
        participants.onReply(from);
        Contention contention = replies.contention();
        isBlocking |= contention == Contention.BLOCKING || contention == Contention.WOUNDED;
        if (round != null) {
            round.receive(
                    from, replies, contention == Contention.WAITED ? coordinator.contendedKeys()::add : key -> {});
        }
        if (release != null) {
            release.endIfConfirmed();
        } else if (contention == Contention.WOUNDED && !isWounded) {
            isWounded = true;
            yieldIfWounded();
        }
    }

    /**
     * Gives way to an older transaction if this one waits for locks. First waits as long as the functions have run,
     * because their work would be lost, and the locks may be free.
     */
    void yieldIfWounded() {
        Round waiting = round;
        if (isWounded && locks.isWaiting() && waiting != null) {
            context.timers().after(Duration.ofNanos(execution.elapsedNanos()), () -> {
                if (!waiting.isOver() && !isOver) {
                    context.counters().increment(QuorumCounter.TRANSACTION_CONFLICTS);
                    abort(Duration.ZERO);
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
        if (release != null) {
            release.tick();
        } else if (!isOver && (commit == null || !commit.isDeciding())) {
            KeyState silent = silentKey();
            if (calls.stream().allMatch(TransactionCall::isCompleted)) {
                abort(Duration.ZERO);
            } else if (silent != null && (isBlocking || calls.size() > 1)) {
                awaitPartition(silent.key(), silent.key());
            }
        } else if (isBlocking && !keys.values().stream().allMatch(participants::hasResponsiveMajority)) {
            // The decision may take until its timeout, and a write within one region does not need it.
            participants.changeLocks(LockAction.UNLOCK_ALL);
            isBlocking = false;
        }
    }

    private @Nullable KeyState silentKey() {
        return round == null || round.isOver() ? null : round.silentKey();
    }

    /** Returns whether a fault delays this transaction, as opposed to its own work or other transactions. */
    boolean isStalled() {
        return silentKey() != null
                || (round != null && !round.isOver() && !locks.isWaiting() && round.idleTicks() >= MAX_IDLE_TICKS);
    }

    /** Advances the clock past a version, or returns the failure if that is too far in the future. */
    static @Nullable Failure observe(CallContext context, Version version) {
        long tooFarAhead = context.hybridClock().millisTooFarAhead(version);
        if (tooFarAhead > 0) {
            return new Failure.ClockDrift(tooFarAhead, Effect.NONE);
        }
        context.hybridClock().observe(version);
        return null;
    }

    // ---- failures before the decision

    /** Handles a key that got no majority in a round; see {@link Round.Exchange#onNoMajority}. */
    void onNoMajority(Key key, @Nullable Failure failure) {
        if (failure == null || failure instanceof Failure.StaleRing) {
            retry();
        } else if (failure instanceof Failure.Unavailable) {
            awaitPartition(key, key);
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

    private void abortWithout(Key key, Consumer<TransactionCall<?>> action) {
        if (!isOver) {
            List<TransactionCall<?>> users =
                    calls.stream().filter(call -> call.keys().contains(key)).toList();
            calls.removeAll(users);
            abort(Duration.ZERO);
            users.forEach(call -> call.whenIdle(() -> action.accept(call)));
        }
    }

    /** Aborts, and runs each request in a transaction of its own. */
    void split() {
        List<TransactionCall<?>> all = List.copyOf(calls);
        calls.clear();
        abort(Duration.ZERO);
        all.forEach(call -> resubmit(List.of(call), Duration.ZERO));
    }

    /** Aborts, and runs all requests again after a backoff. */
    void retry() {
        if (!isOver) {
            context.counters().increment(QuorumCounter.TRANSACTION_CONFLICTS);
            int failures = calls.stream()
                    .mapToInt(TransactionCall::countFailedAttempt)
                    .max()
                    .orElse(1);
            abort(BACKOFF_STEP.multipliedBy(failures - 1));
        }
    }

    /** Aborts, and runs the remaining requests again after a delay. Does nothing if the transaction is over. */
    void abort(Duration delay) {
        if (isOver) {
            return;
        }
        end();
        coordinator.unmarkJoinable(declaredKeys, this);
        execution.cancel();
        if (commit == null) {
            unlock(locks.hasProposed() ? LockAction.UNLOCK_ALL : LockAction.UNLOCK_UNCHANGED);
        } else {
            commit.rollBack();
        }
        resubmit(List.copyOf(calls), delay);
    }

    /** Runs requests in a new transaction, once none of their functions is running. */
    void resubmit(List<TransactionCall<?>> group, Duration delay) {
        int[] running = {group.size()};
        for (TransactionCall<?> call : group) {
            call.setInDoubt(false);
            call.whenIdle(() -> {
                if (--running[0] == 0) {
                    context.timers().after(delay, () -> coordinator.submit(group, false));
                }
            });
        }
    }

    // ---- the end

    /** Stops all phases before the release. */
    void end() {
        isOver = true;
        if (round != null) {
            round.cancel();
        }
    }

    boolean isOver() {
        return isOver;
    }

    /** Replaces the intents, and then closes the transaction. */
    void release(ReleasePhase phase) {
        release = phase;
        phase.start();
    }

    /** Releases the locks without replacing any intent, and closes the transaction. */
    void unlock(LockAction action) {
        participants.changeLocks(action);
        close();
    }

    void close() {
        tick.cancel();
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

    Consistency level() {
        return level;
    }

    /** Returns the requests, in the order in which they run. The caller may remove some. */
    List<TransactionCall<?>> calls() {
        return calls;
    }

    /** Returns the keys whose locks have been requested. The caller may add some. */
    Map<Key, KeyState> keys() {
        return keys;
    }
}
