package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Level;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.GroupLock;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Facts that the stages of one get share: what is read, where, by when, and who is told. Does not change. */
final class ReadCall {

    private static final ChangeFunction<Optional<Cell.Live>> READING =
            (current, now) -> new ChangeFunction.Step.Keep<>(Optional.ofNullable(current));

    private final ReadContext shared;
    private final CallContext context;
    private final TraceRecorder track;
    private final ReplicaPlan placement;
    private final QuorumRule requirement;

    /** Places in the order of preference. */
    private final int[] nearest;

    /** Whether all owners are compared once it has been answered. */
    private final boolean isSampled;
    /** See {@link io.murmur.protocol.ClientRequest.GetAll#isUse}. */
    private final boolean isUse;

    ReadCall(ReadContext shared, TraceRecorder track, ReplicaPlan placement, boolean isSampled, boolean isUse) {
        this.shared = shared;
        this.context = shared.context();
        this.track = track;
        this.placement = placement;
        this.requirement = placement.requirement(track.level());
        this.nearest = context.plans().nearest(placement);
        this.isSampled = isSampled;
        this.isUse = isUse;
    }

    TraceRecorder track() {
        return track;
    }

    ReplicaPlan placement() {
        return placement;
    }

    boolean isSampled() {
        return isSampled;
    }

    boolean isUse() {
        return isUse;
    }

    CallContext context() {
        return context;
    }

    QuorumRule requirement() {
        return requirement;
    }

    HedgeBudget hedgeBudget() {
        return shared.hedgeBudget();
    }

    /** Returns the nearest of the {@code alive} replicas that together meet the level, as a bit mask. */
    int nearestOf(int alive) {
        return requirement.nearest(alive, nearest, placement);
    }

    /** Repairs the stale replicas that this read has found, and then answers the read. */
    void repairAndAnswer(Disagreement found) {
        shared.repairs().repair(found);
    }

    /** Some of the reads that ask one owner alone, and so find nothing out, are followed by a comparison of all owners. */
    static boolean asksOneAlone(Level level) {
        return level.equals(Level.ONE)
                || level.equals(Level.LOCAL_ONE)
                || (level instanceof Level.Count count && count.replicas() == 1);
    }

    /** The same call from the beginning, by the ring that is current now. */
    ReadCall again(Reason why) {
        ReplicaPlan now = context.plans().placement(track.key(), placement.replicas());
        track.beginAgain(why, now);
        return new ReadCall(shared, track, now, isSampled, isUse);
    }

    /**
     * The nearest owners that would bring these closer to the level, none when none is left: not any owner will do where the level counts
     * regions. One, or two while the partition moves.
     *
     * @param tried the owners that have been turned to already
     * @param counted the owners that can be counted on
     */
    int replacements(int tried, int counted) {
        return requirement.closer(counted, placement.all() & ~tried, nearest, placement);
    }

    /** Returns the place of the nearest of these owners. */
    int firstOf(int places) {
        for (int place : nearest) {
            if ((places & (1 << place)) != 0) {
                return place;
            }
        }
        throw new IllegalStateException("a level that asks for no owner");
    }

    PeerRequest.Read read(long id) {
        return new PeerRequest.Read(id, placement.epoch(), track.deadlineNanos(), track.key(), isUse);
    }

    PeerRequest.ReadDigest readDigest(long id) {
        return new PeerRequest.ReadDigest(id, placement.epoch(), track.deadlineNanos(), track.key(), isUse);
    }

    Timer atDeadline(Runnable task) {
        long leftNanos = track.deadlineNanos() - context.now();
        return context.timers().after(Duration.ofNanos(Math.max(0, leftNanos)), task);
    }

    /** Merges a cell into the stale owners' copies. */
    void repair(int stale, long id, Cell cell, Reason why) {
        context.requests().repair(track, placement, stale, id, cell, why);
    }

    /** @param owners those that have answered */
    Failure timeout(int owners) {
        return new Failure.Timeout(
                requirement.counted(owners, placement), requirement.required(owners, placement), Effect.NONE);
    }

    /** @param holders owners that hold the cell */
    void answer(@Nullable Cell cell, int holders) {
        Cell.Live visible = Cell.visible(cell, context.wallMillis());
        if (visible == null && isUse) {
            context.accessListener().onMiss(track.key(), cell);
        }
        GroupLock lock = GroupLock.of(visible);
        if (lock != null && !asksOneAlone(track.level())) {
            inOrder();
            return;
        }
        if (lock != null) {
            // It may be what was there before, as whatever one owner answers.
            shared.atomics().lockFound(track.key(), lock);
            visible = Cell.visible(lock.former(), context.wallMillis());
        }
        end(new Value(visible, cell == null ? null : cell.version(), Integer.bitCount(holders)));
    }

    private void end(Value value) {
        if (isUse) {
            context.countRead(track.key(), value.cell() != null);
        }
        track.end(value);
    }

    /**
     * Whether what it answers must not be missed by an atomic operation that comes after it: a majority of all owners is behind it. Not at ALL and
     * EACH_QUORUM, which promise more than an operation's majority sees: what was written at a lower level.
     */
    boolean isOrdered() {
        return track.level() instanceof Level.Named named
                && switch (named) {
                    case QUORUM, SERIAL -> true;
                    case ANY, ONE, TWO, THREE, ALL, LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM -> false;
                };
    }

    /** Reads as an atomic operation that changes nothing: an atomic operation under way may miss what has been found. */
    void inOrder() {
        track.beginAgain(Reason.CONFLICT, placement);
        shared.atomics()
                .change(
                        track,
                        placement,
                        READING,
                        new CasCall.Told<>() {
                            @Override
                            public void done(
                                    Optional<Cell.Live> found, @Nullable Version version, int holders, int required) {
                                end(new Value(found.orElse(null), version, holders));
                            }

                            @Override
                            public void failed(Failure failure) {
                                fail(failure);
                            }
                        },
                        null);
    }

    /** A failed read has no effect, whatever became of a repair. */
    void fail(Failure failure) {
        context.counters().countFailedRead();
        track.end(new Failed(QuorumFailures.withoutEffect(failure)));
    }
}
