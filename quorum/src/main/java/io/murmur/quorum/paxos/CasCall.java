package io.murmur.quorum.paxos;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.TraceRecorder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One atomic operation from when it comes to its answer. It may be applied to several cells before one of the results is accepted.
 *
 * @param <R> what its change answers
 */
public final class CasCall<R> {

    /** Who waits for it; one of the two is called, once. */
    public interface Told<R> {
        /**
         * @param version of the cell that was left, or found; null when there was none
         * @param holders owners that hold it
         * @param required owners that were needed
         */
        void done(R answer, @Nullable Version version, int holders, int required);

        void failed(Failure failure);
    }

    private static final Logger LOG = LoggerFactory.getLogger(CasCall.class);

    private final TraceRecorder track;
    private final ChangeFunction<R> change;
    private final Told<R> told;
    private final List<Runnable> behind = new ArrayList<>(0);
    /** Of a client that may send it again; null when nobody will. */
    private @Nullable Origin origin;

    private boolean isAnswered;
    private @Nullable Timer deadline;

    CasCall(TraceRecorder track, ChangeFunction<R> change, Told<R> told, @Nullable Origin origin) {
        this.track = track;
        this.change = change;
        this.told = told;
        this.origin = origin;
    }

    TraceRecorder track() {
        return track;
    }

    /** Whether it is a step of a change of several keys: that is done however late, and whatever the limits say. */
    boolean isStep() {
        return change instanceof TransactionStep<?>;
    }

    /** See {@link ChangeFunction#isRewrite}. */
    boolean isRewrite() {
        return change.isRewrite();
    }

    /** Whether others wait until it has been done. */
    boolean isUrgent() {
        return TransactionStep.isUrgent(change);
    }

    /** Whether the key will be changed once more by this shard, soon. */
    boolean isToBeFollowed() {
        return change instanceof TransactionStep<?> step && step.isToBeFollowed();
    }

    /** Whether it need not wait for the change of several keys that has taken this one. */
    boolean passes(GroupLock lock) {
        return change instanceof TransactionStep<?> step && step.passes(lock);
    }

    @Nullable
    Origin origin() {
        return origin;
    }

    /** From now on owners are to say whether it has been done. */
    void mayHaveBeenDone() {
        if (origin != null && !origin.again()) {
            origin = new Origin(origin.version(), origin.sinceNanos(), true);
        }
    }

    /**
     * Whether the same may be under way elsewhere: then its answer is to be known there even when nothing has changed, or it could yet take effect
     * once the answer has been given.
     */
    boolean isRivalled() {
        return origin != null && origin.again();
    }

    /** It has been done by way of another coordinator, or when it came before. */
    Applied<R> recalled(PeerReply.Done done) {
        return new Applied<>(this, new ChangeFunction.Step.Remove<>(change.recalled(done.value())), false);
    }

    /**
     * What came of applying it once.
     *
     * @param isTooLate whether it has changed nothing because its client may have sent it again: it fails, once nothing of a former try can take effect
     */
    record Applied<R>(CasCall<R> call, ChangeFunction.Step<R> step, boolean isTooLate) {

        /** What owners are to know of it, once the result is accepted; null when there is nothing to know. */
        PeerReply.@Nullable Done toBeKept() {
            Origin origin = call.origin;
            if (origin == null || (step instanceof ChangeFunction.Step.Keep<?> && !origin.again())) {
                return null;
            }
            byte[] value = call.change.kept(step.answer());
            boolean isWhole = value == null || value.length <= PeerReply.MAX_ANSWER_BYTES;
            return new PeerReply.Done(origin.version(), isWhole, isWhole ? value : null);
        }

        void done(@Nullable Version version, int holders, int required) {
            if (isTooLate) {
                call.fail(new Failure.Timeout(0, required, Failure.Effect.NONE));
            } else if (call.end()) {
                guarded(() -> call.told.done(step.answer(), version, holders, required));
                call.behind.forEach(Runnable::run);
            }
        }
    }

    /** Applies it, unless it is too late for that. */
    Applied<R> apply(Cell current, long wallMillis, long nowNanos) {
        ChangeFunction.Step<R> step = change.applyToCell(current, wallMillis);
        boolean isTooLate = origin == null && !isStep() && nowNanos - track.startedNanos() > CallTimes.UNNAMED_NANOS;
        return new Applied<>(this, isTooLate ? new ChangeFunction.Step.Keep<>(step.answer()) : step, isTooLate);
    }

    void fail(Failure failure) {
        if (end()) {
            guarded(() -> told.failed(failure));
            behind.forEach(Runnable::run);
        }
    }

    /** Others wait for the same round, and the next one follows it, whatever becomes of one answer. */
    private static void guarded(Runnable telling) {
        try {
            telling.run();
        } catch (RuntimeException e) {
            LOG.error("whoever was told the outcome of an atomic operation has failed", e);
        }
    }

    private boolean end() {
        if (isAnswered) {
            return false;
        }
        isAnswered = true;
        if (deadline != null) {
            deadline.cancel();
        }
        return true;
    }

    /** Runs this once it has been answered. */
    public void whenAnswered(Runnable then) {
        if (isAnswered) {
            then.run();
        } else {
            behind.add(then);
        }
    }

    boolean isAnswered() {
        return isAnswered;
    }

    void endsAt(Timer timer) {
        deadline = timer;
    }
}
