package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.ForwardedResult;
import io.murmur.peer.PeerCalls;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Requester;
import io.murmur.spi.timing.WaitCause;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Lets another replica run the puts, deletes and reads at the head of a key's queue. Each write has an id, so this node
 * can run it again if the replica fails or is slow, and it still takes effect once.
 */
final class Forwarder implements ProposerState, PeerCalls.ReplyHandler {

    /** A replica has failed if it sends no reply at all for the timeout of a round divided by this number. */
    private static final int SILENCE_DIVISOR = 4;

    private record Request(CasCall<?> call, long sentNanos, long deadlineNanos) {}

    private final CallContext context;
    private final ReplicaPlan plan;
    private final NodeId target;
    private final CasTimer timer;
    private final Runnable onDone;
    private final Runnable onFailure;
    private final SequencedMap<Long, Request> inFlight = new LinkedHashMap<>();

    /**
     * Whether a queued operation cannot be forwarded. Later operations are then not forwarded either, so that they do
     * not overtake it.
     */
    private boolean isDraining;

    /**
     * Creates a forwarder, which calls one of two tasks unless it is closed first.
     *
     * @param onDone runs when all forwarded operations have completed
     * @param onFailure runs when the remaining operations must run on this node
     */
    Forwarder(
            CallContext context, ReplicaPlan plan, NodeId target, CasTimer timer, Runnable onDone, Runnable onFailure) {
        this.context = context;
        this.plan = plan;
        this.target = target;
        this.timer = timer;
        this.onDone = onDone;
        this.onFailure = onFailure;
    }

    /**
     * Returns whether another node can run an operation. A write is forwarded at most once, and never if it publishes
     * pub/sub messages.
     */
    static boolean canForward(CasCall<?> call, CallContext context) {
        return !call.trace().needsAllSteps()
                && (call.isRead()
                        || (call.write() != null
                                && !call.isPossiblyApplied()
                                && call.publisher() == null
                                && (call.isRetryable()
                                        || context.now() - call.trace().startedNanos() < maxAgeNanos(context) / 2)));
    }

    /**
     * Returns the age up to which the target replica may run a write for which the client has supplied no id. The
     * replica cannot see whether that client still waits, and detects a delay in transit only if it exceeds the clock
     * skew.
     */
    private static long maxAgeNanos(CallContext context) {
        return Requester.MIN_CLIENT_TIMEOUT_NANOS - context.hybridClock().maxSkewMillis() * 1_000_000;
    }

    /** Forwards a queued operation, unless it or an earlier operation cannot be forwarded. */
    void offer(CasCall<?> call) {
        isDraining |= !canForward(call, context);
        if (isDraining) {
            return;
        }
        BlindWrite write = call.write();
        Cell cell = write == null ? null : write.cell(Version.ZERO);
        TraceRecorder trace = call.trace();
        long now = context.now();
        timer.allowFor(cell);

        long remainingNanos = trace.deadlineNanos() - now;
        long timeoutNanos = Math.min(timer.roundTimeoutNanos(remainingNanos), remainingNanos);
        if (write != null && !call.isRetryable()) {
            timeoutNanos = Math.min(timeoutNanos, trace.startedNanos() + maxAgeNanos(context) - now);
        }
        long id = context.calls().open(this);
        inFlight.put(id, new Request(call, now, now + timeoutNanos));
        if (inFlight.size() == 1) {
            checkAfter(context.times().allowForRoundTrips(timeoutNanos / SILENCE_DIVISOR));
        }
        trace.recordForwarding(target);
        if (write != null) {
            context.beforeSendingChange(trace.key(), plan);
        }
        context.channels()
                .sendAlone(
                        target,
                        new ForwardedOperation(
                                id,
                                plan.epoch(),
                                now + timeoutNanos,
                                trace.key(),
                                cell,
                                write == null ? null : call.forward(context.hybridClock(), now)));
    }

    boolean hasRequests() {
        return !inFlight.isEmpty();
    }

    @Override
    public WaitCause waitCause() {
        return WaitCause.REPLICA;
    }

    private void checkAfter(long intervalNanos) {
        long replies = context.calls().replyCount(target);
        timer.after(intervalNanos, () -> {
            if (context.calls().replyCount(target) == replies
                    || context.now() - inFlight.firstEntry().getValue().deadlineNanos() >= 0) {
                onFailure.run();
            } else {
                checkAfter(intervalNanos);
            }
        });
    }

    @Override
    public void onReply(NodeId from, Message.Reply reply) {
        Request request = inFlight.get(reply.id());
        if (request == null || !from.equals(target)) {
            return;
        }
        if (!(reply instanceof ForwardedResult result)) {
            onFailure.run();
            return;
        }
        context.calls().close(reply.id());
        complete(request, result);
        if (inFlight.remove(reply.id()) != null && inFlight.isEmpty()) {
            onDone.run();
        }
    }

    private void complete(Request request, ForwardedResult result) {
        CasCall<?> call = request.call();
        long now = context.now();
        Version version = result.version();
        if (version != null && context.hybridClock().millisTooFarAhead(version) <= 0) {
            context.hybridClock().observe(version);
        }
        context.times().recordRoundTrip(now - request.sentNanos());
        call.recordWait(WaitCause.REPLICA, now);
        call.trace().recordForwardedResult(target);
        // The replica has already checked the expiry. Pass 0 as the time, so that this node's clock cannot hide the
        // value.
        Applied<?> applied = result.value() == null
                ? call.restoreResult(null)
                : call.apply(result.value(), true, 0, now, context.times());
        applied.complete(
                version, result.holders(), plan.rule(Consistency.SERIAL).required(plan.all(), plan));
    }

    /** Stops waiting for replies. */
    void close() {
        inFlight.keySet().forEach(context.calls()::close);
        inFlight.clear();
    }
}
