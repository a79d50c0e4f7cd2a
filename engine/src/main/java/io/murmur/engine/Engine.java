package io.murmur.engine;

import com.google.common.collect.Lists;
import io.murmur.antientropy.BootstrapTask;
import io.murmur.datatypes.operation.CommitCoordinator;
import io.murmur.datatypes.operation.PagedStringReplies;
import io.murmur.datatypes.page.PageStore;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.datatypes.waiting.KeyWatcher;
import io.murmur.engine.EngineEnvironment.ControlEnvironment;
import io.murmur.engine.clock.ClockMonitor;
import io.murmur.engine.feed.ChangeJournals;
import io.murmur.engine.feed.ChangeTracker;
import io.murmur.engine.feed.FeedEnvironment;
import io.murmur.engine.feed.InvalidationFeeds;
import io.murmur.engine.size.KeyCount;
import io.murmur.engine.size.NodeSizes;
import io.murmur.engine.survey.DataSurvey;
import io.murmur.membership.DiskRingStore;
import io.murmur.membership.PartitionSyncs;
import io.murmur.membership.RingConsensus;
import io.murmur.membership.RingRecovery;
import io.murmur.membership.RingStore;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.ForwardedResult;
import io.murmur.peer.FullCaches;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.InspectMessage;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ProgressMessage;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.VersionMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.read.CountOutcome;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.spi.ClockStatus;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.Loop;
import io.murmur.spi.OperatorException;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles a complete node: storage, coordinators, replicas, hinted handoff, anti-entropy, gossip and the ring. All
 * sockets, threads, files and clocks come from an {@link EngineEnvironment}, so the server and the simulator run the
 * same code.
 *
 * <p>Thread-safe unless a method says otherwise.
 */
public final class Engine implements Receiver {

    private static final Logger LOG = LoggerFactory.getLogger(Engine.class);

    /** How long an expired value stays on disk, beyond the clock drift, for requests in flight and expiry events. */
    private static final Duration EXPIRED_VALUE_RETENTION = Duration.ofSeconds(30);

    private final EngineSettings settings;
    private final Loop control;
    private final Fatal fatal;
    private final MembershipListener listener;
    private final Uptimes uptimes;
    private final ClockMonitor clocks;
    private final Clock clock;
    private final ReplicaStore store;
    private final List<EngineShard> shards = new ArrayList<>();
    private final ShardRouter router;
    private final KeyCountEstimator keyCountEstimator;
    private final DataSurvey survey;
    private final Cleanup cleanup;
    private final PageStore pages;
    private final @Nullable Membership membership;
    private final RingSource rings;
    private final PeerGate gate;
    private final RollbackDetector rollbacks;
    private final ChangeTracker changes;
    private final ChangeJournals journals;
    private final InvalidationFeeds invalidations;
    private final SilentPeers silentPeers = new SilentPeers(this::ring);
    private final KeyWaiters waiters;
    private volatile @Nullable Ring ring;
    private volatile BiConsumer<NodeId, PubSubMessage> pubSubListener = (from, message) -> {};
    private volatile BiConsumer<NodeId, InspectMessage> inspectListener = (from, message) -> {};

