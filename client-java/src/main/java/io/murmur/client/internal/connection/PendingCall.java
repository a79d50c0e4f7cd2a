package io.murmur.client.internal.connection;

import static io.murmur.client.internal.connection.CallOptions.ATOMIC;
import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.EXPENSIVE_RETRY;
import static io.murmur.client.internal.connection.CallOptions.NAME_KEY_IN_ERRORS;
import static io.murmur.client.internal.connection.CallOptions.PIN_TO_REGION;
import static io.murmur.client.internal.connection.CallOptions.WAIT_FOR_CAPACITY;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.MurmurException.Effect;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.WriteAttempts;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.transport.OutboundConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The state of one in-flight operation, which may be sent several times. Created on the calling thread, then confined
 * to the client's event loop.
 */
public final class PendingCall {

    /** Creates the request for each attempt. */
    @FunctionalInterface
    public interface RequestFactory {
        /**
         * Builds the request for one attempt.
         *
         * @param origin identifies a write across its attempts; null for reads
         */
        ClientRequest request(long id, long epoch, long deadlineNanos, @Nullable IdempotencyKey origin);
    }

    private enum State {
        /** Not counted against the client's in-flight limit. Internal requests are sent in this state. */
        CREATED,
        /** Counted against the limit. */
        SUBMITTED,
        /** Succeeded or failed. */
        DONE
    }

    private State state = State.CREATED;

    /** The routing key; null if any node can handle the request. */
    private final @Nullable Key key;

    private final RequestFactory requestFactory;
    private final CallOptions options;
    private final long deadlineNanos;
    private final CompletableFuture<ClientReply> reply = new CompletableFuture<>();

    /** The versions and results of a write; null for a read, and until the first version is chosen. */
    private @Nullable WriteAttempts writeAttempts;

    private WriteAttempts.@Nullable Attempt latestAttempt;
    private int restamps;

    /** The future that must succeed before this request is routed, or null. */
    private @Nullable CompletableFuture<?> prerequisite;

    /** The latest attempt's request id. The next three fields also describe that attempt. */
    private long id;

    private long write;
    private long sentNanos;
    private long lateNanos;
    private int attempts;
    private boolean hasOverdueAttempt;

    /** Whether the value is so large that a slow reply does not suggest a stalled node. */
    private boolean hasLargeValue;

    /** Whether the chosen connection's send buffer was full. */
    private boolean wasSendBufferFull;

    /** The end of the current backoff. */
    private long notBeforeNanos;

    /** The link for the first attempt. It is used whenever it is connected, even if the node is suspect. */
    private @Nullable Link preferred;

    /** The link of the latest attempt. */
    private @Nullable Link lastLink;

    /** Whether any attempt may have had an effect. Never for reads. */
    private boolean mayHaveHappened;

    /** Whether an earlier request of the same operation has changed data. */
    private boolean isPartlyApplied;

    /** The failure to report if no later attempt gets a reply. */
    private @Nullable ClientReply failure;

    /** The merged results of the earlier attempts of a multi-key request. */
    private ClientReply.@Nullable Many mergedResults;

    public PendingCall(@Nullable Key key, RequestFactory requestFactory, CallOptions options, long deadlineNanos) {
        this.key = key;
        this.requestFactory = requestFactory;
        this.options = options;
        this.deadlineNanos = deadlineNanos;
    }

    /** Creates a copy of an applied atomic operation, which gets a new id and has the same deadline. */
    public PendingCall repetition() {
        // Use the long attempt timeout of a batch, or a slow cluster would cause a retry of every repetition.
        CallOptions repeated = WRITE.with(ATOMIC)
                .with(BATCH)
                .withIf(has(PIN_TO_REGION), PIN_TO_REGION)
                .withIf(has(WAIT_FOR_CAPACITY), WAIT_FOR_CAPACITY);
        PendingCall copy = new PendingCall(key, requestFactory, repeated, deadlineNanos);
        copy.prefer(lastLink);
        copy.markPartlyApplied();
        return copy;
    }

    /** Creates a follow-up request for the remaining keys, with the same options and the same deadline. */
    public PendingCall continuation(RequestFactory rest) {
        return new PendingCall(key, rest, options, deadlineNanos);
    }

    boolean has(CallOptions option) {
        return options.has(option);
    }

    /** Returns the key that a node's rejection names, if any. */
    public @Nullable Key keyInErrors() {
        return has(NAME_KEY_IN_ERRORS) ? key : null;
    }

    public @Nullable Key key() {
        return key;
    }

    /** Returns the future that completes with the final reply. */
    public CompletableFuture<ClientReply> reply() {
        return reply;
    }

    /** Returns the time until the deadline, which is zero or negative once the deadline has passed. */
    long nanosLeft(long nowNanos) {
        return deadlineNanos - nowNanos;
    }

