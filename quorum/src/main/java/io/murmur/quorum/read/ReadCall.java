package io.murmur.quorum.read;

import io.murmur.cluster.Requester;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.SnapshotRead;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.stats.RetryBudget;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The parameters that all stages of one read share: key, replicas, deadline and callback. */
final class ReadCall {

    private static final UpdateFunction<Optional<Cell.Live>> READ_ONLY = new UpdateFunction<>() {
        @Override
        public Update<Optional<Cell.Live>> apply(Cell.@Nullable Live current, long wallMillis) {
            return new Update.Keep<>(Optional.ofNullable(current));
        }

        @Override
        public boolean usesStoredForm() {
            return true;
        }

        @Override
        public boolean isRead() {
            return true;
        }
    };

    private static final UpdateFunction<Boolean> REWRITE = new UpdateFunction<>() {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return new Update.Keep<>(true);
        }

        @Override
        public boolean isFence() {
            return true;
        }
    };

    private final ReadContext shared;
    private final CallContext context;
    private final TraceRecorder trace;
    private final ReplicaPlan plan;
    private final QuorumRule rule;

    /** Replica indexes in order of preference. */
    private final int[] nearest;

    /** Whether all replicas are compared in the background after the read completes. */
    private final boolean isSampled;
    /** See {@link io.murmur.protocol.ClientRequest.GetAll#countsAsAccess}. */
    private final boolean countsAsAccess;

    ReadCall(ReadContext shared, TraceRecorder trace, ReplicaPlan plan, boolean isSampled, boolean countsAsAccess) {
        this.shared = shared;
        this.context = shared.context();
        this.trace = trace;
        this.plan = plan;
        this.rule = plan.rule(trace.level());
        this.nearest = context.plans().nearest(plan);
        this.isSampled = isSampled;
        this.countsAsAccess = countsAsAccess;
    }

    TraceRecorder trace() {
        return trace;
    }

    ReplicaPlan plan() {
        return plan;
    }

    boolean isSampled() {
        return isSampled;
    }

    boolean countsAsAccess() {
        return countsAsAccess;
    }

    CallContext context() {
        return context;
    }

    QuorumRule rule() {
        return rule;
    }

    RetryBudget hedgeLimiter() {
        return shared.hedgeLimiter();
    }

    /** Returns the nearest of the {@code alive} replicas that together meet the level, as a bit mask. */
    int nearestOf(int alive) {
        return rule.nearest(alive, nearest, plan);
    }

    /** Repairs the stale replicas that this read has found, and then completes the read. */
    void repairAndComplete(DigestMismatch found) {
        shared.repairs().repair(found);
    }

    /** Returns whether a level reads only one replica, and so cannot detect a mismatch. */
    static boolean readsSingleReplica(Consistency level) {
        return level.equals(Consistency.ONE)
                || level.equals(Consistency.LOCAL_ONE)
                || (level instanceof Consistency.Count count && count.replicas() == 1);
    }

    /** Returns a new attempt of this read that uses the current ring. */
    ReadCall nextAttempt(Reason reason) {
        ReplicaPlan currentPlan = context.plans().plan(trace.key(), plan.replicas());
        trace.startNextAttempt(reason, currentPlan);
        return new ReadCall(shared, trace, currentPlan, isSampled, countsAsAccess);
    }

    /**
     * Returns the nearest untried replica that helps to meet the level, taking regions into account, as a bit mask. The
     * result is empty if none is left, and may have two replicas while the partition moves.
     *
     * @param tried the replicas to exclude
     * @param counted the replicas that already count towards the level
     */
    int replacements(int tried, int counted) {
        return rule.additionalReplicas(counted, plan.all() & ~tried, nearest, plan);
    }

    /** Returns the index of the nearest replica in a bit mask. */
    int firstOf(int indexes) {
        for (int index : nearest) {
            if ((indexes & (1 << index)) != 0) {
                return index;
            }
        }
        throw new IllegalStateException("no replica was selected for the read");
    }

    PeerRequest.Read read(long id) {
        return new PeerRequest.Read(id, plan.epoch(), trace.deadlineNanos(), trace.key(), countsAsAccess);
    }

    PeerRequest.ReadDigest readDigest(long id) {
        return new PeerRequest.ReadDigest(id, plan.epoch(), trace.deadlineNanos(), trace.key(), countsAsAccess);
    }

    Timer atDeadline(Runnable task) {
        long remainingNanos = trace.deadlineNanos() - context.now();
        return context.timers().after(Duration.ofNanos(Math.max(0, remainingNanos)), task);
    }

    /** Writes a cell to the replicas in the bit mask {@code stale}. */
    void repair(int stale, long id, Cell cell, Reason reason) {
        context.requests().repair(trace, plan, stale, id, cell, reason);
    }

    /**
     * Creates the failure for a read that timed out.
     *
     * @param replied the replicas that have replied
     */
    Failure timeout(int replied) {
        return new Failure.Timeout(rule.counted(replied, plan), rule.required(replied, plan), Effect.NONE);
    }

    /** Returns the multi-key read that this read is a part of, or null. */
    @Nullable
    SnapshotRead snapshot() {
        TraceRecorder.Caller caller = trace.caller();
        return caller == null ? null : caller.snapshot();
    }

    /**
     * Returns whether a majority has held a cell since the {@link #snapshot} started. That proves nothing about an intent
     * or a tagged value, whose meaning depends on other keys.
     *
     * @param holders the replicas that hold the cell
     * @param unchangedPeers the peers on which the key has not changed since the start
     */
    boolean wasHeldAtStart(@Nullable Cell cell, int holders, int unchangedPeers) {
        SnapshotRead snapshot = snapshot();
        if (snapshot == null || TypedValue.dependsOnOtherKeys(cell)) {
            return false;
        }
        int self = plan.self() >= 0 && context.isUnchangedSince(snapshot, trace.key()) ? 1 << plan.self() : 0;
        return rule.isMetBy(holders & (unchangedPeers | self), plan);
    }

    /**
     * Completes the read with a cell, handling expiry, transaction locks and tags.
     *
     * @param holders the replicas that hold the cell
     * @param wasHeldAtStart see {@link #wasHeldAtStart}
     */
    void complete(@Nullable Cell cell, int holders, boolean wasHeldAtStart) {
        long wallMillis = context.wallMillis();
        Cell.Live visible = Cell.visible(cell, wallMillis);
        if (visible == null && countsAsAccess) {
            context.accessListener().onMiss(trace.key(), cell);
        }
        if (context.limits().expiredWithinClockSkew(cell, wallMillis) && isOrderedWithPaxos()) {
            confirmExpiry((Cell.Live) Objects.requireNonNull(cell), wallMillis);
            return;
        }
        if (wasHeldAtStart && !Objects.requireNonNull(snapshot()).hasExpiredSinceStart(cell, wallMillis)) {
            Objects.requireNonNull(trace.caller()).onCurrentAtStart();
        }
        TransactionLock lock = TransactionLock.of(visible);
        if (lock != null && !readsSingleReplica(trace.level())) {
            Consistency lockLevel = lock.levelFrom(context.plans().localRegion());
            if (trace.level().isSerial() || lock.region() == null || !plan.staysInRegion(trace.level())) {
                readThroughPaxos();
                return;
            }
            if (lockLevel.equals(Consistency.LOCAL_SERIAL)) {
                readThroughPaxos(lockLevel);
                return;
            }
        }
        if (lock != null) {
            // A single replica, or a region other than the transaction's, may be stale anyway. Return the value from
            // before the lock.
            shared.atomics().lockFound(trace.key(), lock);
            visible = Cell.visible(lock.previous(), wallMillis);
        }
        Version version = cell == null ? null : cell.version();
        if (visible == null || TagEnvelope.tags(visible).isEmpty()) {
            end(visible, version, Integer.bitCount(holders));
        } else {
            validateTags(visible, version, Integer.bitCount(holders));
        }
    }

    /**
     * Keeps a node with a slower clock from returning a value that has just expired. Replaces it with a tombstone, or else
     * reads again when it has expired on all clocks.
     */
    private void confirmExpiry(Cell.Live value, long wallMillis) {
        if (trace.level().isSerial() || canReplaceExpiredValue()) {
            readThroughPaxos();
            return;
        }
        long millis = value.expiresAtMillis() + context.hybridClock().maxSkewMillis() + 1 - wallMillis;
        long nanos = Math.min(millis * 1_000_000, Math.max(0, trace.deadlineNanos() - context.now()));
        context.timers().after(Duration.ofNanos(nanos), () -> new PendingRead(nextAttempt(Reason.CONFLICT)).start());
    }

    /**
     * Returns whether this read may replace an expired value with a tombstone. It may not if the cache's write level
     * allows a newer value to exist only on unreachable replicas, because the tombstone would delete that value.
     */
    private boolean canReplaceExpiredValue() {
        CacheSettings cache = context.settings().caches().get(trace.key().cache());
        return cache == null
                || plan.isLinearizable(cache.writeLevel())
                || context.plans().alive(plan) == plan.all()
                || shared.atomics().readLevel(trace.key(), plan).equals(Consistency.EACH_QUORUM);
    }

    /** Returns whether this read must use Paxos unless a quorum knows that the cell is settled. */
    boolean needsSettled(@Nullable Cell cell) {
        return trace.level().isSerial()
                || (Cell.hasExpired(cell, context.wallMillis()) && isOrderedWithPaxos() && canReplaceExpiredValue());
    }

    private void validateTags(Cell.Live entry, @Nullable Version version, int responses) {
        context.tags()
                .validate(
                        trace.key(),
                        entry,
                        // A LOCAL_SERIAL read could rewrite the record, and so undo another region's invalidation.
                        trace.level().equals(Consistency.LOCAL_SERIAL) ? Consistency.LOCAL_QUORUM : trace.level(),
                        trace.deadlineNanos(),
                        areValid -> {
                            if (areValid) {
                                end(entry, version, responses);
                            } else if (readsSingleReplica(trace.level())) {
                                confirmMiss(entry, version, responses);
                            } else if (!trace.level().isSerial() && plan.staysInRegion(trace.level())) {
                                // Keep the entry: its record may still be in flight from another region.
                                end(null, version, responses);
                            } else {
                                // The proposer deletes the entry, unless it has been overwritten in the meantime.
                                readThroughPaxos();
                            }
                        },
                        this::fail);
    }

    /** Validates the tags again on a majority if possible, because one replica may have missed a new record. */
    private void confirmMiss(Cell.Live entry, @Nullable Version version, int responses) {
        context.tags()
                .validate(
                        trace.key(),
                        entry,
                        plan.majorityLevel(trace.level()),
                        trace.deadlineNanos(),
                        areValid -> end(areValid ? entry : null, version, responses),
                        failure -> end(null, version, responses));
    }

    private void end(Cell.@Nullable Live stored, @Nullable Version version, int responses) {
        if (countsAsAccess) {
            context.countRead(trace.key(), stored != null);
        }
        trace.end(new Value(
                stored == null ? null : TagEnvelope.unwrap(stored), version, responses, TagEnvelope.tags(stored)));
    }

    /** Returns whether later atomic operations must see this read's result. */
    boolean isOrderedWithPaxos() {
        return plan.isLinearizable(trace.level());
    }

    /** Repeats the read as a read-only atomic operation, to order it with the atomic operations in flight. */
    void readThroughPaxos() {
        readThroughPaxos(
                trace.level().isSerial() || trace.level().equals(Consistency.ALL)
                        ? trace.level()
                        : shared.atomics().readLevel(trace.key(), plan));
    }

    private void readThroughPaxos(Consistency level) {
        trace.startNextAttempt(Reason.CONFLICT, plan);
        shared.atomics()
                .update(
                        trace,
                        plan,
                        level,
                        READ_ONLY,
                        new CasCall.Callback<>() {
                            @Override
                            public void onSuccess(
                                    Optional<Cell.Live> found, @Nullable Version version, int holders, int required) {
                                end(found.orElse(null), version, holders);
                            }

                            @Override
                            public void onFailure(Failure failure) {
                                fail(failure);
                            }
                        },
                        null);
    }

    /** Accepts the key's value again in the background, which settles it on all replicas. */
    void rewriteInBackground() {
        CasCoordinator atomics = shared.atomics();
        Key key = trace.key();
        if (!atomics.isChanging(key)) {
            long now = context.now();
            Consistency level = atomics.readLevel(key, plan);
            atomics.update(
                    key, level, now, now + shared.timeoutNanos(), REWRITE, null, Requester.INTERNAL, outcome -> {});
        }
    }

    /** Starts the read again after overloaded replicas have rejected it. */
    void retryAfterOverload() {
        context.times().afterOverloadBackoff(trace, () -> new PendingRead(nextAttempt(Reason.REPLACEMENT)).start());
    }

    /** Fails the read. The failure reports no effect, even if a repair was written. */
    void fail(Failure failure) {
        context.counters().increment(QuorumCounter.READS_FAILED);
        trace.end(new Failed(QuorumFailures.withoutEffect(failure)));
    }
}