    private Engine(
            EngineSettings settings,
            EngineEnvironment environment,
            EngineTestHooks testHooks,
            MembershipListener listener)
            throws IOException {
        long openedNanos = environment.clock().monotonicNanos();
        this.settings = settings;
        this.listener = listener;
        this.fatal = environment.fatal();
        this.control = environment.control().loop();
        DiskRingStore ringStore = new DiskRingStore(environment.disk(), environment.reads(), control, fatal);
        Ring storedRing = environment.control().ring() == null
                ? RingConsensus.storedRing(ringStore, settings.membership().versions())
                : null;

        if (storedRing != null) {
            RingRecovery.requireNotFenced(ringStore);
            requireNoConflict(settings.membership().conflictWith(storedRing));
        }

        this.uptimes = new Uptimes(environment.clock());
        this.clocks = clockMonitor(environment);
        this.clock = testHooks.clock(clocks.clock());
        this.waiters = new KeyWaiters(clock::wallMillis, this::withWatcher);
        List<Executor> loops = environment.shards().stream()
                .map(shard -> (Executor) shard.loop())
                .toList();
        this.store = ReplicaStore.open(
                settings.store(),
                environment.disk(),
                environment.clock(),
                new StoreThreads(
                        environment.log(),
                        environment.reads(),
                        environment.background(),
                        loops,
                        environment.shards().get(0).loop().timers()),
                environment.fatal());
        ringStore.verifyVotes(store.versionOfVotes());
        this.rings = environment.control().ring() == null ? new AgreedRing() : suppliedRing(environment.control());
        this.gate = new PeerGate(
                settings.self().id(),
                storedRing == null,
                (from, message) -> loops.getFirst().execute(() -> receive(from, message)));
        this.rollbacks = new RollbackDetector(
                settings.membership(),
                environment,
                storedRing,
                rings,
                store,
                gate,
                current -> control.run(() -> membership().endEpoch(current)),
                () -> shards.forEach(shard -> shard.loop().execute(shard.sync()::acceptLoss)));
        this.router = new ShardRouter(shards, settings.store().shardOfSlot(), this::ring);
        FeedEnvironment feeds = new FeedEnvironment(
                settings.self().id(),
                clock,
                control.timers(),
                environment.control().network(),
                environment.control().random(),
                this::ring,
                this::isDown,
                settings.membership().caches());
        this.changes = new ChangeTracker(feeds, false);
        this.journals = new ChangeJournals(feeds, settings.minKeysPerReport(), settings.heapBytes());
        this.invalidations = new InvalidationFeeds(feeds, settings.heapBytes());
        this.keyCountEstimator = new KeyCountEstimator(clock, shards, this::ring);
        this.cleanup = new Cleanup(settings, control, testHooks.cleanup(new ShardCleanupSteps(shards, store)));
        this.pages = new PageStore(
                settings.pages(),
                testHooks.pageCluster(new ShardAtomicBackend(router, rings, clock)),
                waiters,
                clock,
                settings.self().id());
        NodeSizes sizes = new NodeSizes();
        for (int index = 0; index < environment.shards().size(); index++) {
            shards.add(new EngineShard(
                    index,
                    settings,
                    environment,
                    gate.restrict(environment.shards().get(index)),
                    testHooks,
                    rings,
                    clocks,
                    uptimes,
                    sizes,
                    store,
                    pages,
                    waiters));
        }
        for (EngineShard shard : shards) {
            shard.quorum().setRouter(testHooks.router(router.from(shard)));
            shard.quorum().shareMemoryWith(shards.getFirst().quorum());
            shard.quorum().writes().setClearListener(this::onPartitionCleared);
            if (storedRing != null || environment.control().ring() != null) {
                shard.quorum().honourLeasesBefore(openedNanos);
            }
        }
        this.survey = new DataSurvey(shards.stream().map(EngineShard::survey).toList(), this::ring);
        this.membership = environment.control().ring() == null ? membership(environment, testHooks, ringStore) : null;

        if (storedRing != null) {
            settings.membership().caches().adopt(storedRing);
        }
        this.ring = storedRing;
        store.setExpiryCutoff(this::expiryCutoffMillis);
        store.setGrowthRule(DataGrowth::grows);
        store.recycleLogSegments(
                new SplittableRandom(environment.control().random().nextLong()));
    }

    /** Returns the time before which compaction may drop expired values. */
    private long expiryCutoffMillis() {
        Duration retention =
                EXPIRED_VALUE_RETENTION.plus(settings.quorum().apply(0).maxClockDrift());
        return clocks.retentionClock().wallMillis() - retention.toMillis();
    }

    private ClockMonitor clockMonitor(EngineEnvironment environment) {
        return new ClockMonitor(
                new ClockMonitor.Environment(
                        settings.self().id(),
                        environment.clock(),
                        control,
                        environment.control().network(),
                        uptimes::now,
                        environment.control().connected(),
                        this::collectHighWater,
                        status -> shards.forEach(shard -> shard.loop().execute(() -> shard.clockChanged(status)))),
                settings.quorum().apply(0).maxClockDrift());
    }

