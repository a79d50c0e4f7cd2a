package io.murmur.quorum.read;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.Reason;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Requester;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One read from arrival to completion. Starts its rounds, and handles expiry and tags in the cell that they
 * find.
 */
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

    /** A read waits for an earlier atomic operation for at most its remaining time divided by this number. */
    private static final int START_DELAY_DIVISOR = 2;

    private final ReadContext shared;
    private final Key key;
    private final Consistency level;
    private final long startedNanos;
    private final long deadlineNanos;

    /** Whether all replicas are compared in the background after the read completes. */
    private final boolean isSampled;
    /** See {@link io.murmur.protocol.ClientRequest.GetAll#countsAsAccess}. */
    private final boolean countsAsAccess;

    /** Whether the level and the cache allow read leases. */
    private final boolean allowsLease;

    /** How the last round has got its replies, for the statistics. */
    private boolean isInZone;

    private boolean isLeased;

    private Caller caller;
    private ReplicaPlan plan;
    private @Nullable PendingRead round;

    /** The version of a cell whose expiry cannot be written, for example because the disks are full; or null. */
    private @Nullable Version unwritable;

    /** Null until the read needs a trace, which most never do. */
    private @Nullable TraceRecorder trace;

    /** Creates a read, which counts as in flight. Both times are on the monotonic clock. */
    ReadCall(
            ReadContext shared,
            Key key,
            Consistency level,
            ReplicaPlan plan,
            long startedNanos,
            long deadlineNanos,
            Caller caller,
            boolean isSampled,
            boolean countsAsAccess,
            boolean allowsLease) {
        this.shared = shared;
        this.key = key;
        this.level = level;
        this.plan = plan;
        this.startedNanos = startedNanos;
        this.deadlineNanos = deadlineNanos;
        this.caller = caller;
        this.isSampled = isSampled;
        this.countsAsAccess = countsAsAccess;
        this.allowsLease = allowsLease;
        context().requestStarted();
        if (isSampled || plan.isJoint() || caller.isTraced() || context().isSlow(0)) {
            trace();
        }
    }

    /** Starts a round with the current plan. */
    void start(long nowNanos) {
        round = new PendingRead(this, shared.chooser().choose(plan, level), nowNanos);
        round.start();
    }

    /**
     * Starts after an earlier atomic operation on the key completes, so that the read sees its effect. The wait is
     * bounded, because the read may succeed even if the operation lacks a quorum.
     */
    void startAfter(CasCall<?> operation) {
        WaitRecorder waits = trace().callerWaits();
        Runnable startOnce = () -> {
            if (round == null) {
                waits.addWait(WaitCause.QUEUE, startedNanos, context().now());
                start(context().now());
            }
        };
        Timer timeout = context()
                .timers()
                .after(CallTimes.fractionOfRemaining(deadlineNanos - startedNanos, START_DELAY_DIVISOR), startOnce);
        operation.whenCompleted(() -> {
            timeout.cancel();
            startOnce.run();
        });
    }

    /** Starts another attempt with the current ring. */
    void restart(Reason reason) {
        TraceRecorder steps = trace();
        plan = context().plans().plan(key, plan.replicas());
        steps.startNextAttempt(reason, plan);
        start(context().now());
    }

    void reroute() {
        context().counters().increment(QuorumCounter.REROUTES);
        restart(Reason.RING_CHANGE);
    }

    /** Returns the trace, and creates it from the steps so far if necessary. */
    TraceRecorder trace() {
        if (trace == null) {
            trace = new TraceRecorder(context(), Trace.Kind.GET, key, level, plan, startedNanos, deadlineNanos, caller);
            context().requestEnded();
            if (round != null) {
                round.recordSteps(trace);
            }
        }
        return trace;
    }

    boolean hasTrace() {
        return trace != null;
    }

    /** Returns a request for the cell or only its digest. */
    PeerRequest request(long id, boolean isDigest, boolean needsChangeTime) {
        return isDigest
                ? digestRequest(id, needsChangeTime, null)
                : new PeerRequest.Read(
                        id, plan.epoch(), deadlineNanos, key, countsAsAccess, needsChangeTime, plan.voteWait(level));
    }

    /** Returns a request for the digest, and optionally for a read lease. */
    PeerRequest digestRequest(long id, boolean needsChangeTime, LeaseMessage.@Nullable Ask lease) {
        return new PeerRequest.ReadDigest(
                id, plan.epoch(), deadlineNanos, key, countsAsAccess, needsChangeTime, plan.voteWait(level), lease);
    }

    /** Returns whether a read lease may replace a request. The new replicas of a moving partition know no leases. */
    boolean mayUseLease() {
        return allowsLease && !plan.isJoint();
    }

    /** Records whether the round that has found the result has stayed in this zone, and whether it has used a lease. */
    void setPath(boolean inZone, boolean leased) {
        isInZone = inZone;
        isLeased = leased;
    }

    CallContext context() {
        return shared.context();
    }

    Key key() {
        return key;
    }

    Consistency level() {
        return level;
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    WaitRecorder waits() {
        return caller.waits();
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

    ReadContext shared() {
        return shared;
    }

    /** Returns whether a level reads only one replica, and so cannot detect a mismatch. */
    static boolean readsSingleReplica(Consistency level) {
        return level.equals(Consistency.ONE)
                || level.equals(Consistency.LOCAL_ONE)
                || (level instanceof Consistency.Count count && count.replicas() == 1);
    }

    @Nullable
    SnapshotRead snapshot() {
        return caller.snapshot();
    }

    /**
     * Returns whether a majority has held a cell since the {@link #snapshot} started. Returns false for a
     * tagged value, whose meaning depends on other keys.
     *
     * @param holders the replicas that hold the cell
     * @param unchangedPeers the peers on which the key has not changed since the start
     */
    boolean wasHeldAtStart(@Nullable Cell cell, int holders, int unchangedPeers) {
        SnapshotRead snapshot = snapshot();
        if (snapshot == null || TagEnvelope.isEnvelope(cell)) {
            return false;
        }
        int self = plan.self() >= 0 && context().replica().isUnchangedSince(snapshot, key) ? 1 << plan.self() : 0;
        return plan.rule(level).isMetBy(holders & (unchangedPeers | self), plan);
    }

    /**
     * Completes the read with a cell, handling expiry and tags.
     *
     * @param holders the replicas that hold the cell
     * @param wasHeldAtStart see {@link #wasHeldAtStart}
     */
    void complete(@Nullable Cell cell, int holders, boolean wasHeldAtStart) {
        // Read the clock only if needed: it costs a tenth of a read from memory.
        boolean needsTime = cell instanceof Cell.Live live
                && (live.expiresAtMillis() != Cell.NEVER
                        || TagEnvelope.isEnvelope(live)
                        || ExpiringValue.firstElementExpiry(live) != Cell.NEVER);
        long wallMillis = needsTime ? context().wallMillis() : 0;
        Cell.Live visible = Cell.visible(cell, wallMillis);
        if (visible == null && countsAsAccess) {
            context().accessListener().onMiss(key, cell);
        }
        if (context().expiry().needsWrite(cell, wallMillis) && isOrderedWithPaxos(cell)) {
            if (level.isSerial() || canReplaceExpiredValue()) {
                readThroughPaxos(cell);
            } else {
                readWithoutWriting(Objects.requireNonNull(cell));
            }
            return;
        }
        if (wasHeldAtStart && !Objects.requireNonNull(snapshot()).hasExpiredSinceStart(cell, wallMillis)) {
            caller.onCurrentAtStart();
        }
        Version version = cell == null ? null : cell.version();
        if (visible == null || TagEnvelope.tags(visible).isEmpty()) {
            end(visible, version, Integer.bitCount(holders));
        } else {
            validateTags(visible, version, Integer.bitCount(holders));
        }
    }

    /**
     * Repeats the read without Paxos, because the expiry of {@code found} cannot be written. If the key has expired,
     * first waits until it has expired on the clocks of all nodes.
     */
    private void readWithoutWriting(Cell found) {
        unwritable = found.version();
        trace();
        long wallMillis = context().wallMillis();
        long millis = Cell.hasExpired(found, wallMillis)
                ? Math.max(0, found.originalExpiry() + context().hybridClock().maxSkewMillis() + 1 - wallMillis)
                : 0;
        long nanos = Math.min(
                millis * 1_000_000, Math.max(0, deadlineNanos - context().now()));
        context().timers().after(nanos, () -> restart(Reason.CONFLICT));
    }

    /**
     * Returns whether this read may replace an expired value with a tombstone. It may not if the cache's write level
     * allows a newer value to exist only on unreachable replicas, because the tombstone would delete that value.
     */
    private boolean canReplaceExpiredValue() {
        CacheSettings cache = context().settings().caches().get(key.cache());
        return cache == null
                || !plan.hasPlainWrites(cache)
                || context().plans().alive(plan) == plan.all()
                || shared.atomics().readLevel(key, plan).equals(Consistency.EACH_QUORUM);
    }

    /** Returns whether this read must use Paxos unless a quorum knows that the cell is settled. */
    boolean needsSettled(@Nullable Cell cell) {
        return level.isSerial()
                || (cell != null
                        && cell.originalExpiry() != Cell.NEVER
                        && Cell.hasExpired(cell, context().wallMillis())
                        && isOrderedWithPaxos(cell)
                        && canReplaceExpiredValue());
    }

    private void validateTags(Cell.Live entry, @Nullable Version version, int responses) {
        trace();
        context()
                .tags()
                .validate(
                        key,
                        entry,
                        // A LOCAL_SERIAL read could rewrite the tag record, and so undo another region's invalidation.
                        level.equals(Consistency.LOCAL_SERIAL) ? Consistency.LOCAL_QUORUM : level,
                        deadlineNanos,
                        areValid -> {
                            if (areValid) {
                                end(entry, version, responses);
                            } else if (readsSingleReplica(level)) {
                                confirmMiss(entry, version, responses);
                            } else if (!level.isSerial() && plan.staysInRegion(level)) {
                                // Report a miss, but do not delete the entry: its tag record may still be in flight
                                // from another region.
                                end(null, version, responses);
                            } else {
                                // The proposer deletes the entry, unless it has been overwritten in the meantime.
                                readThroughPaxos();
                            }
                        },
                        this::fail);
    }

    /** Validates the tags again on a majority if possible, because one replica may have missed a new tag record. */
    private void confirmMiss(Cell.Live entry, @Nullable Version version, int responses) {
        Consumer<Boolean> onChecked = areValid -> end(areValid ? entry : null, version, responses);
        Consistency majority = plan.majorityLevel(level);
        context().tags().validate(key, entry, majority, deadlineNanos, onChecked, failure -> onChecked.accept(false));
    }

    private void end(Cell.@Nullable Live stored, @Nullable Version version, int responses) {
        if (countsAsAccess) {
            context().countRead(key, stored != null);
            context().counters().add(QuorumCounter.READS_IN_ZONE, isInZone ? 1 : 0);
            context().counters().add(QuorumCounter.READS_LEASED, isLeased ? 1 : 0);
        }
        Cell.Live found = stored != null && isOrderedWithPaxos(stored) ? ExpiringValue.stopClock(stored) : stored;
        Value value = new Value(
                found == null ? null : TagEnvelope.unwrap(found), version, responses, TagEnvelope.tags(found));
        Caller recipient = caller;
        // Drop the caller, which may hold large results, because a background repair keeps this object alive.
        caller = (result, ended) -> {
            throw Invariants.fail("a read completed twice");
        };
        if (trace != null) {
            trace.end(value);
        } else {
            context().requestEnded();
            recipient.complete(value, null);
        }
    }

    /** Returns whether later atomic operations must see a cell that this read returns. */
    boolean isOrderedWithPaxos(@Nullable Cell cell) {
        return plan.isLinearizable(level) && (cell == null || !cell.version().equals(unwritable));
    }

    /** Repeats the read as a read-only atomic operation, to order it with the atomic operations in flight. */
    void readThroughPaxos() {
        readThroughPaxos(null);
    }

    /**
     * Like {@link #readThroughPaxos()}, for a read that has found a cell. If the cell's expiry cannot be written
     * because the disks are full, a read at a non-serial level still succeeds.
     */
    void readThroughPaxos(@Nullable Cell found) {
        readThroughPaxos(
                found,
                level.isSerial() || level.equals(Consistency.ALL)
                        ? level
                        : shared.atomics().readLevel(key, plan));
    }

    private void readThroughPaxos(@Nullable Cell found, Consistency paxosLevel) {
        trace().startNextAttempt(Reason.CONFLICT, plan);
        setPath(plan.localZone() == plan.all(), false);
        shared.atomics()
                .update(
                        trace(),
                        plan,
                        paxosLevel,
                        READ_ONLY,
                        new CasCall.Callback<>() {
                            @Override
                            public void onSuccess(
                                    Optional<Cell.Live> value, @Nullable Version version, int holders, int required) {
                                end(value.orElse(null), version, holders);
                            }

                            @Override
                            public void onFailure(Failure failure) {
                                if (failure instanceof Failure.StorageFailed && found != null && maySkipWrite(found)) {
                                    readWithoutWriting(found);
                                } else {
                                    fail(failure);
                                }
                            }
                        },
                        null);
    }

    private boolean maySkipWrite(Cell found) {
        long wallMillis = context().wallMillis();
        return unwritable == null
                && !level.isSerial()
                && (Cell.hasExpired(found, wallMillis) || ExpiringValue.hasUnrecordedExpiry(found, wallMillis));
    }

    /** Writes the key's value again through Paxos in the background, so that it is settled on all replicas. */
    void rewriteInBackground() {
        CasCoordinator atomics = shared.atomics();

        if (!atomics.isChanging(key)) {
            long now = context().now();
            atomics.update(
                    key,
                    atomics.readLevel(key, plan),
                    now,
                    now + shared.timeoutNanos(),
                    REWRITE,
                    null,
                    Requester.INTERNAL,
                    outcome -> {});
        }
    }

    /** Starts the read again after overloaded replicas have rejected it. */
    void retryAfterOverload() {
        context().times().afterOverloadBackoff(trace(), () -> restart(Reason.REPLACEMENT));
    }

    /** Fails the read. The failure reports no effect, even if a repair was written. */
    void fail(Failure failure) {
        context().counters().increment(QuorumCounter.READS_FAILED);
        trace().end(new Failed(QuorumFailures.withoutEffect(failure)));
    }
}
