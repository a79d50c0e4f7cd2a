package io.murmur.quorum;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Counters;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.FullCaches;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.AccessListener;
import io.murmur.quorum.call.AdmissionQueue;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.ClockGate;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.RequestRouter;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.quorum.lease.LeaseGrantor;
import io.murmur.quorum.lease.LeaseHolder;
import io.murmur.quorum.lease.LeaseHooks;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.paxos.ExpiryCommits;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.quorum.read.CountOutcome;
import io.murmur.quorum.read.KeyScanner;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.quorum.read.ReadCoordinator;
import io.murmur.quorum.replica.BackupPause;
import io.murmur.quorum.replica.LastChanges;
import io.murmur.quorum.replica.Replica;
import io.murmur.quorum.replica.VoteHandler;
import io.murmur.quorum.transaction.DecisionSweeper;
import io.murmur.quorum.transaction.TransactionCoordinator;
import io.murmur.quorum.transaction.TransactionRouter;
import io.murmur.quorum.write.WriteCoordinator;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Requester;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Assembles the replica and the coordinators of one shard. Call it only on the shard's thread; no method blocks. */
public final class QuorumShard {

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Replica replica;
    private final GrantedLeases grantedLeases;
    private final CallContext context;
    private final ClockGate clockGate;
    private final ExpiryCommits expiries;
    private final CasCoordinator atomics;
    private final TransactionCoordinator transactions;
    private final DecisionSweeper decisionSweeper;

    private final WriteCoordinator writes;
    private final Coordinator coordinator;
    private final KeyScanner keyScanner;
    private @Nullable TransactionRouter router;
    private int backgroundChanges;

    /**
     * Creates a shard.
     *
     * @param greatestTimestamp the greatest timestamp that this node's storage has ever held or promised; new versions
     *     start above it, whatever the wall clock says after a restart
     * @param greatestPromise the greatest timestamp of a ballot that this node has ever promised
     */
    public QuorumShard(
            QuorumEnvironment environment, QuorumSettings settings, long greatestTimestamp, long greatestPromise) {
        this(environment, settings, greatestTimestamp, greatestPromise, LeaseHooks.NONE);
    }

    /** Creates a shard whose read leases a test may wrap. */
    public QuorumShard(
            QuorumEnvironment environment,
            QuorumSettings settings,
            long greatestTimestamp,
            long greatestPromise,
            LeaseHooks hooks) {
        this.environment = environment;
        this.settings = settings;
        Counters<QuorumCounter> counters = new Counters<>(QuorumCounter.class);
        HybridClock hybridClock = new HybridClock(environment.self(), environment.clock(), settings.maxClockDrift());
        hybridClock.observe(new Version(greatestTimestamp, environment.self()));
        HeldLeases heldLeases = hooks.held(new LeaseHolder(environment, settings));
        this.grantedLeases = hooks.granted(new LeaseGrantor(environment, settings, counters));
        this.replica = new Replica(
                environment,
                settings,
                hybridClock,
                counters,
                heldLeases,
                grantedLeases,
                greatestTimestamp,
                greatestPromise);
        RequestRouter localRouter = (key, request, callback) -> router().route(key, request, callback);
        this.context = new CallContext(environment, settings, hybridClock, replica, counters, localRouter);
        this.clockGate = context.clockGate();
        this.expiries = new ExpiryCommits(context, localRouter);
        this.atomics = new CasCoordinator(context, expiries);
        this.transactions = new TransactionCoordinator(context, this::router);
        this.decisionSweeper = new DecisionSweeper(transactions);
        ReadCoordinator reads = new ReadCoordinator(context, atomics);
        this.writes = new WriteCoordinator(context, atomics, this::router);
        this.coordinator = new Coordinator(context, reads, writes, atomics);
        this.keyScanner = new KeyScanner(context, localRouter);
    }

    /** Sets the route to the shards of this node. Call it before the first request. */
    public void setRouter(TransactionRouter router) {
        this.router = router;
    }

    /** Lets the transactions of two shards share one memory quota. Call it before the first request. */
    public void shareMemoryWith(QuorumShard other) {
        transactions.shareMemoryWith(other.transactions);
    }

    /** Sets the change times of this shard's storage. Without them, every multi-key read takes two rounds. */
    public void setLastChanges(LastChanges changes) {
        replica.setLastChanges(changes);
    }