    private void collectHighWater() {
        for (EngineShard shard : shards) {
            shard.loop().execute(() -> clocks.raiseHighWater(shard.quorum().highWaterMillis()));
        }
    }

    private void onPartitionCleared(Key key, ClientReply.Written written) {
        control.run(() ->
                changes.partitionCleared(new ChangeTracker.Written(key, written.version(), written.acknowledged())));
    }

    /**
     * Verifies that this build can start on a data directory, without changing it. Blocks.
     *
     * @throws IOException if the directory's cluster version is unsupported, the node is fenced, or the ring is corrupt
     *     or conflicts with these settings
     */
    public static void checkStoredRing(
            Disk disk, Fatal fatal, boolean isStandalone, int partitions, Map<String, String> fixedSettings)
            throws IOException {
        RingStore store = new DiskRingStore(disk, Runnable::run, Runnable::run, fatal);
        Ring ring = RingConsensus.storedRing(store, ClusterVersion.SUPPORTED);
        RingRecovery.requireNotFenced(store);
        requireNoConflict(
                ring == null ? null : Membership.Settings.conflictWith(ring, isStandalone, partitions, fixedSettings));
    }

    /** Stops the start if the local settings conflict with those in the stored ring. */
    private static void requireNoConflict(@Nullable String conflict) throws IOException {
        if (conflict != null) {
            throw new OperatorException(conflict);
        }
    }

    /**
     * Opens a node and recovers its data from disk. Blocks. The engine needs exclusive use of the disk.
     *
     * @param testHooks {@link EngineTestHooks#NONE}, except in tests
     * @param listener called on the control thread
     * @throws IOException if the disk is inaccessible, or the stored ring is corrupt or conflicts with the settings
     */
    public static Engine open(
            EngineSettings settings,
            EngineEnvironment environment,
            EngineTestHooks testHooks,
            MembershipListener listener)
            throws IOException {
        return new Engine(settings, environment, testHooks, listener);
    }

    private Membership membership(EngineEnvironment environment, EngineTestHooks testHooks, DiskRingStore ringStore)
            throws IOException {
        ControlEnvironment controlEnvironment = environment.control();
        return new Membership(
                new Membership.Environment(
                        environment.clock(),
                        control.timers(),
                        controlEnvironment.network(),
                        controlEnvironment.random(),
                        ringStore,
                        testHooks.syncs(this::catchUp),
                        controlEnvironment.seeds(),
                        controlEnvironment.connected(),
                        fatal),
                settings.membership(),
                new RingDistributor());
    }

    // ---- lifecycle

    /**
     * Starts participating in the cluster. Must be called on the control thread.
     *
     * @param attributes creates the attributes that this node publishes through gossip
     * @throws IOException if the membership state of a previous run cannot be read
     */
    public void start(Function<Member, EndpointAttributes> attributes) throws IOException {
        if (membership == null) {
            notifyShards();
        } else {
            boolean isRestart = ring != null;
            membership.start(attributes);
            if (isRestart) {
                shards.forEach(shard -> shard.loop().run(shard.sync()::onRestart));
            }
        }
    }

    /** Stops the shards and stores hints for unacknowledged writes. The future completes when the hints are durable. */
    public CompletableFuture<Void> stopShards() {
        clocks.stop();
        return CompletableFuture.allOf(shards.stream()
                .map(shard -> {
                    CompletableFuture<Void> stopped = new CompletableFuture<>();
                    shard.loop().execute(() -> shard.stopHints(() -> stopped.complete(null)));
                    return stopped;
                })
                .toArray(CompletableFuture<?>[]::new));
    }

    // ---- the ring

    /** Returns the current ring, or null if there is none yet. */
    public @Nullable Ring ring() {
        return membership == null ? rings.current() : ring;
    }

    /** Supplies the ring that the nodes have agreed on through consensus. */
    private final class AgreedRing implements RingSource {
        @Override
        public Ring current() {
            Ring current = ring;
            if (current == null) {
                throw new IllegalStateException("no ring yet");
            }
            return current;
        }

