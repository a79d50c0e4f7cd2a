package io.murmur.quorum.read;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.stats.RetryBudget;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.TraceRecorder.Caller;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts the reads that one shard coordinates: in {@link FastReads} if possible, or else as a {@link PendingRead}. */
public final class ReadCoordinator {

    private static final int MAX_HEDGE_BURST = 10;

    private final CallContext context;
    private final ReadContext shared;
    private final FastReads fastReads;
    private final Consumer<Key> sendWritesOf;

    /**
     * Creates the read coordinator of one shard.
     *
     * @param sendWritesOf sends the batched writes of a key, which a read of that key must not overtake
     */
    public ReadCoordinator(CallContext context, Replica replica, CasCoordinator atomics, Consumer<Key> sendWritesOf) {
        long timeoutNanos = context.settings().readTimeout().toNanos();
        this.context = context;
        this.shared = new ReadContext(
                context,
                atomics,
                new RetryBudget(context.settings().hedgeShare(), 1, MAX_HEDGE_BURST),
                new ReadRepair.Registry(timeoutNanos),
                timeoutNanos);
        this.fastReads = new FastReads(shared, replica);
        this.sendWritesOf = sendWritesOf;
    }

    /** Reads one key of a request; {@code requestedLevel} is null for the read level of the cache. */
    public void get(ClientRequest request, Key key, @Nullable Consistency requestedLevel, Caller caller) {
        CacheSettings cache = context.settings().caches().get(key.cache());
        Failure rejection = context.rejection(key, cache);
        if (rejection == null) {
            rejection = context.clockGate().readRejection();
        }
        if (rejection != null || cache == null) {
            caller.reject(key, rejection);
            return;
        }
        Consistency level = requestedLevel == null ? cache.readLevel() : requestedLevel;
        if (level.equals(Consistency.ANY)) {
            caller.reject(key, new Failure.BadRequest("level ANY is for writes; read at ONE or above"));
            return;
        }
        ReplicaPlan plan = context.plans().plan(key, cache.replicas());
        rejection = plan.rejection(level);
        if (rejection != null) {
            caller.reject(key, rejection);
            return;
        }
        sendWritesOf.accept(key);
        boolean isSampled = ReadCall.readsSingleReplica(level)
                && context.environment().random().nextDouble()
                        < context.settings().backgroundRepairShare();
        boolean countsAsAccess = !(request instanceof ClientRequest.GetAll all) || all.countsAsAccess();
        boolean isChanging = shared.atomics().isChanging(key);
        if (!isChanging
                && !(isSampled || context.needsTrace(request))
                && fastReads.tryRead(key, level, plan, request.deadlineNanos(), countsAsAccess, caller)) {
            return;
        }
        TraceRecorder trace = context.startTrace(
                Trace.Kind.GET,
                context.now(),
                request.deadlineNanos(),
                key,
                level,
                plan,
                shared.timeoutNanos(),
                caller);
        PendingRead read = new PendingRead(new ReadCall(shared, trace, plan, isSampled, countsAsAccess));
        CasCall<?> before = isChanging ? shared.atomics().lastOperation(key) : null;
        if (before == null) {
            read.start();
        } else {
            read.startAfter(before);
        }
    }

    /** Sends the open read batches now, so that a write cannot overtake them. */
    public void sendBatches() {
        fastReads.send();
    }
}