    private TransactionRouter router() {
        return Objects.requireNonNull(router, "no router is set");
    }

    /**
     * Returns the Paxos promises of this shard's replica, which anti-entropy must update when it copies cells between
     * replicas.
     */
    public PaxosPromises promises() {
        return replica.promises();
    }

    /** Passes a coordinator's requests for keys of this shard to its replica, which replies over the network. */
    public void receive(NodeId from, List<PeerRequest> requests) {
        for (PeerRequest request : requests) {
            if (request instanceof PeerRequest.Write && RangeTombstone.isKey(request.key())) {
                // The clear is newer than any ballot that was prepared in advance. A proposal under such a ballot would
                // have an unknown outcome.
                atomics.dropPreparedBallot(request.key());
            }
        }
        replica.handle(from, requests);
    }

    /** Runs an operation that another coordinator has forwarded. Its key must belong to this shard. */
    public void receive(NodeId from, ForwardedOperation request) {
        atomics.update(from, request);
    }

    /** Serves the requests of a transaction. All their keys must belong to this shard. */
    public void receive(NodeId from, TransactionMessage.Requests requests) {
        replica.handle(from, requests);
    }

    /** Renews or releases the locks that a transaction has on this shard. */
    public void receive(NodeId from, TransactionMessage.ChangeLocks change) {
        replica.handle(from, change);
    }

    /** Handles a message about the read leases that this shard holds or has granted. */
    public void receive(NodeId from, LeaseMessage message) {
        switch (message.body()) {
            case LeaseMessage.ToHolder body -> replica.heldLeases().receive(from, message, body);
            case LeaseMessage.ToGrantor body -> grantedLeases.receive(from, message, body);
        }
    }

    /** See {@link GrantedLeases#honourTermsBefore}. Call it before the first request. */
    public void honourLeasesBefore(long stoppedNanos) {
        grantedLeases.honourTermsBefore(stoppedNanos);
    }

    /** See {@link HeldLeases#stop}. */
    public void releaseLeases() {
        replica.heldLeases().stop();
    }

    /** Returns the component that serves the votes of transactions, and their outcomes. */
    public VoteHandler voting() {
        return replica.voting();
    }

    /** Stores a cell of this shard for a replica that has missed it, if that replica is still in the ring. */
    public void storeHint(NodeId target, Key key, Cell cell) {
        if (context.ring().member(target) != null) {
            context.storeHint(target, key, cell, isStored -> {});
        }
    }

    /** Notifies the storage that these keys are about to be read; see {@link Storage#prefetch}. */
    public void prefetch(List<Key> keys) {
        environment.storage().prefetch(keys);
    }

    /** Counts a hit or miss that no read request has counted, for statistics and eviction. */
    public void countRead(Key key, boolean isFound) {
        context.countRead(key, isFound);
    }

    /** Coordinates a client request for any keys. Calls {@code reply} exactly once, possibly before returning. */
    public void coordinate(ClientRequest request, Consumer<ClientReply> reply) {
        coordinate(request, context.now(), Requester.UNKNOWN, reply);
    }

    /**
     * Coordinates a client request that arrived earlier. A write without a client-assigned version
     * {@linkplain CallTimes#mayStart may start late} only if its client is known to be waiting.
     *
     * @param sinceNanos the arrival time, on the monotonic clock
     */
    public void coordinate(ClientRequest request, long sinceNanos, Requester requester, Consumer<ClientReply> reply) {
        if (clockGate.mustDelay()) {
            delay(requester.waits(), () -> coordinate(request, sinceNanos, requester, reply));
        } else if (context.admission().mustWait(requester)) {
            enqueue(
                    context.admission(),
                    requester.waits(),
                    onEnd -> coordinator.coordinate(request, sinceNanos, requester, runFirst(onEnd, reply)));
        } else {
            coordinator.coordinate(request, sinceNanos, requester, reply);
        }
    }

    /**
     * Applies a function atomically across the cluster. An operation on one key must be submitted to that key's shard.
     * A transaction may be submitted to any shard, and moves to another one if its keys are contended. Calls {@code
     * callback} exactly once on this shard, possibly before returning.
     */
    public <R> void submit(AtomicRequest<R> request, Consumer<CasOutcome<R>> callback) {
        Key contended = request instanceof AtomicRequest.Transaction<R> it ? transactions.preferredShard(it) : null;
        if (contended == null) {
            run(request, callback);
        } else {
            router().submit(contended, request, callback);
        }
    }