        @Override
        public void fetchNewerFrom(NodeId node) {
            control.execute(() -> membership().fetchNewerRingFrom(node));
        }
    }

    private static RingSource suppliedRing(ControlEnvironment controlEnvironment) {
        return new RingSource() {
            @Override
            public Ring current() {
                return Objects.requireNonNull(controlEnvironment.ring()).get();
            }

            @Override
            public void fetchNewerFrom(NodeId node) {}
        };
    }

    /** Passes each new ring first to the listener and then to the shards. */
    private final class RingDistributor implements MembershipListener {
        @Override
        public void adopted(Ring next) {
            String conflict = settings.membership().conflictWith(next);
            if (conflict != null) {
                membership().stop();
                onJoinRejected(conflict);
                fatal.stop(conflict, new OperatorException("see docs/guides/running-nodes.md#cluster-wide-settings"));
                return;
            }
            cleanup.beforeAdopting(next);
            settings.membership().caches().adopt(next);
            ring = next;
            listener.adopted(next);
            rollbacks.ringChanged();
            notifyShards();
        }

        @Override
        public void addressesChanged() {
            listener.addressesChanged();
        }

        @Override
        public void onWaiting(String status) {
            listener.onWaiting(status);
        }

        @Override
        public void onDuplicateIdentity(String reason) {
            listener.onDuplicateIdentity(reason);
        }

        @Override
        public void onJoinRejected(String reason) {
            listener.onJoinRejected(reason);
        }

        @Override
        public void generationRaised(long generation) {
            listener.generationRaised(generation);
        }
    }

    private void notifyShards() {
        for (EngineShard shard : shards) {
            shard.loop().run(shard::ringChanged);
        }
        clocks.ringChanged(rings.current());
        uptimes.ringChanged(rings.current());
    }

    /** Bootstraps a partition on its shard, and runs the callback on the control thread. */
    private PartitionSyncs.Handle catchUp(int partition, Consumer<@Nullable String> callback) {
        EngineShard shard = shards.get(partition % shards.size());
        ShardBootstrap handle = new ShardBootstrap(shard.loop());
        shard.loop()
                .execute(() -> handle.start(shard.sync().catchUp(partition, outcome -> {
                    String failure = outcome instanceof BootstrapTask.Failed failed ? failed.reason() : null;
                    control.execute(() -> callback.accept(failure));
                })));
        return handle;
    }

    /** Returns whether the failure detector has convicted a node. */
    public boolean isDown(NodeId node) {
        return membership != null && membership.isConvicted(node);
    }

    /** Returns the membership state. Use it only on the control thread. */
    public Membership membership() {
        control.checkCurrent();
        if (membership == null) {
            throw new IllegalStateException("membership is disabled because this engine's ring is supplied externally");
        }
        return membership;
    }

    /**
     * Applies a function to the current cluster view. The function runs, and the future completes, on the control
     * thread.
     */
    public <T> CompletableFuture<T> queryCluster(Function<ClusterView, T> query) {
        return CompletableFuture.supplyAsync(() -> query.apply(membership().view()), control::run);
    }

    /**
     * Proposes a ring change. The callback runs on the control thread, and receives either the ring in which the change
     * has started or the reason for the failure.
     */
    public void change(RingChange change, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        control.run(() -> membership().change(change, callback));
    }

    /**
     * Proposes a change to the cache definitions. The callback runs on the control thread, and receives either a ring
     * that includes the change or the reason for the failure.
     */
    public void change(CacheChange change, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        control.run(() -> membership().change(change, callback));
    }

    /** Proposes a change of the users; see {@link RingConsensus#changeUsers}. Calls back on the control thread. */
    public void changeUsers(UnaryOperator<ClusterUsers> change, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        control.run(() -> membership().changeUsers(change, callback));
    }

    /** Reports the cluster's users on the control thread; see {@link io.murmur.membership.UserFollower#start}. */
    public void followUsers(ClusterUsers initial, Consumer<ClusterUsers> onUsers) {
        control.run(() -> membership().followUsers(initial, onUsers));
    }

