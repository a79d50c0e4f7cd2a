package io.murmur.scenarios;

import io.murmur.datatypes.page.PageSettings;
import io.murmur.engine.CleanupSteps;
import io.murmur.engine.Engine;
import io.murmur.membership.IdentityVerifier;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.ClockMessage.Reading;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TrackingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.RequestRouter;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.scenarios.redis.RedisMutation;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Hints;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.storage.ReplicaStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The behaviour of a {@link Mutant}: hooks that wrap the engine's interfaces, so that the production code runs
 * unmodified. The default methods change nothing. {@link Mutations} has shortcuts for the common hooks.
 *
 * <p>All nodes and runs share one instance, so any state belongs in the objects that the hooks return, or in the
 * result of {@link #forNewProcess}.
 */
class Mutation implements RedisMutation {

    static final Mutation NONE = new Mutation();

    /** Returns the hooks of a starting process. A mutant whose hooks share state returns a new instance. */
    Mutation forNewProcess() {
        return this;
    }

    /**
     * Returns the ring source that coordinators use.
     *
     * @param currentRequest supplies the client request being dispatched, or null
     */
    RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
        return rings;
    }

    /** Returns the atomic operation that a transaction or the page store runs instead of {@code step}. */
    UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
        return step;
    }

    /** Returns the level at which the page store runs an atomic operation. */
    Consistency mutatePageStepLevel(UpdateFunction<?> step, Consistency level) {
        return level;
    }

    /** Returns the ring that the page store sees. */
    Ring mutatePageRing(Ring ring) {
        return ring;
    }

    /** Returns the request with which the page store reads or writes pages. */
    ClientRequest mutatePageRequest(ClientRequest request) {
        return request;
    }

    /** Returns whether the shards consider unreachable nodes alive. */
    boolean ignoresNetworkPartitions() {
        return false;
    }

    /** Returns the node's view of the client of a request. */
    Requester mutateRequester(Requester requester) {
        return requester;
    }

    /** Returns the transaction that a client or the page store submits. */
    <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
        return function;
    }

    PageSettings mutatePageSettings(PageSettings settings) {
        return settings;
    }

    CellObserver mutateSweepObserver(CellObserver observer) {
        return observer;
    }

    /** Ends a round of a multi-key read. */
    SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
        return read.endRound(epoch);
    }

    /** Returns the time at which a multi-key read counts as started. */
    long mutateSnapshotMillis(long wallMillis) {
        return wallMillis;
    }

    /** Returns the observer through which a replica records when its keys change. */
    CellObserver mutateLastChangeObserver(CellObserver observer) {
        return observer;
    }

    /** Returns the observer through which a replica reports its changes. */
    CellObserver mutateReportObserver(CellObserver observer) {
        return observer;
    }

    /** Returns the key on which a transaction runs a step. */
    Key mutateStepKey(Key key, UpdateFunction<?> step) {
        return key;
    }

    /** Returns the inbox through which a node receives the messages of transactions. */
    TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
        return new TransactionInbox(engine);
    }

    /** Returns whether a transaction stores hints. */
    boolean hintsFinalValues() {
        return true;
    }

    /** Returns the router through which coordinators read and extend tag records. */
    RequestRouter mutateTagRouter(RequestRouter router) {
        return router;
    }

    /** Returns the component that copies partition data to a new owner. */
    PartitionSyncs mutateSyncs(PartitionSyncs syncs, NodeEnvironment environment) {
        return syncs;
    }

    CleanupSteps mutateCleanup(CleanupSteps steps) {
        return steps;
    }

    /** Returns whether the node accepts handshakes from other clusters. */
    boolean acceptsAnyCluster() {
        return false;
    }

    /**
     * Returns the ring message as the node receives it.
     *
     * @param localCluster the ID of the local cluster, or null if the node has no ring yet
     */
    RingMessage mutateRingMessage(RingMessage message, @Nullable ClusterId localCluster) {
        return message;
    }

    /** Returns the verdict that the node applies to the identity claim in a peer's handshake. */
    IdentityVerifier.Verdict mutateVerdict(IdentityVerifier.Verdict verdict) {
        return verdict;
    }

    /** Returns a client's atomic operation as the page store submits it. */
    <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
        return function;
    }

    /** Returns the function with which the sweeper deletes expired elements. */
    <R> UpdateFunction<R> mutateSweeperChange(UpdateFunction<R> function) {
        return function;
    }

    /** Runs before the node coordinates a client's change of a key. */
    void beforeChange(Key key, CallContext context) {}

    /** Runs when the engine has opened its store. */
    void onOpen(ReplicaStore store) {}

    /** Returns the writes through which a catch-up stores large copies. */
    BulkWrites mutateBulkWrites(BulkWrites writes) {
        return writes;
    }

    /** Returns the promises that anti-entropy and key listings update. */
    PaxosPromises mutatePromises(PaxosPromises promises) {
        return promises;
    }

    /** Returns the read leases that a shard holds. */
    HeldLeases mutateHeldLeases(HeldLeases leases) {
        return leases;
    }

    /** Returns the read leases that a shard has granted. */
    GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
        return leases;
    }

    /** Returns the hint store that the node uses. */
    Hints mutateHints(Hints hints) {
        return hints;
    }

    /** Returns the clock that the node uses for the cluster time. */
    Clock mutateClock(Clock cluster, Clock system) {
        return cluster;
    }

    /** Returns the reading of a peer's clock as the node receives it. */
    Reading mutateClockReading(Reading reading, Clock system) {
        return reading;
    }

    /** Returns the hint window that the node uses. */
    Duration mutateHintWindow(Duration window) {
        return window;
    }

    /** Returns the observer that the storage notifies of cell changes. */
    CellObserver mutateObserver(CellObserver observer) {
        return observer;
    }

    /** Returns the anti-entropy request to serve, or null if the mutant has already replied to it. */
    @Nullable
    SyncRequest mutateSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
        return request;
    }

    /** Runs once per shard when the node gets its first ring. */
    void onStart(PurgeBoundaries purgeBoundaries, Duration purgeAfter, NodeEnvironment environment) {}

    /** Returns the environment that the process runs in. */
    NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
        return environment.withNetwork((to, message) -> Envelopes.map(message, this::mutateSentMessage)
                .forEach(it -> environment.network().send(to, it)));
    }

    /**
     * Returns the message, or the {@linkplain Envelopes part} of one, that the node sends. Not called if
     * {@link #mutateEnvironment} is overridden.
     */
    Message mutateSentMessage(Message message) {
        return message;
    }

    /** Returns the storage that the shard uses. */
    Storage mutateStorage(Storage storage) {
        return storage;
    }

    /** Returns the storage that the shard uses, for mutants that need the purge boundary of each slot. */
    Storage mutateStorage(Storage storage, IntToLongFunction purgeBoundaries) {
        return mutateStorage(storage);
    }

    /** Returns whether a peer's request ends the pause of a backup, instead of waiting for it. */
    boolean endsBackupPause(PeerRequest request) {
        return false;
    }

    /** Returns whether the mutant has handled a peer's request, so that the replica must not receive it. */
    boolean intercepts(PeerRequest request, Storage storage) {
        return false;
    }

    /** Returns the size limit and eviction policy of the node's caches. */
    CacheSizeLimit mutateSizeLimit(CacheSizeLimit sizeLimit) {
        return sizeLimit;
    }

    /** Returns the caches for coordinators and replicas. Called before {@code caches} has adopted a ring. */
    Caches mutateCaches(Caches caches) {
        return caches;
    }

    /** Returns whether a seed creates a cluster although no operator has asked for one. */
    boolean foundsWithoutRequest() {
        return false;
    }

    /** Returns how long a seed waits for members of an existing cluster. */
    Duration mutateFoundingDelay(Duration delay) {
        return delay;
    }

    /** Returns the node's values for {@link Ring#fixedSettings}. */
    Map<String, String> mutateFixedSettings(Map<String, String> settings) {
        return settings;
    }

    /** Returns the sender of a ring message as its receiver, which has {@code ring}, sees it. */
    NodeId mutateSender(NodeId from, Message message, Ring ring) {
        return from;
    }

    /** Returns a decided ring as the node {@code self}, which has the ring {@code local}, receives it. */
    Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
        return decided;
    }

    /** Returns the consistency level of key listings. */
    Consistency mutateListingLevel(Consistency level) {
        return level;
    }

    /** Returns the origin of a client operation as the coordinator receives it. */
    IdempotencyKey mutateOrigin(IdempotencyKey origin) {
        return origin;
    }

    /** Returns the client request as the coordinator receives it. */
    ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
        if (request instanceof ClientRequest.AtomicUpdate it && it.origin() != null) {
            return new ClientRequest.AtomicUpdate(
                    it.id(),
                    it.epoch(),
                    it.deadlineNanos(),
                    it.key(),
                    it.operation(),
                    it.traced(),
                    mutateOrigin(it.origin()),
                    it.tags(),
                    it.level());
        }
        return request;
    }

    /**
     * Returns a remote coordinator's request as the replica receives it.
     *
     * @param rings the replica's view of the ring
     */
    PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
        return request;
    }

    /** Returns whether the node treats one replica's change report as coming from all replicas. */
    boolean trustsSingleReport() {
        return false;
    }

    /**
     * Returns a replica's change report as the node receives it.
     *
     * @param previous the previous result of this method for that replica, or null
     */
    TrackingMessage.Changes mutateReport(TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
        return report;
    }

    /** Returns whether the node reacts to a re-established connection. */
    boolean noticesReconnection(NodeId connected) {
        return true;
    }

    /** Returns the reply to send to a client. */
    ClientReply mutateClientReply(ClientReply reply) {
        return reply;
    }

    /** Intercepts a replica's reply to a coordinator, and passes the reply to send to {@code callback}. */
    void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
        callback.accept(reply);
    }
}