    /** Like {@link #submit}, but keeps a transaction on this shard. */
    public <R> void run(AtomicRequest<R> request, Consumer<CasOutcome<R>> callback) {
        AdmissionQueue admission =
                request instanceof AtomicRequest.Transaction<R> ? context.transactionAdmission() : context.admission();
        if (clockGate.mustDelay()) {
            delay(request.requester().waits(), () -> run(request, callback));
        } else if (admission.mustWait(request.requester())) {
            enqueue(admission, request.requester().waits(), onEnd -> start(request, runFirst(onEnd, callback)));
        } else {
            start(request, callback);
        }
    }

    /** Returns the limits on keys and values. */
    public CallLimits limits() {
        return context.limits();
    }

    /** Returns the services that this shard's coordinators share, for tests. */
    public CallContext context() {
        return context;
    }

    private void delay(WaitRecorder waits, Runnable request) {
        clockGate.delay(waits.afterWait(WaitCause.QUEUE, context::now, request));
    }

    private void enqueue(AdmissionQueue admission, WaitRecorder waits, Consumer<Runnable> start) {
        long queuedNanos = context.now();
        admission.add(onEnd -> {
            waits.addWait(WaitCause.QUEUE, queuedNanos, context.now());
            start.accept(onEnd);
        });
    }

    private static <T> Consumer<T> runFirst(Runnable task, Consumer<T> callback) {
        return result -> {
            task.run();
            callback.accept(result);
        };
    }

    private <R> void start(AtomicRequest<R> request, Consumer<CasOutcome<R>> callback) {
        switch (request) {
            case AtomicRequest.OneKey<R> it -> {
                IdempotencyKey origin = it.origin();
                // A request with an id may start late, because the replicas detect a retry.
                long sinceNanos = origin == null ? it.sinceNanos() : context.now();
                long deadlineNanos =
                        origin == null ? it.deadlineNanos() : context.times().deadline(it.deadlineNanos(), origin);
                atomics.update(
                        it.key(),
                        it.level(),
                        sinceNanos,
                        deadlineNanos,
                        it.function(),
                        origin,
                        it.requester(),
                        callback);
            }
            case AtomicRequest.Transaction<R> it -> transactions.submit(it, callback);
        }
    }

    /** Submits a SERIAL operation on one key that arrives now. The deadline is on the monotonic clock. */
    public <R> void update(Key key, long deadlineNanos, UpdateFunction<R> change, Consumer<CasOutcome<R>> callback) {
        run(new AtomicRequest.OneKey<>(key, Consistency.SERIAL, context.now(), deadlineNanos, null, change), callback);
    }

    /** Lists one page of a cache's keys. Calls {@code callback} exactly once, possibly before returning. */
    public void keys(KeysCall call, Consumer<KeysOutcome> callback) {
        if (clockGate.mustDelay()) {
            delay(call.waits(), () -> keys(call, callback));
            return;
        }
        Failure rejection = clockGate.readRejection();
        if (rejection == null) {
            keyScanner.list(call, callback);
        } else {
            callback.accept(new KeysOutcome.Failed(rejection));
        }
    }

    /** Counts a cache's keys. Calls {@code callback} exactly once, possibly before returning. */
    public void countKeys(CountCall call, Consumer<CountOutcome> callback) {
        if (clockGate.mustDelay()) {
            delay(call.waits(), () -> countKeys(call, callback));
            return;
        }
        Failure rejection = clockGate.readRejection();
        if (rejection == null) {
            keyScanner.count(call, callback);
        } else {
            callback.accept(new CountOutcome.Failed(rejection));
        }
    }

    /**
     * Notifies this shard that {@link QuorumEnvironment#ring} has its first or a newer ring. Serves or rejects parked
     * requests, and reroutes operations that used a previous ring.
     */
    public void ringChanged() {
        replica.ringChanged();
        context.plans().ringChanged();

        context.calls().forEach(QuorumRound.class, QuorumRound::ringChanged);
    }

    /**
     * Returns the pause that blocks transaction commits during a backup. It must be notified of every storage change.
     */
    public BackupPause backupPause() {
        return replica.backupPause();
    }

    /**
     * Returns the component that delays or rejects requests while the node's clock is not trusted. The caller must
     * report each change of the clock status to it.
     */
    public ClockGate clockGate() {
        return clockGate;
    }