    /** Requests the creation of a cluster; see {@link Membership#requestFounding}. Does not wait. Thread-safe. */
    public void requestFounding() {
        control.run(() -> membership().requestFounding());
    }

    /**
     * Finalizes a rolling upgrade. The callback runs on the control thread, and receives either a ring with the new
     * cluster version or the reason for the failure.
     */
    public void finalizeUpgrade(BiConsumer<@Nullable Ring, @Nullable String> callback) {
        control.run(() -> membership().finalizeUpgrade(callback));
    }

    /** Fences and removes lost nodes; see {@link Membership#recover}. The callback runs on the control thread. */
    public void recover(Set<NodeId> lost, boolean isConfirmed, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        control.run(() -> membership().recover(lost, isConfirmed, callback));
    }

    /** Returns one message for each loss from which this node has not recovered yet. Thread-safe. */
    public List<String> losses() {
        List<String> damage = store.damage();
        return damage.isEmpty() && rollbacks.isAbstaining()
                ? List.of("it may have forgotten a vote, and waits for the other voters to decide the next ring")
                : damage;
    }

    /** Lets all reachable nodes complete their pending rebuilds, even if too few intact replicas are available. */
    public void acceptLoss() {
        control.run(rollbacks::acceptLoss);
    }

    // ---- incoming messages

    /**
     * Sets the listener for pub/sub messages of other nodes. It is called on the thread that calls {@link #receive}.
     */
    public void onPubSub(BiConsumer<NodeId, PubSubMessage> listener) {
        pubSubListener = listener;
    }

    /** Sets the listener for diagnostic queries and answers. It is called on the thread that calls {@link #receive}. */
    public void onInspect(BiConsumer<NodeId, InspectMessage> listener) {
        inspectListener = listener;
    }

    /** Reports that a connection to a node has been opened. Call it on the control thread. */
    public void connected(NodeId node) {
        control.checkCurrent();
        rollbacks.ask(node);
        clocks.connected(node);
        if (membership != null) {
            membership.connected(node);
        }
    }

    @Override
    public void receive(NodeId from, Message message) {
        Ring current = ring;
        if (current != null && current.isFenced(from)) {
            if (message instanceof GossipMessage.Syn || message instanceof RingMessage.FetchRing) {
                control.run(() -> membership().notifyFenced(from, current));
            }
            return;
        }
        if (gate.blocks(from, message)) {
            control.run(() -> {
                gate.deliverLater(from, message);
                rollbacks.ask(from);
            });
            return;
        }
        silentPeers.receivedFrom(from, message);
        if (message instanceof PeerMessage peerMessage) {
            uptimes.receivedFrom(from, peerMessage);
            dispatch(from, peerMessage);
        } else {
            LOG.error("ignoring a client's message or a repeated handshake from a node: {}", message);
        }
    }

