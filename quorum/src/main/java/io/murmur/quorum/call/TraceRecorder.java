package io.murmur.quorum.call;

import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.protocol.Trace.RequestOutcome;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.protocol.Trace.TracedCall;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a single-key operation from start to completion: its parameters, its callback, and the time of every request
 * to a replica and of every reply.
 *
 * <p>An operation is known to be slow only afterwards, so steps are always recorded, cheaply: three ints and a node id
 * in two small arrays. Readable records are built only by {@link #snapshot()}.
 *
 * <p>Each reply also ends a wait, which is reported to the request's {@link WaitRecorder}. The waits of an attempt that
 * follows a conflict are attributed to that conflict. Other waits are attributed to the local replica until it has
 * replied, and then to the remote replicas.
 *
 * <p>A recorder outlives its operation, for late replies. It therefore holds no values, and drops the callback on
 * completion.
 */
public final class TraceRecorder {

    /** Ints per step: the send time, the reply time, and the bit-packed remaining fields. */
    private static final int INTS_PER_STEP = 3;

    private static final long IN_FLIGHT = -1;

    private static final int BITS = 4;
    private static final int MASK = (1 << BITS) - 1;
    private static final int REASON_SHIFT = BITS;
    private static final int RESPONSE_SHIFT = 2 * BITS;
    private static final int ATTEMPT_SHIFT = 3 * BITS;

    /** Maximum number of characters retained of a rejection message. */
    static final int MAX_DETAIL_CHARS = 256;

    private static final Action[] ACTIONS = Action.values();
    private static final Reason[] REASONS = Reason.values();
    private static final StepResponse.Plain[] RESPONSES = StepResponse.Plain.values();

    private final Key key;
    private final Consistency level;
    private final long startedNanos;
    private final long deadlineNanos;
    private final CallContext context;
    private final Trace.Kind kind;
    private @Nullable Caller caller;
    private int partition;
    private int attempt = 1;
    private Reason reason = Reason.LEVEL;

    /** Start of the current attempt. Its requests are sent together, so they share one clock reading. */
    private int attemptStartMicros;

    private NodeId[] nodes;
    private int[] stepData;
    private int size;
    private int omitted;

    /** Hint targets by step index; usually empty. */
    private Map<Integer, NodeId> targets = Map.of();

    private Map<Integer, Failure> rejections = Map.of();

    /** Duration of the operation, once it has completed. */
    private long elapsedNanos = IN_FLIGHT;

    private int replicaCount;
    private @Nullable Failure failure;

    /** The trace in the slow log, or null unless the operation has been slow. */
    private @Nullable PublishedTrace published;

    private WaitRecorder waits;
    private boolean areWaitsRedirected;

    /** The end of the last wait, or the start of the first. */
    private long waitStartNanos;

    /** The reason why the local replica has not replied yet, or null if it has no request. */
    private @Nullable WaitCause localWait;

    /** Starts a trace. The operation counts as in flight until {@link #end} is called. */
    public TraceRecorder(
            CallContext context,
            Trace.Kind kind,
            Key key,
            Consistency level,
            ReplicaPlan plan,
            long startedNanos,
            long deadlineNanos,
            Caller caller) {
        this.context = context;
        this.kind = kind;
        this.key = key;
        this.level = level;
        this.partition = plan.partition();
        this.startedNanos = startedNanos;
        this.deadlineNanos = deadlineNanos;
        this.caller = caller;
        this.waits = caller.waits();
        this.waitStartNanos = startedNanos;
        this.nodes = new NodeId[plan.size()];
        this.stepData = new int[plan.size() * INTS_PER_STEP];
        context.requestStarted();
    }

    public Key key() {
        return key;
    }

    public Consistency level() {
        return level;
    }

    public long startedNanos() {
        return startedNanos;
    }

    public long deadlineNanos() {
        return deadlineNanos;
    }

    /** Returns whether the trace must show each replica's reply, so that the operation is not forwarded. */
    public boolean needsAllSteps() {
        return context.isSlow(0) || (caller != null && caller.isTraced());
    }

    boolean isInFlight() {
        return elapsedNanos == IN_FLIGHT;
    }

    /** Returns the reason recorded for the initial requests of the current attempt. */
    public Reason reason() {
        return reason;
    }

    /** Starts another attempt, possibly with the plan of a newer ring. */
    public void startNextAttempt(Reason cause, ReplicaPlan plan) {
        attempt++;
        reason = cause;
        endWait();
        localWait = null;
        attemptStartMicros = microsAt(waitStartNanos);
        partition = plan.partition();
    }

    /** Returns the recorder of the waits of this operation's own request. */
    public WaitRecorder callerWaits() {
        return caller == null ? WaitRecorder.NONE : caller.waits();
    }

    /**
     * Reports the waits after {@code fromNanos} to another recorder, because several operations share the following
     * requests.
     */
    public void redirectWaits(WaitRecorder recorder, long fromNanos) {
        waits = recorder;
        areWaitsRedirected = true;
        waitStartNanos = fromNanos;
        localWait = null;
    }

    /** Attributes the current wait to the local replica, until it replies or {@link #endLocalWait} is called. */
    public void startLocalWait(WaitCause cause) {
        localWait = cause;
    }

    /** Ends a wait for the local replica that has no reply, such as the wait for a promise to become durable. */
    public void endLocalWait() {
        endWait();
        localWait = null;
    }

    /** Reports the time since the last wait ended, and starts the next wait. */
    public void endWait() {
        endWait(waitCause(), context.now());
    }

    private WaitCause waitCause() {
        boolean isRepeated = reason == Reason.CONFLICT || reason == Reason.RESTAMP;
        return isRepeated ? WaitCause.CONFLICT : Objects.requireNonNullElse(localWait, WaitCause.REPLICA);
    }

    private void endWait(WaitCause cause, long nanos) {
        waits.addWait(cause, waitStartNanos, nanos);
        waitStartNanos = nanos;
    }

    /** Records a request to a remote node or to the local replica. */
    public void recordRequest(NodeId node, PeerRequest request, Reason cause) {
        switch (request) {
            case PeerRequest.Read ignored -> recordRequest(node, Action.CELL, cause);
            case PeerRequest.ReadDigest ignored -> recordRequest(node, Action.DIGEST, cause);
            case PeerRequest.Write ignored -> recordRequest(node, writeStepType(), cause);
            case PeerRequest.PrepareClear ignored -> recordRequest(node, writeStepType(), cause);
            case PeerRequest.Hint hint -> recordHintRequest(node, hint.target());
            case PeerRequest.Prepare ignored -> recordRequest(node, Action.PREPARE, cause);
            case PeerRequest.Lock ignored -> recordRequest(node, Action.CELL, cause);
            case PeerRequest.Accept ignored -> recordRequest(node, Action.ACCEPT, cause);
        }
    }

    private void recordRequest(NodeId node, Action action, Reason cause) {
        addStep(node, action, cause, cause == reason ? attemptStartMicros : micros(), StepResponse.Plain.NONE);
    }

    /** Records the reply to the latest request, whose wait has already been reported. */
    public void completeLastStep(StepResponse.Plain response, long nanos) {
        waitStartNanos = nanos;
        completeStep(size - 1, response);
    }

    /** Records that another node was asked to run the operation. */
    public void recordForwarding(NodeId node) {
        recordRequest(node, firstStepType(), reason);
    }

    /** Records that the node to which the operation was forwarded has completed it. */
    public void recordForwardedResult(NodeId node) {
        endWait();
        completeStep(
                findOpenStep(node, firstStepType()),
                kind == Trace.Kind.GET ? StepResponse.Plain.CELL : StepResponse.Plain.HELD);
    }

    /** Returns the step type of a write request: a repair if the operation is a read, otherwise a write. */
    private Action writeStepType() {
        return kind == Trace.Kind.GET ? Action.REPAIR : Action.WRITE;
    }

    /** Records that a node, possibly this one, was asked to store a hint for {@code replica}. */
    void recordHintRequest(NodeId node, NodeId replica) {
        recordRequest(node, Action.HINT, Reason.ABSENCE);
        if (omitted == 0) {
            targets = targets.isEmpty() ? new HashMap<>() : targets;
            targets.put(size - 1, replica);
            republish();
        }
    }

    /** Records that a read lease has replaced the request for a replica's digest. */
    public void recordLease(NodeId grantor) {
        addStep(grantor, Action.DIGEST, reason, microsAt(waitStartNanos), StepResponse.Plain.NONE);
        completeStep(findOpenStep(grantor, Action.DIGEST), StepResponse.Plain.LEASED);
    }

    /** Records the replicas that were skipped because they are considered down. */
    public void recordUnreachable(ReplicaPlan plan, int indexes) {
        for (int index = 0; index < plan.size(); index++) {
            if ((indexes & (1 << index)) != 0) {
                addStep(plan.node(index), firstStepType(), reason, attemptStartMicros, StepResponse.Plain.AWAY);
            }
        }
    }

    /** Returns the type of the first request that this kind of operation sends. */
    private Action firstStepType() {
        return switch (kind) {
            case GET -> Action.CELL;
            case PUT, DELETE -> Action.WRITE;
            case CHANGE -> Action.PREPARE;
        };
    }

    private void addStep(NodeId node, Action action, Reason cause, int atMicros, StepResponse.Plain response) {
        if (size == Trace.MAX_STEPS) {
            omitted++;
            return;
        }
        if (size == nodes.length) {
            int capacity = Math.min(2 * size + 1, Trace.MAX_STEPS);
            nodes = Arrays.copyOf(nodes, capacity);
            stepData = Arrays.copyOf(stepData, capacity * INTS_PER_STEP);
        }
        int at = size * INTS_PER_STEP;
        nodes[size++] = node;
        stepData[at] = atMicros;
        stepData[at + 1] = TracedCall.NEVER;
        stepData[at + 2] = action.code()
                | cause.code() << REASON_SHIFT
                | response.code() << RESPONSE_SHIFT
                | attempt << ATTEMPT_SHIFT;
        republish();
    }

    /** Records a reply that arrived at a time on the monotonic clock. Ignores duplicates. */
    public void recordReply(NodeId node, PeerReply reply, long nanos) {
        endWait(reply instanceof PeerReply.BallotRejected ? WaitCause.CONFLICT : waitCause(), nanos);
        if (localWait != null && node.equals(context.environment().self())) {
            localWait = null;
        }
        switch (reply) {
            case PeerReply.ReadReply read ->
                completeStep(
                        findOpenStep(node, Action.CELL),
                        read.cell() == null ? StepResponse.Plain.NOTHING : StepResponse.Plain.CELL);
            case PeerReply.DigestReply read ->
                completeStep(
                        findOpenStep(node, Action.DIGEST),
                        read.digest() == null ? StepResponse.Plain.NOTHING : StepResponse.Plain.DIGEST);
            case PeerReply.WriteReply written ->
                completeStep(
                        findOpenStep(node, writeStepType()),
                        written.superseding() == null ? StepResponse.Plain.HELD : StepResponse.Plain.GREATER);
            case PeerReply.HintStored ignored -> completeStep(findOpenStep(node, Action.HINT), StepResponse.Plain.HELD);
            case PeerReply.Promised _, PeerReply.Locked _ ->
                completeStep(findOpenStep(node, Action.PREPARE), StepResponse.Plain.PROMISED);
            case PeerReply.Accepted ignored -> completeStep(findOpenStep(node, Action.ACCEPT), StepResponse.Plain.HELD);
            case PeerReply.ParentMissing ignored ->
                completeStep(findOpenStep(node, Action.ACCEPT), StepResponse.Plain.NOTHING);
            case PeerReply.BallotRejected ignored -> completeStep(findOpenStep(node, null), StepResponse.Plain.OUTBID);
            case PeerReply.DuplicateWrite ignored ->
                completeStep(findOpenStep(node, writeStepType()), StepResponse.Plain.GREATER);
            case PeerReply.Refused refused -> {
                int step = findOpenStep(node, null);
                if (step >= 0) {
                    rejections = rejections.isEmpty() ? new HashMap<>() : rejections;
                    rejections.put(step, truncated(refused.failure()));
                    completeStep(step, StepResponse.Refused.CODE);
                }
            }
        }
    }

    /** Truncates the message of a failure, which may come from another node and be of any length. */
    private static Failure truncated(Failure failure) {
        return switch (failure) {
            case Failure.StorageFailed f -> new Failure.StorageFailed(truncate(f.detail()), f.effect());
            case Failure.Overloaded f -> new Failure.Overloaded(truncate(f.where()));
            case Failure.BadRequest f -> new Failure.BadRequest(truncate(f.detail()));
            case Failure.Forbidden f -> new Failure.Forbidden(truncate(f.detail()));
            default -> failure;
        };
    }

    private static String truncate(String detail) {
        return detail.length() <= MAX_DETAIL_CHARS ? detail : detail.substring(0, MAX_DETAIL_CHARS);
    }

    /** Records whether this node stored the hint for {@code replica}. */
    void recordHintResult(NodeId replica, boolean isStored) {
        endWait();
        int step = findOpenStep(context.environment().self(), Action.HINT);
        while (step >= 0 && !replica.equals(targets.get(step))) {
            step = findOpenStep(context.environment().self(), Action.HINT, step);
        }
        completeStep(step, isStored ? StepResponse.Plain.HELD : StepResponse.Plain.NOT_KEPT);
    }

    private int findOpenStep(NodeId node, @Nullable Action action) {
        return findOpenStep(node, action, size);
    }

    /**
     * Returns the index of the latest step of this attempt that awaits a reply from {@code node}, or -1.
     *
     * @param action the request type, or null for any
     * @param before the exclusive upper bound of the index
     */
    private int findOpenStep(NodeId node, @Nullable Action action, int before) {
        for (int step = before - 1; step >= 0; step--) {
            int bits = stepData[step * INTS_PER_STEP + 2];
            if (bits >>> ATTEMPT_SHIFT != attempt) {
                return -1;
            }
            if (isOpen(bits) && (action == null || (bits & MASK) == action.code()) && nodes[step].equals(node)) {
                return step;
            }
        }
        return -1;
    }

    /**
     * Returns whether a step can still get a reply. Includes timed-out steps, because a local hint can complete late.
     */
    private static boolean isOpen(int bits) {
        int response = (bits >>> RESPONSE_SHIFT) & MASK;
        return response == StepResponse.Plain.NONE.code() || response == StepResponse.Plain.TIMEOUT.code();
    }

    /**
     * Marks the current attempt's outstanding requests as timed out. Leaves earlier attempts and background repairs
     * unmarked, because their replies are not tracked.
     *
     * @param awaited the request types that the attempt was waiting for
     */
    public void timedOut(Action... awaited) {
        List<Action> actions = List.of(awaited);
        for (int step = size - 1; step >= 0; step--) {
            int bits = stepData[step * INTS_PER_STEP + 2];
            if (bits >>> ATTEMPT_SHIFT != attempt) {
                return;
            }
            if (isOpen(bits) && actions.contains(constant(ACTIONS, bits))) {
                stepData[step * INTS_PER_STEP + 2] |= StepResponse.Plain.TIMEOUT.code() << RESPONSE_SHIFT;
                republish();
            }
        }
    }

    private void completeStep(int step, StepResponse.Plain response) {
        if (step >= 0) {
            completeStep(step, response.code());
        }
    }

    /** Completes a step at the time at which the last wait has ended. */
    private void completeStep(int step, int response) {
        int at = step * INTS_PER_STEP;
        stepData[at + 1] = microsAt(waitStartNanos);
        stepData[at + 2] = (stepData[at + 2] & ~(MASK << RESPONSE_SHIFT)) | response << RESPONSE_SHIFT;
        republish();
    }

    private int micros() {
        return microsAt(context.now());
    }

    private int microsAt(long nanos) {
        return Math.clamp((nanos - startedNanos) / 1000, 0, Integer.MAX_VALUE);
    }

    /**
     * Records how many replicas hold the cell that an atomic operation wrote or read, which its result does not
     * include.
     */
    public void setReplicaCount(int holders) {
        replicaCount = holders;
    }

    /** Completes the operation, and passes the result to its callback. */
    public void end(Result result) {
        Caller callback = caller;
        if (callback == null) {
            throw Invariants.fail("a request completed twice");
        }
        caller = null;
        endWait();
        elapsedNanos = Math.max(0, waitStartNanos - startedNanos);
        if (!areWaitsRedirected) {
            waits = WaitRecorder.NONE;
        }
        switch (result) {
            case Value value -> replicaCount = value.responses();
            case Written written -> replicaCount = written.acknowledged();
            case Failed failed -> failure = truncated(failed.failure());
            default -> {}
        }
        context.requestEnded();
        if (context.isSlow(elapsedNanos)) {
            published = new PublishedTrace(snapshot());
            callback.waits().addTrace(published);
        }
        callback.complete(result, this);
    }

    private void republish() {
        if (published != null) {
            published.set(snapshot());
        }
    }

    /** The latest snapshot, which other threads read. It does not retain the recorder. */
    private static final class PublishedTrace implements Supplier<Trace> {
        private volatile Trace trace;

        PublishedTrace(Trace trace) {
            this.trace = trace;
        }

        void set(Trace latest) {
            trace = latest;
        }

        @Override
        public Trace get() {
            return trace;
        }
    }

    /** Returns a snapshot of the steps so far. */
    public Trace snapshot() {
        long now = context.now();
        List<TracedCall> steps = new ArrayList<>(size);
        for (int step = 0; step < size; step++) {
            int bits = stepData[step * INTS_PER_STEP + 2];
            steps.add(new TracedCall(
                    nodes[step],
                    constant(ACTIONS, bits),
                    targets.get(step),
                    constant(REASONS, bits >>> REASON_SHIFT),
                    bits >>> ATTEMPT_SHIFT,
                    stepData[step * INTS_PER_STEP],
                    stepData[step * INTS_PER_STEP + 1],
                    response((bits >>> RESPONSE_SHIFT) & MASK, step)));
        }
        long sinceStartMillis = (now - startedNanos) / 1_000_000;
        return new Trace(
                kind,
                key,
                partition,
                context.environment().self(),
                level,
                context.wallMillis() - sinceStartMillis,
                microsAt(isInFlight() ? now : startedNanos + elapsedNanos),
                outcome(),
                List.copyOf(steps),
                omitted);
    }

    private RequestOutcome outcome() {
        if (isInFlight()) {
            return new RequestOutcome.InFlight();
        }
        return failure == null ? new RequestOutcome.Done(replicaCount) : new RequestOutcome.Failed(failure);
    }

    private StepResponse response(int code, int step) {
        Failure rejection = rejections.get(step);
        return rejection == null ? constant(RESPONSES, code) : new StepResponse.Refused(rejection);
    }

    /** Returns the constant whose code is in the lowest four bits. */
    private static <E extends Trace.Coded> E constant(E[] all, int bits) {
        return Objects.requireNonNull(Trace.ofCode(all, bits & MASK));
    }
}