    /** Delays this request until a future succeeds, and fails it if the future fails. Returns this object. */
    public PendingCall after(CompletableFuture<?> future) {
        prerequisite = future.isDone() && !future.isCompletedExceptionally() ? null : future;
        return this;
    }

    /** Removes and returns the future that this request must wait for, or returns null. */
    @Nullable
    CompletableFuture<?> takePrerequisite() {
        CompletableFuture<?> future = prerequisite;
        prerequisite = null;
        return future;
    }

    /** Returns whether the request may be sent again while its latest attempt is still in flight. */
    boolean mayOvertakeAttempt() {
        return !(has(EXPENSIVE_RETRY) && hasOverdueAttempt);
    }

    void markAttemptOverdue() {
        hasOverdueAttempt = true;
    }

    /** Returns whether an attempt gets a share of the timeout, instead of a multiple of the usual latency. */
    boolean hasLongAttempts() {
        return has(BATCH) || has(EXPENSIVE_RETRY);
    }

    /** Asks for the first attempt to use the given link; null leaves the choice to the router. */
    public void prefer(@Nullable Link link) {
        preferred = link;
    }

    /** Asks for the first attempt to use another link than the given one, as a retry does. */
    void avoid(@Nullable Link link) {
        lastLink = link;
    }

    /** Returns the link that the next attempt should use if it is ready, or null if any link will do. */
    @Nullable
    Link preferredLink() {
        return attempts == 0 ? preferred : null;
    }

    /** Returns whether this is a write whose version has yet to be chosen. */
    boolean needsVersion() {
        return has(WRITE) && writeAttempts == null;
    }

    void assignVersion(WriteAttempts chosen) {
        writeAttempts = chosen;
    }

    /**
     * Discards the write's version so that the next attempt gets a new one. Returns false, and keeps the version, if an
     * earlier attempt may have been applied.
     */
    boolean discardUnusedVersion() {
        if (mayHaveHappened) {
            return false;
        }
        writeAttempts = null;
        return true;
    }

    /**
     * Returns the request of the next attempt.
     *
     * @param nodeDeadlineNanos the deadline that the node is given
     */
    public ClientRequest request(long requestId, long epoch, long nodeDeadlineNanos) {
        id = requestId;
        if (writeAttempts == null) {
            return requestFactory.request(id, epoch, nodeDeadlineNanos, null);
        }
        latestAttempt = writeAttempts.next(origin -> requestFactory.request(id, epoch, nodeDeadlineNanos, origin));
        return latestAttempt.request();
    }

    /** Returns the latest attempt of a write, or null for a read. */
    WriteAttempts.@Nullable Attempt latestAttempt() {
        return latestAttempt;
    }

    /** Records that no node has received the latest attempt. */
    void notSent() {
        if (writeAttempts != null && latestAttempt != null) {
            writeAttempts.onNotSent(latestAttempt);
        }
    }

    /** Records the reply to the latest attempt, and returns it combined with the results of earlier attempts. */
    ClientReply onReply(ClientReply received) {
        ClientReply all = writeAttempts == null || latestAttempt == null
                ? received
                : writeAttempts.onReply(latestAttempt, received);
        return all instanceof ClientReply.Many many ? merge(many) : all;
    }

    /**
     * Records the reply to an earlier attempt, and returns the final reply, or null to keep waiting. Only a success can
     * be final: one attempt's rejection says nothing about the other attempts.
     */
    @Nullable
    ClientReply onLateReply(WriteAttempts.@Nullable Attempt attempt, ClientReply received) {
        if (writeAttempts != null && attempt != null) {
            return writeAttempts.onLateReply(attempt, received);
        }
        boolean hasFailed = (received instanceof ClientReply.One one && one.result() instanceof ClientReply.Failed)
                || (received instanceof ClientReply.Many many
                        && many.results().stream().anyMatch(ClientReply.Failed.class::isInstance));
        return hasFailed || has(ATOMIC) ? null : received;
    }

    /** Returns whether the write was superseded, and its next attempt gets a higher version. */
    boolean canRestamp() {
        return writeAttempts != null && writeAttempts.canRestamp();
    }

    /**
     * Prepares the first attempt with a higher version, for the node that has asked for it. Returns the number of
     * restamps so far.
     *
     * @param timeout the reply to report if no later attempt gets one
     */
    int restamp(ClientReply timeout) {
        if (timeout instanceof ClientReply.One one && mayHaveHappened(one.result())) {
            markOutcomeUnknown();
        }
        failure = timeout;
        preferred = lastLink;
        attempts = 0;
        return ++restamps;
    }

    /**
     * Records that a link has accepted an attempt.
     *
     * @param writeNumber the socket write that carries the request
     * @param attemptTimeoutNanos the time after which the reply is late
     */
    void sent(Link link, ClientRequest request, long writeNumber, long nowNanos, long attemptTimeoutNanos) {
        hasLargeValue =
                request instanceof ClientRequest.Put put && put.value().length() > MessageCodec.MAX_UNCHUNKED_BYTES;
        write = writeNumber;
        sentNanos = nowNanos;
        lateNanos = nowNanos + attemptTimeoutNanos;
        attempts++;
        lastLink = link;
    }

