package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.SlowCalls;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.TraceRecorder.Caller;
import io.murmur.quorum.common.QuorumCounters;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts the atomic operations that one shard coordinates, with one {@link CasProposer} for each key in use. */
public final class CasCoordinator {

    private final CallContext context;
    private final Runnable sendBatches;
    private final Map<Key, CasProposer> proposers = new HashMap<>();
    private final CasProposer.Shared shared;
    private final long writeTimeoutNanos;

    /**
     * @param sendBatches sends the batched reads and writes, which an atomic operation must not overtake
     * @param settleLock tries to finish the transaction that has locked a key; called repeatedly while the lock stays
     */
    public CasCoordinator(CallContext context, Runnable sendBatches, BiConsumer<Key, GroupLock> settleLock) {
        this.context = context;
        this.sendBatches = sendBatches;
        this.shared = new CasProposer.Shared(new PreparedBallot.Kept(), new CasTurns(), settleLock, proposers::remove);
        this.writeTimeoutNanos = context.settings().writeTimeout().toNanos();
    }

    /**
     * Applies a function to a key atomically, and calls {@code then} exactly once.
     *
     * @param origin the identity of the operation if its client may retry it, otherwise null
     */
    public <R> void change(
            Key key,
            long sinceNanos,
            long deadlineNanos,
            ChangeFunction<R> change,
            @Nullable Origin origin,
            Consumer<CasOutcome<R>> then) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        // Others wait for what has begun to be ended, however many they are.
        Failure refusal =
                context.limits().refusal(key, cache, TransactionStep.isUrgent(change) ? 0 : context.pendingCalls());
        if (refusal != null || cache == null) {
            then.accept(new CasOutcome.Failed<>(refusal == null ? QuorumFailures.unknownCache(key.cache()) : refusal));
            return;
        }
        ReplicaPlan placement = context.plans().placement(key, cache.replicas());
        OperationCaller<R> operation = new OperationCaller<>(context.slowCalls(), then);
        TraceRecorder track = context.track(
                Trace.Kind.CHANGE,
                sinceNanos,
                deadlineNanos,
                key,
                Level.SERIAL,
                placement,
                writeTimeoutNanos,
                operation);
        change(
                track,
                placement,
                change,
                operation.of(track, context.counters()),
                context.times().aged(origin));
    }

    /** Runs a client's atomic operation. */
    public void change(ClientRequest.Change asked, Caller caller) {
        Key key = asked.key();
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure refusal = context.refusal(key, cache);
        if (refusal == null) {
            refusal = context.limits().refusal(asked.operation());
        }
        if (refusal != null || cache == null) {
            caller.reject(key, refusal);
            return;
        }
        ReplicaPlan placement = context.plans().placement(key, cache.replicas());
        long deadlineNanos = context.times().deadline(asked.deadlineNanos(), asked.origin());
        TraceRecorder track = context.track(
                Trace.Kind.CHANGE,
                context.now(),
                deadlineNanos,
                key,
                Level.SERIAL,
                placement,
                writeTimeoutNanos,
                caller);
        change(
                track,
                placement,
                new ClientOperation(asked.operation(), cache.timeToLive()),
                new CasCall.Told<ClientOperation.Answer>() {
                    @Override
                    public void done(
                            ClientOperation.Answer answer, @Nullable Version version, int holders, int required) {
                        context.counters().countChange();
                        track.heldBy(holders);
                        track.end(answer.result(version));
                    }

                    @Override
                    public void failed(Failure failure) {
                        context.counters().countFailedChange();
                        track.end(new Failed(failure));
                    }
                },
                context.times().aged(asked.origin()));
    }

    /** Queues an atomic operation of a call that has already started behind the other operations on its key. */
    public <R> void change(
            TraceRecorder track,
            ReplicaPlan placement,
            ChangeFunction<R> change,
            CasCall.Told<R> told,
            @Nullable Origin origin) {
        CasCall<R> call = new CasCall<>(track, change, told, origin);
        Failure refusal = context.clockGate().writeRefusal(Level.SERIAL, placement);
        if (refusal == null) {
            refusal = context.times().observe(origin);
        }
        if (refusal != null) {
            call.fail(refusal);
            return;
        }
        sendBatches.run();
        CasProposer underway = proposers.get(track.key());
        if (underway == null) {
            CasProposer first = new CasProposer(context, shared, track.key(), placement, call);
            proposers.put(track.key(), first);
            first.begin();
        } else if (underway.isFull() && !call.isUrgent()) {
            context.counters().countOverload();
            call.fail(new Failure.Overloaded(CasQueue.MOST + " operations on one key wait at the coordinator"));
        } else {
            context.counters().countCombinedChange();
            underway.add(call);
        }
    }

    /** Returns whether this shard has atomic operations on {@code key} in flight. */
    public boolean isChanging(Key key) {
        return !proposers.isEmpty() && proposers.containsKey(key);
    }

    /** Returns the most recently queued operation on {@code key}, or null if there is none. */
    public @Nullable CasCall<?> lastOperation(Key key) {
        CasProposer proposer = proposers.get(key);
        return proposer == null ? null : proposer.last();
    }

    /** Forgets the ballot that was prepared in advance for {@code key}, or for all keys that a clear mark covers. */
    public void dropPreparedBallot(Key key) {
        shared.leases().drop(key);
    }

    /** Reports that a read has found a transaction's lock, so that an abandoned transaction gets finished. */
    public void lockFound(Key key, GroupLock lock) {
        shared.settleLock().accept(key, lock);
    }

    /** Holds the outcome of an operation without a client request until its trace has ended, and then reports it. */
    private static final class OperationCaller<R> implements TraceRecorder.Caller {

        private final SlowCalls slowCalls;
        private final Consumer<CasOutcome<R>> then;
        private @Nullable CasOutcome<R> outcome;

        OperationCaller(SlowCalls slowCalls, Consumer<CasOutcome<R>> then) {
            this.slowCalls = slowCalls;
            this.then = then;
        }

        @Override
        public void answer(Result result, @Nullable TraceRecorder track) {
            slowCalls.addIfSlow(track);
            then.accept(Objects.requireNonNull(outcome));
        }

        /** Returns what is to be told the outcome, and ends the call's trace with it. */
        CasCall.Told<R> of(TraceRecorder track, QuorumCounters counters) {
            return new CasCall.Told<>() {
                @Override
                public void done(R answer, @Nullable Version version, int holders, int required) {
                    counters.countChange();
                    outcome = new CasOutcome.Done<>(answer, version, holders);
                    track.end(new ClientReply.Value(null, version, holders));
                }

                @Override
                public void failed(Failure failure) {
                    counters.countFailedChange();
                    outcome = new CasOutcome.Failed<>(failure);
                    track.end(new ClientReply.Failed(failure));
                }
            };
        }
    }
}
