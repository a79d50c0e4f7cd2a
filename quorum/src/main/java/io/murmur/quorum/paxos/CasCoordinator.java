package io.murmur.quorum.paxos;

import com.google.common.collect.Iterables;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TagRecord;
import io.murmur.model.Version;
import io.murmur.peer.ForwardedOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.call.RecentSet;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts the atomic operations that one shard coordinates, with one {@link CasProposer} per key and level. */
public final class CasCoordinator {

    private final CallContext context;

    private final Map<Key, List<CasProposer>> proposers = new HashMap<>();
    private final ProposerContext shared;
    private final long writeTimeoutNanos;

    /** Creates the coordinator of one shard's atomic operations. */
    public CasCoordinator(CallContext context, ExpiryCommits expiries) {
        this.context = context;

        this.shared = new ProposerContext(
                new PreparedBallot.Registry(context.settings().bytes(HeapShare.PREPARED_BALLOTS)),
                new RecentSet<>(context),
                new BatchDelays(),
                new FastPath(context),
                new ForwardingTargets(context),
                expiries,
                this::onProposerEnd);
        this.writeTimeoutNanos = context.settings().writeTimeout().toNanos();
    }

    /**
     * Applies a function to a key atomically, and calls {@code callback} exactly once.
     *
     * @param level see {@link ReplicaPlan#paxosLevel}
     * @param origin the identity of the operation if its client may retry it, otherwise null
     */
    public <R> void update(
            Key key,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            UpdateFunction<R> change,
            @Nullable IdempotencyKey origin,
            Requester requester,
            Consumer<CasOutcome<R>> callback) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        // Transaction steps bypass the overload limit, because other operations wait for them.
        Failure rejection =
                context.limits().rejection(key, cache, change instanceof TransactionStep ? 0 : context.pendingCalls());
        if (rejection != null || cache == null) {
            callback.accept(
                    new CasOutcome.Failed<>(rejection == null ? QuorumFailures.unknownCache(key.cache()) : rejection));
            return;
        }
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        OperationCaller<R> operation = new OperationCaller<>(requester, callback);
        operation.trace = context.startTrace(
                Trace.Kind.CHANGE,
                sinceNanos,
                deadlineNanos,
                key,
                plan.paxosLevel(level),
                plan,
                writeTimeoutNanos,
                operation);
        update(operation.trace, plan, level, change, operation, origin);
    }

    /** Runs a client's atomic operation. */
    public void update(ClientRequest.AtomicUpdate request, Requester requester, Caller caller) {
        Key key = request.key();
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure rejection = context.rejection(key, cache);
        if (rejection == null) {
            rejection = context.limits().rejection(request.operation());
        }
        if (rejection != null || cache == null) {
            caller.reject(key, rejection);
            return;
        }
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        long deadlineNanos = context.times().deadline(request.deadlineNanos(), request.origin());
        TraceRecorder trace = context.startTrace(
                Trace.Kind.CHANGE, context.now(), deadlineNanos, key, request.level(), plan, writeTimeoutNanos, caller);
        update(
                trace,
                plan,
                request.level(),
                new ClientOperation(request.operation(), cache.timeToLive(), request.tags()),
                new CasCall.Callback<ClientOperation.OperationOutcome>() {
                    @Override
                    public Requester requester() {
                        return requester;
                    }

                    @Override
                    public void onSuccess(
                            ClientOperation.OperationOutcome result,
                            @Nullable Version version,
                            int holders,
                            int required) {
                        context.counters().increment(QuorumCounter.CHANGES);
                        trace.setReplicaCount(holders);
                        trace.end(result.result(version));
                    }

                    @Override
                    public void onFailure(Failure failure) {
                        context.counters().increment(QuorumCounter.CHANGES_FAILED);
                        trace.end(new Failed(failure));
                    }
                },
                request.origin());
    }

    /** Runs an operation that another coordinator has forwarded, and replies to that node. */
    public void update(NodeId from, ForwardedOperation request) {
        Key key = request.key();
        CacheSettings cache = context.settings().caches().get(key.cache());
        ReplicaPlan plan = cache == null ? null : context.plans().plan(key, cache.replicas());
        Failure rejection = context.rejection(key, cache);
        if (rejection != null || plan == null || plan.epoch() != request.epoch()) {
            Failure stale = new Failure.StaleRing(context.ring().epoch(), Failure.Effect.NONE);
            ForwardedCall.refuse(context, from, request.id(), rejection == null ? stale : rejection);
            return;
        }
        Cell cell = request.cell();
        TraceRecorder trace = context.startTrace(
                Trace.Kind.CHANGE,
                context.now(),
                context.times().deadline(request.deadlineNanos(), request.origin()),
                key,
                Consistency.SERIAL,
                plan,
                writeTimeoutNanos,
                (result, ended) -> {});
        UpdateFunction<?> function = cell == null ? ForwardedCall.READ : BlindWrite.of(cell);
        update(
                trace,
                plan,
                Consistency.SERIAL,
                function,
                new ForwardedCall<>(context, from, request.id(), trace),
                cell == null ? null : request.origin());
    }

    /**
     * Queues an atomic operation behind the other operations of its key and level, using a trace that the caller has
     * started.
     */
    public <R> void update(
            TraceRecorder trace,
            ReplicaPlan plan,
            Consistency requestedLevel,
            UpdateFunction<R> change,
            CasCall.Callback<R> callback,
            @Nullable IdempotencyKey origin) {
        // A read or write at ALL waits for all replicas. Other operations, such as tag invalidations, need a majority.
        boolean needsAll = requestedLevel.equals(Consistency.ALL)
                && plan.isLinearizable(requestedLevel)
                && (change.isRead() || change instanceof BlindWrite)
                && !TagRecord.isKey(trace.key());
        Consistency level = needsAll ? requestedLevel : plan.paxosLevel(requestedLevel);
        UpdateFunction<R> function =
                plan.staysInRegion(level) && change.isDeletion() ? new RegionalDeletion<>(change) : change;
        long now = context.now();
        CasCall<R> call = new CasCall<>(trace, function, callback, origin);
        Failure rejection = plan.rejection(level);
        if (rejection == null) {
            rejection = context.clockGate().writeRejection(level, plan);
        }
        if (rejection == null) {
            rejection = context.times().observe(origin);
        }
        if (rejection == null && change instanceof BlindWrite && call.isAbandoned(context.times(), now)) {
            rejection = Failure.Timeout.notStarted(plan.rule(level).required(plan.all(), plan));
        }
        if (rejection != null) {
            call.fail(rejection);
            return;
        }

        call.onQueued(now);
        CasProposer existing = proposer(trace.key(), level);
        if (existing == null) {
            CasProposer first = new CasProposer(context, shared, trace.key(), level, plan, call);
            proposers.merge(trace.key(), List.of(first), (others, added) -> SmallLists.add(others, added.getFirst()));
            first.start();
        } else if (origin != null && call.write() == null && existing.queue().isFull()) {
            context.counters().increment(QuorumCounter.OVERLOADED);
            call.fail(new Failure.Overloaded(
                    CasQueue.MAX_OPERATIONS + " atomic operations are already queued for this key"));
        } else {
            context.counters().increment(QuorumCounter.CHANGES_COMBINED);
            existing.add(call);
        }
    }

    private @Nullable CasProposer proposer(Key key, Consistency level) {
        List<CasProposer> ofKey = proposers.get(key);
        return ofKey == null
                ? null
                : Iterables.find(ofKey, proposer -> proposer.level().equals(level), null);
    }

    private void onProposerEnd(Key key, CasProposer proposer) {
        List<CasProposer> ofKey = Objects.requireNonNull(proposers.remove(key));
        if (ofKey.size() > 1) {
            ofKey.remove(proposer);
            proposers.put(key, ofKey);
        }
    }

    /** Returns the level for a read that needs Paxos. The read joins SERIAL operations instead of preempting them. */
    public Consistency readLevel(Key key, ReplicaPlan plan) {
        return proposer(key, Consistency.SERIAL) != null
                ? Consistency.SERIAL
                : context.plans().rewriteLevel(plan);
    }

    /** Returns whether this shard has atomic operations on {@code key} in flight. */
    public boolean isChanging(Key key) {
        return !proposers.isEmpty() && proposers.containsKey(key);
    }

    /** Returns the most recently queued operation on {@code key}, or null if there is none. */
    public @Nullable CasCall<?> lastOperation(Key key) {
        List<CasProposer> ofKey = proposers.get(key);
        return ofKey == null ? null : ofKey.getLast().queue().last();
    }

    /**
     * Forgets the ballot that was prepared in advance for {@code key}, or for all keys that a range tombstone covers.
     */
    public void dropPreparedBallot(Key key) {
        shared.preparedBallots().drop(key);
    }

    /**
     * Completes an operation that has no client request: ends its trace, and then passes the outcome to the callback.
     */
    private final class OperationCaller<R> implements Caller, CasCall.Callback<R> {
        private final Requester requester;
        private final Consumer<CasOutcome<R>> callback;
        private @Nullable TraceRecorder trace;
        private @Nullable CasOutcome<R> outcome;

        OperationCaller(Requester requester, Consumer<CasOutcome<R>> callback) {
            this.requester = requester;
            this.callback = callback;
        }

        @Override
        public void complete(Result result, @Nullable TraceRecorder ended) {
            callback.accept(Objects.requireNonNull(outcome));
        }

        @Override
        public WaitRecorder waits() {
            return requester.waits();
        }

        @Override
        public Requester requester() {
            return requester;
        }

        @Override
        public void onSuccess(R result, @Nullable Version version, int holders, int required) {
            context.counters().increment(QuorumCounter.CHANGES);
            outcome = new CasOutcome.Done<>(result, version, holders);
            Objects.requireNonNull(trace).end(new ClientReply.Value(null, version, holders));
        }

        @Override
        public void onFailure(Failure failure) {
            context.counters().increment(QuorumCounter.CHANGES_FAILED);
            outcome = new CasOutcome.Failed<>(failure);
            Objects.requireNonNull(trace).end(new Failed(failure));
        }
    }
}