    /** Returns the request id of the latest attempt. */
    long id() {
        return id;
    }

    int attempts() {
        return attempts;
    }

    public @Nullable Link lastLink() {
        return lastLink;
    }

    long nanosSinceSent(long nowNanos) {
        return nowNanos - sentNanos;
    }

    /** Returns whether any byte of the latest attempt may have reached the node over its connection. */
    boolean mayHaveBeenSent(OutboundConnection connection) {
        return connection.mayHaveBeenSent(write);
    }

    /**
     * Returns whether a healthy node replies to this request quickly, so that silence suggests that the node has
     * stalled. Requests without a key are excluded, because they address one particular node.
     */
    boolean expectsQuickReply() {
        return key != null && !hasLongAttempts() && !hasLargeValue;
    }

    boolean isLate(long nowNanos) {
        return lateNanos - nowNanos <= 0;
    }

    /** Gives the latest attempt more time, up to the deadline. */
    void waitLonger(long nowNanos, long attemptTimeoutNanos) {
        lateNanos = Math.min(deadlineNanos, nowNanos + attemptTimeoutNanos);
    }

    /** Records whether the chosen link rejected the request because its send buffer was full. */
    void setSendBufferFull(boolean isFull) {
        wasSendBufferFull = isFull;
    }

    boolean wasSendBufferFull() {
        return wasSendBufferFull;
    }

    void backOffUntil(long nanos) {
        notBeforeNanos = nanos;
    }

    /** Returns whether the backoff is over or the deadline has passed. */
    boolean isDue(long nowNanos) {
        return notBeforeNanos - nowNanos <= 0 || nanosLeft(nowNanos) <= 0;
    }

    /** Records a failure reply, and returns the reply to report if no later attempt gets one. */
    ClientReply attemptFailed(ClientReply failureReply, Failure cause) {
        if (cause.effect() == Failure.Effect.UNKNOWN) {
            markOutcomeUnknown();
        }
        if (failure instanceof ClientReply.One earlier && outranks(earlier.result(), cause)) {
            return earlier;
        }
        failure = failureReply;
        return failureReply;
    }

    /**
     * Returns whether to report an earlier attempt's result instead of a later failure. The last retry may have only
     * milliseconds left, so its timeout must not hide a full or failing disk.
     */
    private static boolean outranks(ClientReply.Result earlier, Failure later) {
        return !(earlier instanceof ClientReply.Failed failed)
                || (failed.failure() instanceof Failure.StorageFailed && later instanceof Failure.Timeout);
    }

    @Nullable
    ClientReply lastFailure() {
        return failure;
    }

    /** Counts this request against the client's in-flight limit. */
    void markCounted() {
        state = State.SUBMITTED;
    }

    /** Marks the operation as done, and returns whether it still counted against the client's in-flight limit. */
    boolean markDone() {
        boolean wasCounted = state == State.SUBMITTED;
        state = State.DONE;
        return wasCounted;
    }

    boolean isDone() {
        return state == State.DONE;
    }

    /** Records that an earlier request of the operation has changed data, so a failure has an unknown effect. */
    public void markPartlyApplied() {
        isPartlyApplied = true;
    }

    /** Records that an attempt may have taken effect. Does nothing for reads. */
    void markOutcomeUnknown() {
        mayHaveHappened |= has(WRITE);
    }

    public Effect effect() {
        return mayHaveHappened || isPartlyApplied ? Effect.UNKNOWN : Effect.NONE;
    }

    private static boolean mayHaveHappened(ClientReply.Result result) {
        return !(result instanceof ClientReply.Failed failed)
                || failed.failure().effect() == Failure.Effect.UNKNOWN;
    }

    /**
     * Merges a multi-key reply with those of earlier attempts, preferring a success for each key, and returns the
     * result.
     */
    private ClientReply.Many merge(ClientReply.Many latest) {
        if (latest.results().stream().anyMatch(PendingCall::mayHaveHappened)) {
            markOutcomeUnknown();
        }
        ClientReply.Many previous = mergedResults;
        mergedResults = latest;
        if (previous != null && previous.results().size() == latest.results().size()) {
            List<ClientReply.Result> results = new ArrayList<>(latest.results());
            for (int i = 0; i < results.size(); i++) {
                if (results.get(i) instanceof ClientReply.Failed failed
                        && outranks(previous.results().get(i), failed.failure())) {
                    results.set(i, previous.results().get(i));
                }
            }
            mergedResults = new ClientReply.Many(latest.id(), latest.epoch(), results);
        }
        return mergedResults;
    }
}
