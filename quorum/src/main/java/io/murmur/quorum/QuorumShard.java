package io.murmur.quorum;

import io.murmur.cluster.Promises;
import io.murmur.cluster.Storage;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.model.ClearMark;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A shard's replica and its coordinators, put together. All calls on the shard's thread; nothing blocks.
 */
public final class QuorumShard {

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final CasAcceptor ballots;
    private final RecentWrites recentWrites;
    private final Replica replica;
    private final Coordinator coordinator;
    private final KeyLists keyLists;
    private final Evictions evictions;
    private final EvictionSchedule evictionSchedule;
    private final Expiries expiries;
    private final ChangeReporter changeReporter;
    private final QuorumCounters counters = new QuorumCounters();

    /** Puts together the only shard of a node. */
    public QuorumShard(
            QuorumEnvironment environment, QuorumSettings settings, long greatestTimestamp, long greatestPromise) {
        this(environment, settings, new BudgetShares(), greatestTimestamp, greatestPromise);
    }

    /**
     * @param shares the same for all shards of this node
     * @param greatestTimestamp the greatest timestamp this node's storage has ever held or promised: stamps begin above it, wherever
     *     the wall clock stands after a restart
     * @param greatestPromise the greatest timestamp of a ballot that it has ever promised
     */
    public QuorumShard(
            QuorumEnvironment environment,
            QuorumSettings settings,
            BudgetShares shares,
            long greatestTimestamp,
            long greatestPromise) {
        this.environment = environment;
        this.settings = settings;
        HybridClock hybridClock = new HybridClock(environment.self(), environment.clock(), settings.maxClockDrift());
        hybridClock.observe(new Version(greatestTimestamp, environment.self()));
        this.ballots = new CasAcceptor(hybridClock, environment.storage(), greatestTimestamp, greatestPromise);
        this.recentWrites = new RecentWrites(environment.clock(), settings.maxClockDrift());
        this.replica = new Replica(environment, settings, hybridClock, ballots, recentWrites, counters);
        this.coordinator = new Coordinator(environment, settings, hybridClock, replica, counters);
        this.keyLists = new KeyLists(coordinator, environment, settings);
        this.evictions = new Evictions(environment, settings, coordinator, replica);
        this.evictionSchedule =
                new EvictionSchedule(environment, settings, evictions, coordinator.limits, counters, shares);
        this.changeReporter = new ChangeReporter(environment, settings, replica);
        this.expiries = new Expiries(environment, settings, coordinator, changeReporter);
    }