    private void dispatch(NodeId from, PeerMessage message) {
        switch (message) {
            case PeerRequest request -> serve(from, List.of(request));
            case RequestBatch batch -> serve(from, batch.requests());
            case PeerReply reply -> routeReply(from, reply);
            case ReplyBatch reply -> routeReply(from, reply);
            case ForwardedResult reply -> routeReply(from, reply);
            case SyncReply reply -> routeReply(from, reply);
            case TransactionMessage.Replies reply -> routeReply(from, reply);
            case TransactionMessage.Voted reply -> routeReply(from, reply);
            case TransactionMessage.Resolved reply -> routeReply(from, reply);
            case TransactionMessage.Answer reply -> routeReply(from, reply);
            case ForwardedOperation request ->
                onShardOf(request.key(), shard -> shard.quorum().receive(from, request));
            case TransactionMessage.Requests requests -> ifRingExists(() -> router.serve(from, requests));
            case TransactionMessage.ChangeLocks change -> serve(change.slots(), shard -> shard.receive(from, change));
            case TransactionMessage.Vote vote ->
                serve(
                        Lists.transform(vote.keys(), key -> key.key().slot()),
                        shard -> shard.voting().handle(from, vote));
            case TransactionMessage.Resolve outcome ->
                serve(outcome.slots(), shard -> shard.voting().handle(from, outcome));
            case TransactionMessage.Query query ->
                serve(query.slots(), shard -> shard.voting().handle(from, query));
            case TransactionMessage.Forget forget ->
                shards.forEach(
                        shard -> shard.loop().run(() -> shard.quorum().voting().handle(forget)));
            case LeaseMessage lease -> {
                switch (lease.body()) {
                    case LeaseMessage.ToHolder _ ->
                        onShardOfId(lease.id(), shard -> shard.quorum().receive(from, lease));
                    case LeaseMessage.ToGrantor _ -> serve(List.of(lease.slot()), shard -> shard.receive(from, lease));
                }
            }
            case SyncRequest request -> ifRingExists(() -> router.serve(from, request));
            case TrackingMessage.Track track ->
                ifRingExists(() -> {
                    List<Long> silences = silentPeers.periodsOf(track.silent());
                    shards.forEach(shard -> shard.loop().run(() -> shard.cache().track(from, track, silences)));
                });
            case TrackingMessage.Changes report ->
                control.run(() -> {
                    changes.receive(from, report);
                    journals.receive(from, report);
                    invalidations.receive(from, report);
                });
            case TrackingMessage.Watch watch -> withWatcher(watch.key(), watcher -> watcher.receive(from, watch));
            case TrackingMessage.Waiting next -> withWatcher(next.key(), watcher -> watcher.receive(from, next));
            case TrackingMessage.HandOff next -> withWatcher(next.key(), watcher -> watcher.receive(from, next));
            case TrackingMessage.KeyVersion report ->
                withWatcher(report.key(), watcher -> watcher.receive(from, report));
            case GossipMessage gossip -> control.run(() -> membership().receive(from, gossip));
            case ProgressMessage progress -> control.run(() -> rollbacks.receive(from, progress));
            case FullCaches full -> shards.forEach(shard -> shard.quorum().receive(from, full));
            case VersionMessage version -> control.run(() -> membership().receive(from, version));
            case ClockMessage time -> control.run(() -> clocks.receive(from, time));
            case RingMessage ringMessage ->
                control.run(() -> {
                    if (!PeerGate.isVoteRequest(ringMessage) || !rollbacks.isAbstaining()) {
                        membership().receive(from, ringMessage);
                    }
                });
            case PubSubMessage pubSub -> pubSubListener.accept(from, pubSub);
            case InspectMessage inspect -> inspectListener.accept(from, inspect);
        }
    }

    private void serve(List<Integer> slots, Consumer<QuorumShard> handler) {
        ifRingExists(() -> router.serve(slots, handler));
    }

    private void ifRingExists(Runnable action) {
        if (ring() != null) {
            action.run();
        }
    }

    /** Runs an action on the event loop of a key's shard, unless this node has no ring yet. */
    private void onShardOf(Key key, Consumer<EngineShard> action) {
        if (ring() != null) {
            EngineShard shard = router.shardOf(key);
            shard.loop().run(() -> action.accept(shard));
        }
    }

    private void withWatcher(Key key, Consumer<KeyWatcher> action) {
        onShardOf(key, shard -> action.accept(shard.watcher()));
    }

    private void routeReply(NodeId from, Message.Reply reply) {
        onShardOfId(reply.id(), shard -> shard.receive(from, reply));
    }

    /** Runs an action on the shard that has assigned an id, whose low 8 bits are the shard's index. */
    private void onShardOfId(long id, Consumer<EngineShard> action) {
        int index = (int) (id & 0xFF);
        if (index < shards.size()) {
            EngineShard shard = shards.get(index);
            shard.loop().run(() -> action.accept(shard));
        }
    }

    private void serve(NodeId from, List<PeerRequest> requests) {
        if (ring() != null) {
            router.serve(from, requests);
        }
    }

    /** Runs a request of an {@linkplain Requester#UNKNOWN unknown} client; see {@link Receiver#call}. */
    public void call(ClientRequest request, long sinceNanos, Executor callerLoop, Consumer<ClientReply> reply) {
        call(request, sinceNanos, Requester.UNKNOWN, callerLoop, reply);
    }

