package io.murmur.quorum;

import io.murmur.cluster.Promises;
import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.AccessListener;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.ClockGate;
import io.murmur.quorum.call.Pending;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounters;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.common.QuorumStatistics;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.paxos.GroupLock;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.quorum.read.KeyLists;
import io.murmur.quorum.read.KeysCall;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.quorum.read.ReadCoordinator;
import io.murmur.quorum.replica.DecisionPause;
import io.murmur.quorum.replica.DigestComparison;
import io.murmur.quorum.replica.Replica;
import io.murmur.quorum.replica.WriteAcknowledgements;
import io.murmur.quorum.transaction.GroupChanges;
import io.murmur.quorum.write.WriteCoordinator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Assembles the replica and the coordinators of one shard. Call it only on the shard's thread; no method blocks. */
public final class QuorumShard {

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Replica replica;
    private final CallContext context;
    private final ClockGate clockGate;
    private final CasCoordinator atomics;
    private final GroupChanges transactions;
    private final WriteCoordinator writes;
    private final Coordinator coordinator;
    private final KeyLists keyLists;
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
        this.environment = environment;
        this.settings = settings;
        QuorumCounters counters = new QuorumCounters();
        HybridClock hybridClock = new HybridClock(environment.self(), environment.clock(), settings.maxClockDrift());
        hybridClock.observe(new Version(greatestTimestamp, environment.self()));
        this.replica = new Replica(environment, settings, hybridClock, counters, greatestTimestamp, greatestPromise);
        this.context = new CallContext(environment, settings, hybridClock, replica, counters);
        this.clockGate = context.clockGate();
        this.atomics = new CasCoordinator(context, this::sendBatches, this::settleLock);
        this.transactions = new GroupChanges(context, atomics);
        ReadCoordinator reads = new ReadCoordinator(context, replica, atomics, this::sendWritesOf);
        this.writes = new WriteCoordinator(context, replica, atomics, reads::sendBatches);
        this.coordinator = new Coordinator(context, reads, writes, atomics);
        this.keyLists = new KeyLists(context, this::coordinate);
    }

    private void sendBatches() {
        writes.sendBatches();
    }

    private void sendWritesOf(Key key) {
        writes.sendBeforeReading(key);
    }

    private void settleLock(Key key, GroupLock lock) {
        transactions.settle(key, lock);
    }

    /** Returns the promises of this shard's replica, for code that copies cells between replicas. */
    public Promises promises() {
        return replica.promises();
    }

    /** A coordinator asks this shard's replica; the answer goes back through the network. */
    public void receive(NodeId from, PeerRequest request) {
        if (request instanceof PeerRequest.Write write && ClearMark.isKey(write.key())) {
            // It is newer than what has been promised ahead: who went on with that would not know what became of it.
            atomics.dropPreparedBallot(write.key());
        }
        replica.handle(from, request, reply -> environment.network().send(from, reply));
    }

    /** A coordinator has many keys written, all of which are this shard's. */
    public void receive(NodeId from, StoreWrites request) {
        WriteAcknowledgements.serve(
                environment,
                replica,
                from,
                request,
                reply -> environment.network().send(from, reply));
    }

    /** A coordinator asks for many keys, of which some may be this shard's. */
    public void receive(NodeId from, CompareDigests request) {
        DigestComparison.answer(environment, settings, replica, from, request);
    }

    /** These are about to be read: see {@link Storage#expect}. */
    public void expect(List<Key> keys) {
        environment.storage().expect(keys);
    }

    /** Coordinates a client's call, of any keys, and replies exactly once; at once or later. */
    public void coordinate(ClientRequest request, Consumer<ClientReply> reply) {
        coordinate(request, context.now(), reply);
    }

    /**
     * The same for a call that came to this node some time ago. A write without a version of its own is not begun long after that: this node may have stood still
     * meanwhile, and its client have sent it again elsewhere, and gone on.
     *
     * @param sinceNanos when it came, on the monotonic clock
     */
    public void coordinate(ClientRequest request, long sinceNanos, Consumer<ClientReply> reply) {
        if (clockGate.mustDelay()) {
            clockGate.delay(() -> coordinate(request, sinceNanos, reply));
            return;
        }
        coordinator.coordinate(request, sinceNanos, reply);
    }

    /**
     * Changes a key atomically, whatever else goes on with it anywhere, and answers exactly once; at once or later.
     *
     * @param deadlineNanos on the monotonic clock
     */
    public <R> void change(Key key, long deadlineNanos, ChangeFunction<R> change, Consumer<CasOutcome<R>> then) {
        change(key, context.now(), deadlineNanos, change, then);
    }

    /** The same for a call that came to this node some time ago. */
    public <R> void change(
            Key key, long sinceNanos, long deadlineNanos, ChangeFunction<R> change, Consumer<CasOutcome<R>> then) {
        if (clockGate.mustDelay()) {
            clockGate.delay(() -> change(key, sinceNanos, deadlineNanos, change, then));
            return;
        }
        atomics.change(key, sinceNanos, deadlineNanos, change, null, then);
    }

    /** The same, once, however often it is asked for, here and elsewhere, with this origin. */
    public <R> void changeOnce(
            Key key, long deadlineNanos, ChangeFunction<R> change, Origin origin, Consumer<CasOutcome<R>> then) {
        if (clockGate.mustDelay()) {
            clockGate.delay(() -> changeOnce(key, deadlineNanos, change, origin, then));
            return;
        }
        atomics.change(key, context.now(), deadlineNanos, change, origin, then);
    }

    /**
     * Changes several keys of one cache and one slot together, or none of them, whatever else goes on with them anywhere, and answers exactly once; at once or
     * later.
     *
     * @param keys in their order, each once
     * @param deadlineNanos on the monotonic clock
     */
    public <R> void changeAll(
            List<Key> keys, long deadlineNanos, GroupFunction<R> change, Consumer<CasOutcome<R>> then) {
        changeAll(keys, context.now(), deadlineNanos, change, then);
    }

    /** The same for a call that came to this node some time ago. */
    public <R> void changeAll(
            List<Key> keys,
            long sinceNanos,
            long deadlineNanos,
            GroupFunction<R> change,
            Consumer<CasOutcome<R>> then) {
        if (clockGate.mustDelay()) {
            clockGate.delay(() -> changeAll(keys, sinceNanos, deadlineNanos, change, then));
            return;
        }
        transactions.change(keys, sinceNanos, deadlineNanos, change, then);
    }

    /** Lists some keys of a cache that hold a value, and answers exactly once; at once or later. */
    public void keys(KeysCall call, Consumer<KeysOutcome> then) {
        if (clockGate.mustDelay()) {
            clockGate.delay(() -> keys(call, then));
            return;
        }
        Failure refusal = clockGate.readRefusal();
        if (refusal == null) {
            keyLists.list(call, then);
        } else {
            then.accept(new KeysOutcome.Failed(refusal));
        }
    }

    /**
     * A ring has been adopted, the first or a newer one: {@link QuorumEnvironment#ring} returns it by now. Requests that waited for it are served
     * or refused, and calls that were routed by a former one are routed again.
     */
    public void ringChanged() {
        replica.serveParked();
        context.plans().ringChanged();
        writes.releaseBatches();
        context.calls().forEach(Pending.class, Pending::ringChanged);
    }

    /** Returns what keeps changes of several keys out of a backup's snapshots; to be told of each change to what the storage holds. */
    public DecisionPause decisionPause() {
        return replica.decisionPause();
    }

    /**
     * Why calls at a cache's own levels would fail just now for the keys of a partition, as too few owners can be reached; null when they
     * would not.
     */
    public @Nullable String lacking(int partition) {
        String lacking = context.plans().lacking(partition);
        return lacking == null && clockGate.isAwaitingComparison() ? "comparing its clock with other nodes" : lacking;
    }

    /** Returns the gate that must be notified of the status of the node's clock. */
    public ClockGate clockGate() {
        return clockGate;
    }

    /** Returns the time of the greatest version that this shard has issued or observed, since the Unix epoch. */
    public long highWaterMillis() {
        return context.hybridClock().highWaterMillis();
    }

    /** Calls on their way; 0 when a stopping node has drained. Of what this node does by itself nobody waits for the end. */
    public int pendingCalls() {
        return context.pendingCalls() + clockGate.delayedRequests() - backgroundChanges;
    }

    /**
     * This node is about to stop: the owners that have not answered yet, though their writes have, are waited for no longer, and hints are kept
     * for them. To be called once all calls have drained, and before the hints stop.
     */
    public void giveUpLateOwners() {
        writes.releaseBatches();
        context.lateAcknowledgements().giveUpAll();
    }

    /**
     * Calls on their way, those that began first first, as far as they have come. Each key of a call of several keys is one.
     *
     * @param most of them
     */
    public List<Trace> underway(int most) {
        writes.releaseBatches();
        return Pending.underway(environment.calls(), environment.clock().monotonicNanos(), most);
    }

    /** The last calls, at most 100, that took {@link QuorumSettings#slowThreshold} or longer; the latest first. */
    public List<Trace> slow() {
        return context.slowCalls().latestFirst().stream()
                .map(TraceRecorder::trace)
                .toList();
    }

    /** A snapshot of the counts, to be taken on the shard's thread. */
    public QuorumStatistics statistics() {
        return context.counters().snapshot(context.pendingCalls());
    }

    // ---- for cache policies such as eviction and expiry

    /** Sets the listener that is notified of the reads and writes that this shard coordinates. */
    public void setAccessListener(AccessListener listener) {
        context.setAccessListener(listener);
    }

    /** Returns the replicas of each partition and their liveness, as this shard sees them. */
    public ReplicaPlans plans() {
        return context.plans();
    }

    /** Starts or stops rejecting the writes that would make a cache grow. */
    public void setFull(String cache, boolean isFull) {
        context.limits().setFull(cache, isFull);
    }

    /** Returns whether an atomic operation in flight may miss a cell that this shard's replica holds. */
    public boolean isUnsettled(Key key, Cell held) {
        return replica.isUnsettled(key, held);
    }

    /** Sends a cell to the live replicas in {@code plan}, without waiting for replies, retrying or storing hints. */
    public void writeUnacknowledged(Key key, Cell cell, ReplicaPlan plan) {
        writes.writeUnacknowledged(key, cell, plan);
    }

    /**
     * Changes a key atomically on the node's own behalf. The new cell gets a version of the current time, and the
     * operation does not count among the {@link #pendingCalls}, so a stopping node does not wait for it.
     */
    public <R> void changeInBackground(Key key, ChangeFunction<R> change, Consumer<CasOutcome<R>> then) {
        // A ballot that was prepared with the previous change is as old as the value.
        atomics.dropPreparedBallot(key);
        backgroundChanges++;
        atomics.change(
                key, context.now(), context.now() + settings.writeTimeout().toNanos(), change, null, outcome -> {
                    backgroundChanges--;
                    then.accept(outcome);
                });
    }
}