    /** Returns the time of the highest version that this shard has issued or observed, in epoch milliseconds. */
    public long highWaterMillis() {
        return context.hybridClock().highWaterMillis();
    }

    /**
     * Returns the number of requests in flight or queued, excluding background operations. It is 0 once a stopping node has
     * drained.
     */
    public int pendingCalls() {
        int queued = clockGate.delayedRequests()
                + context.admission().size()
                + context.transactionAdmission().size();
        return context.pendingCalls() + queued + transactions.unfinished() - backgroundChanges;
    }

    /**
     * Stops waiting for late acknowledgements of completed writes, and stores hints instead. Call it at shutdown, after
     * requests have drained and before hinted handoff stops.
     */
    public void hintLateReplicas() {

        context.lateAcknowledgements().hintAll();
        transactions.hintLateReplicas();
    }

    /**
     * Returns the partial traces of the requests in flight, oldest first, with one trace per key.
     *
     * @param limit the maximum number of traces
     */
    public List<Trace> inFlightTraces(int limit) {

        return QuorumRound.inFlightTraces(
                environment.calls(), environment.clock().monotonicNanos(), limit);
    }

    /**
     * Returns the hot-key sketch of this shard's event loop. The shard adds conflicts, and connections add accesses.
     */
    public HotKeySketch hotKeys() {
        return context.hotKeys();
    }

    /** Returns a snapshot of the counters. */
    public Counters<QuorumCounter> statistics() {
        return context.counters().with(QuorumCounter.PENDING, context.pendingCalls());
    }

    // ---- for cache policies such as eviction and expiry

    /** Sets the listener that is notified of the reads and writes that this shard coordinates. */
    public void setAccessListener(AccessListener listener) {
        context.setAccessListener(listener);
    }

    /** Returns the publisher of the events of expired keys. */
    public ExpiryCommits expiries() {
        return expiries;
    }

    /** Returns the coordinator of this shard's puts, deletes and clears. */
    public WriteCoordinator writes() {
        return writes;
    }

    /** Returns the component that deletes old decision records. */
    public DecisionSweeper decisionSweeper() {
        return decisionSweeper;
    }

    /** Returns the replicas of each partition and their liveness, as this shard sees them. */
    public ReplicaPlans plans() {
        return context.plans();
    }

    /** Starts or stops rejecting the writes that would make a cache grow. */
    public void setFull(String cache, boolean isFull) {
        context.limits().setFull(cache, isFull);
    }

    /** See {@link io.murmur.quorum.plan.ReplicaPlans#wasIsolatedSince}. Thread-safe. */
    public boolean wasIsolatedSince(long nanos) {
        return context.plans().wasIsolatedSince(nanos);
    }

    /**
     * Records which caches are full on another node. Writes that would grow a key of these caches are rejected if that
     * node is a replica of the key. Thread-safe.
     */
    public void receive(NodeId from, FullCaches message) {
        context.limits().setFull(from, message.caches());
    }

    /** Returns whether writes that would make a key grow are rejected. Thread-safe. */
    public boolean isFull(Key key) {
        return context.limits().isFull(key);
    }

    /** Returns whether an atomic operation in flight may miss a cell that this shard's replica holds. */
    public boolean isUnsettled(Key key, Cell held) {
        return replica.settledState(key, held) == SettledState.UNSETTLED;
    }

    /** Sends a cell to the live replicas in {@code plan}, without waiting for replies, retrying or storing hints. */
    public void writeUnacknowledged(Key key, Cell cell, ReplicaPlan plan) {
        writes.writeUnacknowledged(key, cell, plan);
    }

    /**
     * Changes a key atomically on the node's own behalf. The new cell gets a version of the current time, and the
     * operation does not count among the {@link #pendingCalls}, so a stopping node does not wait for it.
     */
    public <R> void updateInBackground(
            Key key, Consistency level, UpdateFunction<R> change, Consumer<CasOutcome<R>> callback) {
        // A prepared ballot is as old as the previous change, so it would not give the cell a current version.
        atomics.dropPreparedBallot(key);
        backgroundChanges++;
        atomics.update(
                key,
                level,
                context.now(),
                context.now() + settings.writeTimeout().toNanos(),
                change,
                null,
                Requester.UNKNOWN,
                outcome -> {
                    backgroundChanges--;
                    callback.accept(outcome);
                });
    }
}