    /**
     * Runs a client request. The request waits for slow or overloaded nodes as long as its client does, up to its
     * deadline.
     */
    @Override
    public void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        WaitRecorder waits = requester.waits();
        if (request instanceof ClientRequest.GetChanges getChanges) {
            control.run(() -> journals.poll(getChanges, replyTo(request, waits, callerLoop, reply)));
        } else if (request instanceof ClientRequest.GetInvalidations getInvalidations) {
            control.run(() -> invalidations.poll(getInvalidations, replyTo(request, waits, callerLoop, reply)));
        } else if (request instanceof ClientRequest.View view) {
            EngineShard shard = router.shardOf(view.key());
            Consumer<ClientReply.Result> onResult = replyTo(request, waits, callerLoop, reply);
            if (view.operation().type().isCombination()) {
                shard.run(waits, () -> shard.commits().combineSets(view, sinceNanos, requester, onResult));
            } else {
                shard.run(waits, () -> shard.views().coordinate(view, sinceNanos, requester, onResult));
            }
        } else if (request instanceof ClientRequest.Commit commit) {
            EngineShard shard = commit.lockId() != ClientRequest.Commit.NO_LOCKS
                    ? router.shardOfLock(commit.lockId())
                    : router.nearestShard(
                            commit.steps().getFirst().request().key().slot());
            Consumer<ClientReply.Result> onResult = replyTo(request, waits, callerLoop, reply);
            shard.run(waits, () -> shard.commits().coordinate(commit, sinceNanos, requester, onResult));
        } else if (request instanceof ClientRequest.Preview preview) {
            EngineShard shard = router.shardOf(preview.key());
            Cell locked = router.shardOfLock(preview.copyId()).commits().lockedCell(preview.copyId(), preview.key());
            Consumer<ClientReply.Result> onResult = replyTo(request, waits, callerLoop, reply);
            shard.run(waits, () -> shard.previews().coordinate(preview, locked, sinceNanos, waits, onResult));
        } else if (request instanceof ClientRequest.Clear clear) {
            control.run(() -> clear.caches().forEach(changes::clearStarted));
            router.call(clear, sinceNanos, requester, callerLoop, result -> {
                control.run(() -> clear.caches().forEach(changes::clearEnded));
                reply.accept(result);
            });
        } else {
            router.call(request, sinceNanos, requester, callerLoop, reply);
        }
    }

    /** Returns a coordinator of Java clients' commits, for its thread-safe methods. */
    public CommitCoordinator commits() {
        return router.nearestShard(0).commits();
    }

    /** Starts an atomic read of {@code keys} keys. Pass the result to {@link #call} as the requester. */
    public SnapshotRead startSnapshotRead(int keys, Requester client, long wallMillis) {
        return uptimes.startRead(keys, client, rings.current(), wallMillis);
    }

    /** Runs a request for a client that cannot read pages; see {@link PagedStringReplies}. */
    public void callWithWholeStrings(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        call(request, sinceNanos, requester, callerLoop, response -> {
            if (PagedStringReplies.hasRoot(response)) {
                new PagedStringReplies(pages, settings.membership().caches(), callerLoop, requester)
                        .complete(request, sinceNanos, response, reply);
            } else {
                reply.accept(response);
            }
        });
    }

    private Consumer<ClientReply.Result> replyTo(
            ClientRequest request, WaitRecorder waits, Executor callerLoop, Consumer<ClientReply> reply) {
        return Invariants.once(result -> {
            Ring now = ring();
            ClientReply response = new ClientReply.One(request.id(), now == null ? 0 : now.epoch(), result);
            callerLoop.execute(waits.afterWait(WaitCause.QUEUE, clock::monotonicNanos, () -> reply.accept(response)));
        });
    }

    /** Returns whether this node was cut off from most peers after a time on the monotonic clock. Thread-safe. */
    public boolean wasIsolatedSince(long nanos) {
        return router.wasIsolatedSince(nanos);
    }

    @Override
    public void prefetch(List<Key> keys) {
        router.prefetch(keys);
    }

    /** See {@link QuorumShard#countRead}. Thread-safe. */
    public void countRead(Key key, boolean isFound) {
        EngineShard shard = router.shardOf(key);
        shard.loop().run(() -> shard.quorum().countRead(key, isFound));
    }

    /**
     * Lists one page of keys; see {@link QuorumShard#keys}.
     *
     * @param callerLoop the caller's event loop, which runs the callback
     */
    public void keys(KeysCall call, Executor callerLoop, Consumer<KeysOutcome> callback) {
        router.scanningShard(call.slots()).keys(call, callerLoop, callback);
    }

    /**
     * Counts keys; see {@link QuorumShard#countKeys}.
     *
     * @param callerLoop the caller's event loop, which runs the callback
     */
    public void countKeys(CountCall call, Executor callerLoop, Consumer<CountOutcome> callback) {
        router.scanningShard(call.slots()).countKeys(call, callerLoop, callback);
    }

    /** Runs an action on the control thread with the tracker that produces invalidations for client-side caches. */
    public void withChangeTracker(Consumer<ChangeTracker> action) {
        control.run(() -> action.accept(changes));
    }

    /** Reads a key from each of its replicas, for diagnostics. The callback runs on the thread of the key's shard. */
    public void inspectReplicas(Key key, int replicas, Consumer<ReplicaInspector.Result> callback) {
        router.inspectReplicas(key, replicas, callback);
    }

    // ---- accessors and monitoring

    /** Returns the cluster time, which versions and expiry times refer to. */
    public Clock clock() {
        return clock;
    }

    /** Returns how this node's system clock compares with those of its peers. */
    public ClockStatus clockStatus() {
        return clocks.status();
    }

    /** Estimates the number of keys that this node stores for each cache. The future may complete on any thread. */
    public CompletableFuture<Map<String, KeyCount>> keyCounts() {
        return keyCountEstimator.counts();
    }

    /** Like {@link #keyCounts()}, for the partitions that consist of the given slots. The set must not change. */
    public CompletableFuture<Map<String, KeyCount>> keyCounts(BitSet slots) {
        return keyCountEstimator.counts(slots);
    }

    /** Returns the component that reports the size of the data, and the queues and locks in it. */
    public DataSurvey survey() {
        return survey;
    }

    /** Returns {@link ChangeJournals#ends}. The future completes on the control thread. */
    public CompletableFuture<Map<Long, Long>> journalEnds() {
        return CompletableFuture.supplyAsync(journals::ends, control);
    }

    /** Returns the shard that a key belongs to. */
    public EngineShard shardOf(Key key) {
        return router.shardOf(key);
    }

    /** Returns the hot-key sketch of the calling thread, which must be a shard's event loop. */
    public HotKeySketch hotKeysOfThisLoop() {
        EngineShard shard = router.nearestShard(0);
        shard.loop().checkCurrent();
        return shard.quorum().hotKeys();
    }

    /** Returns all shards, ordered by index. */
    public List<EngineShard> shards() {
        return List.copyOf(shards);
    }

    /** Returns the cleanup of data that this node no longer owns. */
    public Cleanup cleanup() {
        return cleanup;
    }

    /** Returns the store for the pages of large collections. */
    public PageStore pages() {
        return pages;
    }

    /** Returns the queues in which commands wait for a key to change. */
    public KeyWaiters waiters() {
        return waiters;
    }

    /** Returns the storage of all shards. */
    public ReplicaStore store() {
        return store;
    }

    /**
     * Lets the control thread cancel the bootstrap of one partition. Only {@link #cancel} runs outside the shard's
     * thread.
     */
    private static final class ShardBootstrap implements PartitionSyncs.Handle {

        private final Loop shard;
        private boolean isCancelled;
        private @Nullable BootstrapTask task;

        ShardBootstrap(Loop shard) {
            this.shard = shard;
        }

        void start(BootstrapTask catchUp) {
            task = catchUp;
            if (isCancelled) {
                catchUp.cancel();
            }
        }

        @Override
        public void cancel() {
            shard.execute(() -> {
                isCancelled = true;
                if (task != null) {
                    task.cancel();
                }
            });
        }
    }
}
