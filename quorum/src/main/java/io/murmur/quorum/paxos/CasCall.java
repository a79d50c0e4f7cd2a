package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.HybridClock;
import io.murmur.model.TagGeneration;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.SmallLists;
import io.murmur.spi.Publisher;
import io.murmur.spi.Publisher.Reservation;
import io.murmur.spi.Requester;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One atomic operation from arrival to completion. Its function may run in several rounds before a result is accepted.
 *
 * @param <R> the result type of the function
 */
public final class CasCall<R> {

    /** Receives the outcome. Exactly one method is called, once. */
    public interface Callback<R> {
        /**
         * Reports that the operation succeeded.
         *
         * @param version the version of the cell that was written or read, or null if the key had none
         * @param holders the number of replicas that hold the cell
         * @param required the number of replicas required
         */
        void onSuccess(R result, @Nullable Version version, int holders, int required);

        void onFailure(Failure failure);

        default Requester requester() {
            return Requester.UNKNOWN;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(CasCall.class);

    /**
     * The client id in the operation ids that a node assigns. It is a constant, because a node's versions are already
     * unique.
     */
    private static final long NODE_CLIENT_ID = 1;

    private final TraceRecorder trace;
    private final UpdateFunction<R> change;
    private final Callback<R> callback;
    private List<Runnable> completionListeners = List.of();
    /** Identifies the operation across retries; null if it has no id. */
    private @Nullable IdempotencyKey origin;

    /** Whether the client has supplied an id. Otherwise the operation gets one only if it is forwarded. */
    private final boolean isRetryable;

    /** Whether this attempt may have taken effect through another node, or in a proposal that is no longer tracked. */
    private boolean isPossiblyApplied;

    private boolean isCompleted;
    private @Nullable Timer deadline;
    private long queuedNanos;

    CasCall(TraceRecorder trace, UpdateFunction<R> change, Callback<R> callback, @Nullable IdempotencyKey origin) {
        this.trace = trace;
        this.change = change;
        this.callback = callback;
        this.origin = origin;
        this.isRetryable = origin != null;
    }

    TraceRecorder trace() {
        return trace;
    }

    /** Returns when the operation joined its key's queue, on the monotonic clock. */
    long queuedNanos() {
        return queuedNanos;
    }

    /** Records when the operation was queued. From now on, its proposer records its waits. */
    void onQueued(long nowNanos) {
        queuedNanos = nowNanos;
        trace.redirectWaits(WaitRecorder.NONE, nowNanos);
    }

    /** Records the time since the operation's last recorded wait, or else since it was queued. */
    void recordWait(WaitCause cause, long nowNanos) {
        trace.callerWaits().addWait(cause, queuedNanos, nowNanos);
    }

    /** Returns whether this is a {@link TransactionStep}. */
    boolean isTransactionStep() {
        return change instanceof TransactionStep<?>;
    }

    /**
     * Returns whether the operation preserves the version of the key's last change; see
     * {@link UpdateFunction#isRewrite}.
     */
    boolean isRewrite() {
        return change.isRewrite();
    }

    /** Returns the operation's function if it is a put or delete, otherwise null. */
    @Nullable
    BlindWrite write() {
        return change instanceof BlindWrite write ? write : null;
    }

    /**
     * Returns the version to report to the client when a cell has been chosen. A put or delete that has already been
     * overwritten gets a version just below the key's last change. Otherwise a client-side cache would attribute that
     * change to its own write, and ignore the invalidation.
     */
    Version reportedVersion(Cell chosen) {
        return change instanceof BlindWrite write && !write.matches(chosen)
                ? chosen.lastChange().predecessor()
                : chosen.version();
    }

    /** Returns whether the operation may change the key now; see {@link CallTimes#mayStart}. */
    boolean mayStart(CallTimes times, long nowNanos) {
        return isRetryable
                || isTransactionStep()
                || times.mayStart(trace.startedNanos(), nowNanos, callback.requester());
    }

    /** Returns whether the deadline has passed, or the client may have given up. */
    boolean isAbandoned(CallTimes times, long nowNanos) {
        return nowNanos - trace.deadlineNanos() >= 0 || !mayStart(times, nowNanos);
    }

    /** Prepares a write for being forwarded, and returns its id. */
    IdempotencyKey forward(HybridClock clock, long nowNanos) {
        IdempotencyKey sent =
                origin == null ? new IdempotencyKey(clock.stamp(), nowNanos, false, NODE_CLIENT_ID) : origin;
        origin = sent.asRetry();
        markPossiblyApplied();
        return sent;
    }

    boolean isRetryable() {
        return isRetryable;
    }

    /** See {@link Requester#publisher}. */
    @Nullable
    Publisher publisher() {
        return callback.requester().publisher(trace.key());
    }

    void markPossiblyApplied() {
        isPossiblyApplied = true;
    }

    boolean isPossiblyApplied() {
        return isPossiblyApplied;
    }

    boolean isRead() {
        return change.isRead();
    }

    /** Returns whether this is the internal operation that a batch adds to publish an expiry event. */
    boolean isExpiry() {
        return callback instanceof ExpiryCommits.Publication;
    }

    boolean isFence() {
        return change.isFence();
    }

    /** Returns whether this shard will soon change the key again. */
    boolean expectsFollowUp() {
        return change.expectsFollowUp();
    }

    @Nullable
    IdempotencyKey origin() {
        return origin;
    }

    /** Marks the operation as a possible retry; see {@link #isPossibleRetry}. */
    void markPossibleRetry() {
        if (origin != null && !origin.isRetry()) {
            origin = origin.asRetry();
        }
    }

    /**
     * Returns whether another attempt may be in flight elsewhere. If so, even a no-op result must be replicated, or the
     * other attempt could take effect after the reply.
     */
    boolean isPossibleRetry() {
        return origin != null && origin.isRetry();
    }

    /** Restores the result of an earlier attempt, made through this or another coordinator. */
    Applied<R> restoreResult(byte @Nullable [] encoded) {
        return new Applied<>(this, new UpdateFunction.Update.Remove<>(change.decodeResult(encoded)), false, () -> {});
    }

    /**
     * The tentative result of applying the operation in one round.
     *
     * @param isTooLate whether the change was suppressed because the client may have retried; the operation fails once
     *     no earlier proposal can take effect
     * @param onCommit see {@link Reservation#onCommit}
     */
    record Applied<R>(CasCall<R> call, UpdateFunction.Update<R> step, boolean isTooLate, Runnable onCommit) {

        /**
         * Returns whether the operation only reads. The internal operation that publishes an expiry does not in the
         * batch that deletes the expired value.
         */
        boolean isRead() {
            return call.isRead() && step instanceof UpdateFunction.Update.Keep<?>;
        }

        /** Returns the record that replicas store to deduplicate retries, or null if none is needed. */
        PeerReply.@Nullable AppliedOperation deduplicationRecord() {
            IdempotencyKey origin = call.origin;
            if (origin == null
                    || isTooLate
                    || (step instanceof UpdateFunction.Update.Keep<?> && !origin.isRetry())
                    || !call.change.isFinal(step.result())) {
                return null;
            }
            return new PeerReply.AppliedOperation(origin.version(), true, call.change.encodeResult(step.result()));
        }

        void complete(@Nullable Version version, int holders, int required) {
            if (isTooLate) {
                call.fail(
                        call.isPossiblyApplied
                                ? new Failure.Timeout(0, required, Failure.Effect.UNKNOWN)
                                : Failure.Timeout.notStarted(required));
            } else if (call.markCompleted()) {
                onCommit.run();
                runSafely(() -> call.callback.onSuccess(step.result(), version, holders, required));
                call.completionListeners.forEach(Runnable::run);
            }
        }
    }

    /**
     * Applies the operation to the current cell, and returns the tentative result. Discards the change if the operation
     * has no id for deduplication and {@linkplain CallTimes#mayStart its client may have retried it}.
     */
    Applied<R> apply(Cell current, boolean isLastInBatch, long wallMillis, long nowNanos, CallTimes times) {
        change.beforeRun(isLastInBatch);
        UpdateFunction.Update<R> step =
                change.usesStoredForm() ? change.applyToCell(current, wallMillis) : applyToValue(current, wallMillis);
        // An operation whose result is not final is submitted again and would then look like a fresh request, so check
        // its age now.
        boolean isReadOnly = step instanceof UpdateFunction.Update.Keep<?> && change.isFinal(step.result());
        boolean isTooLate = !isReadOnly && !mayStart(times, nowNanos);
        return new Applied<>(
                this, isTooLate ? new UpdateFunction.Update.Keep<>(step.result()) : step, isTooLate, () -> {});
    }

    /** Applies the function to the value without its tags, and adds the tags to the result. */
    private UpdateFunction.Update<R> applyToValue(Cell current, long wallMillis) {
        UpdateFunction.Update<R> step = TagEnvelope.isEnvelope(current)
                ? change.applyToTagged(TagEnvelope.unwrap(current), wallMillis)
                : change.applyToCell(current, wallMillis);
        if (!(step instanceof UpdateFunction.Update.Put<R> put)) {
            return step;
        }
        List<TagGeneration> tags = change.nextTags(put.keepsTags() ? TagEnvelope.tags(current) : List.of());
        // An eviction tombstone has a negative expiry time, and must stay empty.
        return !tags.isEmpty() && put.expiresAtMillis() >= 0
                ? new UpdateFunction.Update.Put<>(
                        TagEnvelope.wrap(put.value(), tags), put.expiresAtMillis(), put.result())
                : step;
    }

    void fail(Failure failure) {
        if (markCompleted()) {
            runSafely(() -> callback.onFailure(failure));
            completionListeners.forEach(Runnable::run);
        }
    }

    /** Runs a callback and logs any exception, which must not affect other operations or the next round. */
    private static void runSafely(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("the callback of an atomic operation threw an exception", e);
        }
    }

    private boolean markCompleted() {
        if (isCompleted) {
            return false;
        }
        isCompleted = true;
        if (deadline != null) {
            deadline.cancel();
        }
        return true;
    }

    /** Runs {@code listener} after this operation completes, or immediately if it already has. */
    public void whenCompleted(Runnable listener) {
        if (isCompleted) {
            listener.run();
        } else {
            completionListeners = SmallLists.add(completionListeners, listener);
        }
    }

    boolean isCompleted() {
        return isCompleted;
    }

    /** Schedules a task at the operation's deadline, unless one is already scheduled. */
    void scheduleExpiry(CallContext context, Consumer<CasCall<?>> expire) {
        if (deadline == null && !isCompleted) {
            deadline = context.timers().after(trace.deadlineNanos() - context.now(), () -> expire.accept(this));
        }
    }
}