    /** What this shard's replica has promised: for whoever moves cells between replicas. */
    public Promises promises() {
        return new Promises() {
            @Override
            public long timestamp() {
                return ballots.timestamp();
            }

            @Override
            public void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> then) {
                ballots.raiseFloor(firstSlot, lastSlot, timestamp, then);
            }

            @Override
            public void writing(Key key, Version version) {
                ballots.writing(key, version);
                ballots.came(key, version);
                recentWrites.passing(key, version);
            }
        };
    }

    /** A coordinator asks this shard's replica; the answer goes back through the network. */
    public void receive(NodeId from, PeerRequest request) {
        if (request instanceof PeerRequest.Write write && ClearMark.isKey(write.key())) {
            // It is newer than what has been promised ahead: who went on with that would not know what became of it.
            coordinator.leases.drop(write.key());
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
        coordinate(request, coordinator.now(), reply);
    }

    /**
     * The same for a call that came to this node some time ago. A write without a version of its own is not begun long after that: this node may have stood still
     * meanwhile, and its client have sent it again elsewhere, and gone on.
     *
     * @param sinceNanos when it came, on the monotonic clock
     */
    public void coordinate(ClientRequest request, long sinceNanos, Consumer<ClientReply> reply) {
        coordinator.coordinate(request, sinceNanos, reply);
    }

    /**
     * Changes a key atomically, whatever else goes on with it anywhere, and answers exactly once; at once or later.
     *
     * @param deadlineNanos on the monotonic clock
     */
    public <R> void change(Key key, long deadlineNanos, ChangeFunction<R> change, Consumer<CasOutcome<R>> then) {
        change(key, coordinator.now(), deadlineNanos, change, then);
    }

    /** The same for a call that came to this node some time ago. */
    public <R> void change(
            Key key, long sinceNanos, long deadlineNanos, ChangeFunction<R> change, Consumer<CasOutcome<R>> then) {
        coordinator.change(key, sinceNanos, deadlineNanos, change, null, then);
    }

    /** The same, once, however often it is asked for, here and elsewhere, with this origin. */
    public <R> void changeOnce(
            Key key, long deadlineNanos, ChangeFunction<R> change, Origin origin, Consumer<CasOutcome<R>> then) {
        coordinator.change(key, coordinator.now(), deadlineNanos, change, origin, then);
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
        changeAll(keys, coordinator.now(), deadlineNanos, change, then);
    }

    /** The same for a call that came to this node some time ago. */
    public <R> void changeAll(
            List<Key> keys,
            long sinceNanos,
            long deadlineNanos,
            GroupFunction<R> change,
            Consumer<CasOutcome<R>> then) {
        coordinator.groups.change(keys, sinceNanos, deadlineNanos, change, then);
    }

    /** Lists some keys of a cache that hold a value, and answers exactly once; at once or later. */
    public void keys(KeysCall call, Consumer<KeysOutcome> then) {
        keyLists.list(call, then);
    }

    /**
     * A ring has been adopted, the first or a newer one: {@link QuorumEnvironment#ring} returns it by now. Requests that waited for it are served
     * or refused, and calls that were routed by a former one are routed again.
     */
    public void ringChanged() {
        replica.serveParked();
        coordinator.ringChanged();
        evictionSchedule.budgetsChanged();
        expiries.cachesChanged();
    }

    /** Has a node be told of changes from now on. */
    public void track(NodeId from, TrackingMessage.Track track) {
        if (changeReporter.receive(from, track) && track.isForFollowers()) {
            expiries.cachesChanged();
        }
    }

    /** Returns what tells of values that have expired; to be told of each change to what the storage holds. */
    public Expiries expiries() {
        return expiries;
    }

    /** Returns what reports changes to nodes whose clients keep values; to be told of each change to what the storage holds. */
    public ChangeReporter changeReporter() {
        return changeReporter;
    }

    /** Returns what keeps changes of several keys out of a backup's snapshots; to be told of each change to what the storage holds. */
    public DecisionPause decisionPause() {
        return replica.decisionPause;
    }

    /**
     * Why calls at a cache's own levels would fail just now for the keys of a partition, as too few owners can be reached; null when they
     * would not.
     */
    public @Nullable String lacking(int partition) {
        return coordinator.plans.lacking(partition);
    }

    /** Calls on their way; 0 when a stopping node has drained. Of what this node does by itself nobody waits for the end. */
    public int pendingCalls() {
        return coordinator.pendingCalls() - evictions.underWay();
    }

    /**
     * This node is about to stop: the owners that have not answered yet, though their writes have, are waited for no longer, and hints are kept
     * for them. To be called once all calls have drained, and before the hints stop.
     */
    public void giveUpLateOwners() {
        coordinator.writeBatches.releaseAll();
        coordinator.lateAcknowledgements.giveUpAll();
    }

    /**
     * Calls on their way, those that began first first, as far as they have come. Each key of a call of several keys is one.
     *
     * @param most of them
     */
    public List<Trace> underway(int most) {
        coordinator.writeBatches.releaseAll();
        return Pending.underway(environment.calls(), environment.clock().monotonicNanos(), most);
    }

    /** The last calls, at most 100, that took {@link QuorumSettings#slowThreshold} or longer; the latest first. */
    public List<Trace> slow() {
        return coordinator.slow();
    }

    /** Returns by name how caches are used: those that were read, and those that have a budget. */
    public Map<String, CacheUse> cacheUses() {
        Map<String, CacheUse> uses = new HashMap<>(counters.hits());
        evictionSchedule.uses().forEach((cache, use) -> uses.merge(cache, use, CacheUse::plus));
        return uses;
    }

    /** A snapshot of the counts, to be taken on the shard's thread. */
    public QuorumStatistics statistics() {
        return counters.snapshot(coordinator.pendingCalls());
    }
}
