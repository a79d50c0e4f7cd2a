package io.murmur.quorum.lock;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.DowngradeLease;
import io.murmur.protocol.AtomicOperation.GetRate;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.RenewLease;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Trace;
import io.murmur.protocol.lock.Permits;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Timers;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitCause;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs one shard's operations on locks, semaphores and rate limiters. Use it only on the shard's thread.
 *
 * <p>The reply to a queued claim is delayed until an operation through this shard frees its permits (long polling).
 * The client then asks again, so a dead client is never granted a lease. Clients send all requests for a key to the
 * same node. If they disagree about that node, a waiter notices a release when its poll times out.
 */
public final class PermitCoordinator {
    private record Waiter(Key key, long claim) {}

    private record Poll(Runnable reply, Timers.Timer timeout) {}

    private final CallContext context;
    private final CasCoordinator atomics;
    private final Map<Waiter, Poll> polls = new HashMap<>();

    /** The random id of this process's monotonic clock, or 0 before the first operation. */
    private long clock;

    public PermitCoordinator(CallContext context, CasCoordinator atomics) {
        this.context = context;
        this.atomics = atomics;
    }

    /** Runs {@code operation}, which is the operation of {@code request}. */
    public void coordinate(ClientRequest.AtomicUpdate request, PermitOperation operation, Caller caller) {
        Key key = request.key();
        Ring ring = context.ring();
        CacheSettings cache = Caches.locks(ring);
        Failure rejection;
        if (!Permits.isValid(key, operation) || !request.level().equals(Consistency.SERIAL)) {
            rejection = new Failure.BadRequest("invalid key or parameters: " + operation + " on " + key);
        } else {
            rejection = context.rejection(key, cache);
        }
        if (rejection != null) {
            caller.reject(key, rejection);
            return;
        }
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        TraceRecorder trace = context.startTrace(
                Trace.Kind.CHANGE,
                context.now(),
                context.times().deadline(request.deadlineNanos(), request.origin()),
                key,
                Consistency.SERIAL,
                plan,
                context.settings().writeTimeout().toNanos(),
                operation instanceof AcquireLease acquire && acquire.waitMillis() > 0
                        ? polling(key, acquire, caller)
                        : caller);
        // The other operations are idempotent, so their retries need no deduplication.
        IdempotencyKey origin =
                operation instanceof TakePermits || operation instanceof SetRate ? request.origin() : null;
        Execution execution = new Execution(operation, trace);
        atomics.update(trace, plan, Consistency.SERIAL, execution, execution, origin);
    }

    /** Returns a caller that delays the rejection of a queued claim. */
    private Caller polling(Key key, AcquireLease acquire, Caller caller) {
        return Caller.of(caller.waits(), (result, trace) -> {
            if (result instanceof ClientReply.Changed changed && !changed.applied()) {
                Waiter waiter = new Waiter(key, acquire.claim());
                endPoll(waiter);
                Timers.Timer timeout =
                        context.timers().after(Duration.ofMillis(acquire.waitMillis()), () -> endPoll(waiter));
                Runnable reply =
                        caller.waits().afterWait(WaitCause.BLOCKED, context::now, () -> caller.complete(result, trace));
                polls.put(waiter, new Poll(reply, timeout));
            } else {
                caller.complete(result, trace);
            }
        });
    }

    private void endPoll(Waiter waiter) {
        Poll poll = polls.remove(waiter);
        if (poll != null) {
            poll.timeout().cancel();
            poll.reply().run();
        }
    }

    private CoordinatorTime now(long wallMillis) {
        if (clock == 0) {
            clock = context.environment().random().nextLong();
        }
        // Use the high-water mark if it is later. It is at least the ballot's time, and so not before the deletion of
        // an expired record, which keeps fencing tokens increasing.
        return new CoordinatorTime(
                clock, context.now(), Math.max(wallMillis, context.hybridClock().highWaterMillis()));
    }

    /** Applies one operation in each Paxos round, and reports the committed outcome. */
    private final class Execution implements UpdateFunction<PermitOutcome>, CasCall.Callback<PermitOutcome> {
        private final PermitOperation operation;
        private final TraceRecorder trace;

        Execution(PermitOperation operation, TraceRecorder trace) {
            this.operation = operation;
            this.trace = trace;
        }

        @Override
        public UpdateFunction.Update<PermitOutcome> apply(Cell.@Nullable Live current, long wallMillis) {
            byte[] stored = current == null ? null : current.bytes();
            CoordinatorTime now = now(wallMillis);
            return switch (operation) {
                case AcquireLease acquire -> new LeaseTable(stored, now).acquire(acquire);
                case RenewLease renew -> new LeaseTable(stored, now).renew(renew.claim());
                case DowngradeLease downgrade -> new LeaseTable(stored, now).downgrade(downgrade.claim());
                case ReleaseLease release -> new LeaseTable(stored, now).release(release);
                case TakePermits take -> new TokenBucket(stored, now).take(take);
                case SetRate rate -> new TokenBucket(stored, now).setRate(rate);
                case GetRate ignored -> new TokenBucket(stored, now).getRate();
            };
        }

        @Override
        public boolean expectsFollowUp() {
            return operation instanceof AcquireLease;
        }

        @Override
        public byte[] encodeResult(PermitOutcome outcome) {
            return outcome.encode();
        }

        @Override
        public PermitOutcome decodeResult(byte @Nullable [] encoded) {
            return PermitOutcome.decode(Objects.requireNonNull(encoded));
        }

        @Override
        public void onSuccess(PermitOutcome outcome, @Nullable Version version, int holders, int required) {
            context.counters().increment(QuorumCounter.CHANGES);
            outcome.readyClaims().forEach(claim -> endPoll(new Waiter(trace.key(), claim)));
            trace.setReplicaCount(holders);
            trace.end(outcome.toReply(trace.key()));
        }

        @Override
        public void onFailure(Failure failure) {
            context.counters().increment(QuorumCounter.CHANGES_FAILED);
            trace.end(new ClientReply.Failed(failure));
        }
    }
}
