package io.murmur.scenarios;

import io.murmur.antientropy.SyncSettings;
import io.murmur.datatypes.page.AtomicBackend;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageCounter;
import io.murmur.datatypes.page.PageSettings;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.engine.CleanupSteps;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineEnvironment;
import io.murmur.engine.EngineSettings;
import io.murmur.engine.EngineShard;
import io.murmur.engine.EngineTestHooks;
import io.murmur.engine.Membership;
import io.murmur.engine.MembershipListener;
import io.murmur.engine.eviction.CacheUsage;
import io.murmur.engine.size.KeyCount;
import io.murmur.gossip.GossipSettings;
import io.murmur.handoff.HintSettings;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.NodeProgress;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.quorum.lease.LeaseHooks;
import io.murmur.quorum.read.CountOutcome;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.quorum.replica.Replica;
import io.murmur.quorum.transaction.TransactionRouter;
import io.murmur.scenarios.redis.SimulatedRedisPort;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.InstalledBuilds;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Operation;
import io.murmur.simulation.ProcessFactory;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Hints;
import io.murmur.spi.Liveness;
import io.murmur.spi.Loop;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitRecorder;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.StoreSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production {@link Engine} as a simulated node with one to three shards. If it has a
 * {@code ChangeScenario.Plan}, the node runs gossip and ring consensus. Otherwise the simulator provides its ring and
 * failure detection.
 */
final class MurmurProcess implements SimulatedProcess {

    /** The memtable and log segment size, so small that a few hundred writes cause flushes and compactions. */
    private static final int SMALL_FILE_BYTES = 4_000;

    private static final int MAX_SHARDS = 3;

    private static final int KEYS_PER_PAGE = 3;

    /** So short that cleanups run between ring changes, and are interrupted by them. */
    private static final Duration CLEANUP_DELAY = Duration.ofSeconds(1);

    /** So small and short that pages are fetched, written ahead and swept during a run. */
    static final PageSettings PAGES = new PageSettings(
            TreeShape.TINY, 6_000, 800, Duration.ofSeconds(2), Duration.ofSeconds(8), HeapShare.AMPLE_HEAP_BYTES);

    private final NodeEnvironment environment;
    private final Mutation mutation;
    private final InstalledBuilds.Build build;
    private final SimulationProfile profile;
    private final Caches caches;
    private final Caches quorumCaches;
    private final ChangeScenario.@Nullable Plan plan;
    private final int shards;
    private final boolean isPurgedOften;
    private final long syncBytesPerSecond;
    private final int maxCatchUpDelayMillis;
    private final Engine engine;
    private final AtomicCalls calls;
    private final TransactionInbox transactionInbox;
    private final SimulatedClientCache clientCache;
    private final @Nullable SimulatedRedisPort redis;

    /** Peer requests that await a reply. Some never get one, because their deadline has passed. */
    private final Map<RequestId, PeerRequest> pendingRequests = new HashMap<>();

    /** The last change report from each node, as altered by the mutant. */
    private final Map<NodeId, TrackingMessage.Changes> reports = new HashMap<>();

    private record RequestId(NodeId from, long id) {}

    private BiConsumer<Object, Runnable> pageGate = (request, send) -> send.run();
    private boolean hasStarted;
    private boolean isStopping;
    private @Nullable ClientRequest currentRequest;

    private MurmurProcess(
            NodeEnvironment given, Mutant mutant, SimulationProfile profile, ChangeScenario.@Nullable Plan plan)
            throws IOException {
        this(given, mutant, profile, plan, profile.caches(mutant));
    }

    /** Starts a node that has the given caches in its configuration. */
    MurmurProcess(
            NodeEnvironment given,
            Mutant mutant,
            SimulationProfile profile,
            ChangeScenario.@Nullable Plan plan,
            Map<String, CacheSettings> configured)
            throws IOException {
        this(given, mutant, profile, plan, configured, InstalledBuilds.Build.CURRENT);
    }

    private MurmurProcess(
            NodeEnvironment given,
            Mutant mutant,
            SimulationProfile profile,
            ChangeScenario.@Nullable Plan plan,
            Map<String, CacheSettings> configured,
            InstalledBuilds.Build build)
            throws IOException {
        this.build = build;
        this.profile = profile;
        this.caches = Caches.of(configured);
        if (plan == null) {
            // A fixed ring defines no caches.
            caches.adopt(given.ring().get().withCaches(configured.values(), List.of()));
        }
        this.mutation = mutant.mutation().forNewProcess();
        this.quorumCaches = mutation.mutateCaches(caches);
        this.plan = plan;
        this.environment =
                mutation.mutateEnvironment(given.withNetwork((to, message) -> send(given, to, message)), this);
        this.maxCatchUpDelayMillis = plan != null && environment.random().nextInt(3) == 0 ? 8_000 : 20;
        this.isPurgedOften = environment.random().nextInt(4) == 0;
        this.syncBytesPerSecond = 20_000L + environment.random().nextInt(500_000);
        int wantedShards = profile == SimulationProfile.FULL_SIZE
                ? MAX_SHARDS
                : 1 + environment.random().nextInt(MAX_SHARDS);
        // Mutants assume that a single event loop handles all requests.
        this.shards = mutant == Mutant.NONE ? wantedShards : 1;
        this.engine = Engine.open(settings(), environment(), new MutantInterception(), new RingListener());
        requireNoDamage(engine.store());
        mutation.onOpen(engine.store());
        boolean isRegional = profile == SimulationProfile.REGIONAL;
        this.calls = new AtomicCalls(
                engine,
                environment,
                profile == SimulationProfile.YOUNG_MARKS
                        || (isRegional && environment.random().nextBoolean()),
                isRegional);
        this.transactionInbox = profile == SimulationProfile.LOST_LOCKS && mutation.equals(Mutation.NONE)
                ? new TransactionInbox.LosingLocksAndVotes(
                        engine, environment, environment.random().nextDouble())
                : mutation.newInbox(engine, environment);
        this.clientCache = new SimulatedClientCache(engine, environment);
        this.redis = profile.hasRedisPort() ? new SimulatedRedisPort(engine, caches, environment, mutation) : null;
        if (plan != null) {
            engine.requestFounding();
        }
        engine.start(member -> new EndpointAttributes(
                member,
                0,
                0,
                EndpointStatus.UP,
                EndpointLoad.NONE,
                "simulated",
                build.versions(),
                null,
                null,
                null,
                EndpointFaults.NONE));
        if (plan == null) {
            onFirstRing();
        }
    }

    /** Returns the engine, for scenarios that call it directly. */
    Engine engine() {
        return engine;
    }

    /** Returns the Redis server of a process whose profile has one. */
    static SimulatedRedisPort redisOf(SimulatedProcess process) {
        return Objects.requireNonNull(((MurmurProcess) process).redis);
    }

    /** Returns whether this node accepts commands that create paged collections. */
    boolean servesPages() {
        return engine.ring() != null && !isStopping;
    }

    AtomicExecutor newPageOperation() {
        return engine.pages().newOperation(environment.shard());
    }

    /** Returns an operation that may outlive its deadline, and whose functions take {@code delay} on a worker. */
    AtomicExecutor newPageOperation(Duration delay, BooleanSupplier isClientWaiting) {
        AtomicExecutor operation = newPageOperation();
        operation.runFor(new SimulatedCaller(environment.shard(), delay, isClientWaiting));
        return operation;
    }

    /** Like {@link #change}, but puts and deletes run at TWO, so they are plain writes. */
    void changePlainly(
            Key key,
            RegisterAction action,
            Duration timeout,
            @Nullable IdempotencyKey origin,
            Consumer<RegisterOperation.Result> callback) {
        new AtomicCalls(engine, environment, false, Consistency.SERIAL, Consistency.TWO)
                .call(key, action, monotonicNanos() + timeout.toNanos(), origin, callback);
    }

    /** Runs the request of a client whose connection the node can observe, like that of a Redis client. */
    void call(ClientRequest request, Requester requester, Consumer<ClientReply> callback) {
        engine.call(
                mutation.mutateClientRequest(request, environment),
                monotonicNanos(),
                requester,
                environment.shard(),
                callback);
    }

    /** Sets the {@link InterceptedAtomicBackend#gate}. */
    void setPageGate(BiConsumer<Object, Runnable> gate) {
        pageGate = gate;
    }

    long monotonicNanos() {
        return environment.clock().monotonicNanos();
    }

    private EngineEnvironment environment() {
        Liveness liveness = node ->
                mutation.ignoresNetworkPartitions() || (environment.liveness().isAlive(node) && !isConvicted(node));
        return new EngineEnvironment(
                environment.clock(),
                environment.disk(),
                environment.fatal(),
                environment.log(),
                environment.background(),
                environment.background(),
                environment.background(),
                environment.shards().stream()
                        .limit(shards)
                        .map(loop -> new EngineEnvironment.ShardEnvironment(
                                new RequestTrackingLoop(loop), environment.network(), liveness, environment.random()))
                        .toList(),
                new EngineEnvironment.ControlEnvironment(
                        environment.control(),
                        environment.network(),
                        environment.random(),
                        this::otherSeeds,
                        node -> environment.liveness().isAlive(node),
                        plan == null ? environment.ring() : null));
    }

    /** An event loop that propagates the current client request when a task moves between shards. */
    private final class RequestTrackingLoop implements Loop {
        private final Loop loop;

        RequestTrackingLoop(Loop loop) {
            this.loop = loop;
        }

        @Override
        public void execute(Runnable task) {
            ClientRequest request = currentRequest;
            loop.execute(
                    request == null
                            ? task
                            : () -> {
                                currentRequest = request;
                                task.run();
                                currentRequest = null;
                            });
        }

        @Override
        public boolean isCurrent() {
            return loop.isCurrent();
        }

        @Override
        public Timers timers() {
            return loop.timers();
        }
    }

    private List<NodeId> otherSeeds() {
        return Objects.requireNonNull(plan).seeds().stream()
                .filter(node -> !node.equals(environment.id()))
                .toList();
    }

    private boolean isConvicted(NodeId node) {
        return plan != null && engine.isDown(node);
    }

    @Override
    public void connected(NodeId node) {
        if (plan != null && mutation.noticesReconnection(node)) {
            environment.control().execute(() -> engine.connected(node));
        }
    }

    private void send(NodeEnvironment given, NodeId to, Message message) {
        Consumer<Message> send = it -> given.network().send(to, it);
        Envelopes.map(message, part -> part instanceof PeerReply reply ? mutateReply(to, reply, send) : part)
                .forEach(send);
    }

    /** Applies the mutant to a reply. Returns null if the mutant delays the reply, which then goes to {@code sendLater}. */
    private @Nullable PeerReply mutateReply(NodeId to, PeerReply reply, Consumer<Message> sendLater) {
        PeerRequest request = pendingRequests.remove(new RequestId(to, reply.id()));
        if (request == null) {
            return reply;
        }
        Storage storage = engine.store().shard(engine.shardOf(request.key()).index());
        CompletableFuture<PeerReply> altered = new CompletableFuture<>();
        mutation.mutatePeerReply(request, reply, storage, altered::complete);
        if (altered.isDone()) {
            return altered.join();
        }
        altered.thenAccept(sendLater);
        return null;
    }

    /** Runs the mutant's startup hook when the node gets its first ring. */
    private void onFirstRing() {
        if (!hasStarted) {
            hasStarted = true;
            for (EngineShard shard : engine.shards()) {
                mutation.onStart(engine.store().purgeBoundaries(shard.index()), profile.purgeAfter(), environment);
            }
        }
    }

    private void requireNoDamage(ReplicaStore store) {
        if (!store.damage().isEmpty() && !SimulatedDisk.wasDamaged(environment.disk())) {
            throw new IllegalStateException("the store reports damage that was not injected: " + store.damage());
        }
    }

    /** Intercepts calls between the engine's components to apply the mutant and to add checks. */
    private final class MutantInterception implements EngineTestHooks {

        @Override
        public Clock clock(Clock clock) {
            return mutation.mutateClock(clock, environment.clock());
        }

        @Override
        public Storage storage(Storage storage) {
            return new ArrivalOrderCheck(mutation.mutateStorage(
                    storage, slot -> engine.store().purgeBoundaries(0).of(slot)));
        }

        @Override
        public RingSource rings(RingSource rings) {
            return mutation.mutateRings(rings, () -> currentRequest);
        }

        @Override
        public TransactionRouter router(TransactionRouter router) {
            return new InterceptedTransactionRouter(router, mutation);
        }

        @Override
        public CleanupSteps cleanup(CleanupSteps steps) {
            return mutation.mutateCleanup(steps);
        }

        @Override
        public BulkWrites bulkWrites(BulkWrites writes) {
            return mutation.mutateBulkWrites(writes);
        }

        @Override
        public PaxosPromises promises(PaxosPromises promises) {
            return mutation.mutatePromises(promises);
        }

        @Override
        public LeaseHooks leases() {
            return new LeaseHooks() {
                @Override
                public HeldLeases held(HeldLeases leases) {
                    return mutation.mutateHeldLeases(leases);
                }

                @Override
                public GrantedLeases granted(GrantedLeases leases) {
                    return mutation.mutateGrantedLeases(leases);
                }
            };
        }

        @Override
        public Hints hints(Hints hints) {
            return mutation.mutateHints(profile.hints(hints));
        }

        @Override
        public CellObserver observer(CellObserver observer) {
            return mutation.mutateObserver(observer);
        }

        /** Delays each catch-up at random, so that even nearly empty partitions take a while to move. */
        @Override
        public PartitionSyncs syncs(PartitionSyncs syncs) {
            return mutation.mutateSyncs(
                    (int partition, Consumer<@Nullable String> callback) -> {
                        DelayedCatchUp delayed = new DelayedCatchUp();
                        environment
                                .control()
                                .timers()
                                .after(Duration.ofMillis(environment.random().nextInt(maxCatchUpDelayMillis)), () -> {
                                    if (!delayed.isCancelled) {
                                        delayed.delegate = syncs.catchUp(partition, callback);
                                    }
                                });
                        return delayed;
                    },
                    environment);
        }

        @Override
        public boolean isAntiEntropyEnabled() {
            return profile.hasAntiEntropy();
        }

        @Override
        public boolean isSweepingEnabled() {
            return profile.hasSweepers();
        }

        @Override
        public CellObserver reportObserver(CellObserver observer) {
            return mutation.mutateReportObserver(observer);
        }

        @Override
        public CellObserver lastChangeObserver(CellObserver observer) {
            return mutation.mutateLastChangeObserver(observer);
        }

        @Override
        public CellObserver sweepObserver(CellObserver observer) {
            return mutation.mutateSweepObserver(observer);
        }

        @Override
        public AtomicBackend pageCluster(AtomicBackend cluster) {
            return new InterceptedAtomicBackend(cluster, mutation, (request, send) -> pageGate.accept(request, send));
        }
    }

    private static final class DelayedCatchUp implements PartitionSyncs.Handle {
        private PartitionSyncs.@Nullable Handle delegate;
        private boolean isCancelled;

        @Override
        public void cancel() {
            isCancelled = true;
            if (delegate != null) {
                delegate.cancel();
            }
        }
    }

    private final class RingListener implements MembershipListener {
        @Override
        public void adopted(Ring next) {
            onFirstRing();
        }

        @Override
        public void addressesChanged() {}

        @Override
        public void onWaiting(String what) {}

        @Override
        public void onDuplicateIdentity(String reason) {}

        @Override
        public void onJoinRejected(String reason) {}

        @Override
        public void generationRaised(long generation) {}
    }

    static ProcessFactory with(Mutant mutant, SimulationProfile profile) {
        return environment -> new MurmurProcess(environment, mutant, profile, null);
    }

    static InstalledBuilds.Factory upgrading(Mutant mutant, SimulationProfile profile) {
        return (environment, plan, build) ->
                new MurmurProcess(environment, mutant, profile, plan, profile.caches(mutant), build);
    }

    static ChangeScenario.ClusterFactory changing(Mutant mutant, SimulationProfile profile) {
        return (environment, plan) -> new MurmurProcess(environment, mutant, profile, plan);
    }

    /** The node's request timeout. It exceeds every client timeout, so that the client's deadline applies. */
    private static final Duration MAX_REQUEST_TIMEOUT = Duration.ofSeconds(20);

    /** An anti-entropy interval so short that repairs and tombstone purges overlap with the workload. */
    private static final Duration SHORT_REPAIR_INTERVAL = Duration.ofSeconds(6);

    private static final Duration LONG_REPAIR_INTERVAL = Duration.ofSeconds(15);

    private QuorumSettings quorumSettings(int index) {
        QuorumSettings defaults = QuorumSettings.of(quorumCaches, index, shards, profile.purgeAfter());
        return new QuorumSettings(
                quorumCaches,
                defaults.limits(),
                MAX_REQUEST_TIMEOUT,
                MAX_REQUEST_TIMEOUT,
                defaults.maxClockDrift(),
                defaults.maxPending(),
                defaults.maxReplyBytes(),
                defaults.hedgeShare(),
                defaults.backgroundRepairShare(),
                defaults.minPurgeAge(),
                defaults.slowThresholdNanos(),
                index,
                shards,
                defaults.heapBytes());
    }

    private EngineSettings settings() {
        Membership.Settings membership = membership();
        return new EngineSettings(
                membership.self(),
                membership,
                store(membership.partitions()),
                this::quorumSettings,
                this::hints,
                this::slowSync,
                true,
                MAX_REQUEST_TIMEOUT,
                // Include values in the change feed even though few keys change.
                0,
                CLEANUP_DELAY,
                mutation.mutatePageSettings(
                        profile == SimulationProfile.FULL_SIZE || profile.hasRedisPort()
                                ? PageSettings.of(TreeShape.DEFAULT, HeapShare.AMPLE_HEAP_BYTES)
                                : PAGES),
                HeapShare.AMPLE_HEAP_BYTES);
    }

    private Membership.Settings membership() {
        ChangeScenario.Plan known = plan;
        if (known == null) {
            Ring ring = environment.ring().get();
            Member self = Objects.requireNonNull(ring.member(environment.id()));
            return new Membership.Settings(
                    self,
                    0,
                    true,
                    false,
                    0,
                    1,
                    Duration.ZERO,
                    ring.partitions(),
                    ring.replicas(),
                    Map.of(),
                    true,
                    "",
                    caches,
                    GossipSettings.DEFAULT,
                    build.versions());
        }
        return new Membership.Settings(
                known.self(),
                // The generation is in milliseconds, because a simulated process may run for less than a second. If the
                // clock is set back, peers make the node raise its generation.
                environment.clock().wallMillis(),
                known.seeds().contains(environment.id()),
                false,
                otherSeeds().size(),
                known.initialNodes(),
                Duration.ZERO,
                known.partitions(),
                known.replicas(),
                mutation.mutateFixedSettings(
                        Map.of("hint-window", profile.hintWindow().toString())),
                true,
                known.replaces() == null ? "" : known.replaces().toString(),
                caches,
                GossipSettings.DEFAULT,
                build.versions());
    }

    private IntUnaryOperator shardOfSlot(int partitions) {
        return slot -> slot / (Slots.COUNT / partitions) % shards;
    }

    private StoreSettings store(int partitions) {
        IntUnaryOperator shardOfSlot = shardOfSlot(partitions);
        StoreSettings defaults = StoreSettings.of(shards, shardOfSlot);
        int fileBytes = profile.hasQueues() || profile.hasRedisPort() ? 25 * SMALL_FILE_BYTES : fileBytes();
        return new StoreSettings(
                shards,
                shardOfSlot,
                fileBytes,
                profile.hasRowCache() ? defaults.rowCacheBytes() : 0,
                fileBytes,
                4,
                defaults.syncInterval(),
                defaults.maxPendingBytes(),
                defaults.freeDiskFloor(),
                Duration.ofSeconds(isPurgedOften ? 2 : 20));
    }

    private int fileBytes() {
        return switch (profile) {
            case BULK, FULL_SIZE, RARE_REPAIRS -> 1 << 20;
            default -> SMALL_FILE_BYTES;
        };
    }

    private HintSettings hints(int index) {
        HintSettings defaults = HintSettings.of(index, shards, HeapShare.AMPLE_HEAP_BYTES, Duration.ofHours(3));
        return new HintSettings(
                index,
                shards,
                mutation.mutateHintWindow(profile.hintWindow()),
                fileBytes(),
                defaults.liveTargetHintsPerSecond(),
                defaults.liveTargetBytesPerSecond(),
                defaults.bounds(),
                defaults.delivery());
    }

    /** Returns repair settings with low throughput and small pages, so that moving a partition takes a while. */
    private SyncSettings slowSync(int index) {
        Duration interval = isPurgedOften ? SHORT_REPAIR_INTERVAL : LONG_REPAIR_INTERVAL;
        return new SyncSettings(
                index,
                shards,
                profile == SimulationProfile.QUICK_MOVES ? Integer.MAX_VALUE : syncBytesPerSecond,
                1 << 10,
                Duration.ofSeconds(2),
                Duration.ofMillis(100),
                Duration.ofSeconds(5),
                16,
                64,
                profile == SimulationProfile.RARE_REPAIRS ? Duration.ofMinutes(5) : interval,
                profile.purgeAfter(),
                caches::replicas);
    }

    @Override
    public NodeProgress progressOf(NodeId node) {
        StoredProgress stored = StoredProgress.read(environment.disk());
        return node.equals(environment.id())
                ? new NodeProgress(stored.generation(), engine.store().logEnd())
                : stored.peers().getOrDefault(node, NodeProgress.NONE);
    }

    @Override
    public @Nullable Ring ring() {
        return plan == null ? null : engine.ring();
    }

    @Override
    public Map<String, Long> counts() {
        return Map.of(
                "reads that joined a repair",
                total(QuorumCounter.REPAIRS_SHARED),
                "reads leased",
                total(QuorumCounter.READS_LEASED),
                "lease timeouts",
                total(QuorumCounter.LEASE_TIMEOUTS),
                "votes recovered",
                total(QuorumCounter.TRANSACTION_RECOVERIES),
                "transactions grouped",
                total(QuorumCounter.TRANSACTIONS_GROUPED),
                "processes that removed unowned data",
                Math.min(1, engine.cleanup().freedBytes()),
                "pages fetched",
                engine.pages().count(PageCounter.FETCHED),
                "pages deleted",
                engine.pages().count(PageCounter.DELETED),
                "values evicted",
                engine.shards().stream()
                        .flatMap(shard -> shard.cache().usageByCache().values().stream())
                        .mapToLong(CacheUsage::evicted)
                        .sum());
    }

    /** Returns the sum of a counter over all shards. */
    long total(QuorumCounter counter) {
        return engine.shards().stream()
                .mapToLong(shard -> shard.quorum().statistics().get(counter))
                .sum();
    }

    @Override
    public Replica replica() {
        ReplicaStore store = engine.store();
        return new Replica(
                IntStream.range(0, shards).<Storage>mapToObj(store::shard).toList(), store.purgeBoundaries(0));
    }

    /** Returns an "unavailable" reply. A real node serves no clients before it has a ring or during shutdown. */
    private static ClientReply unavailableReply(ClientRequest request) {
        ClientReply.Result failed = new ClientReply.Failed(new Failure.Unavailable(0, 1));
        return switch (request) {
            case ClientRequest.GetAll all ->
                new ClientReply.Many(all.id(), 0, Collections.nCopies(all.keys().size(), failed));
            case ClientRequest.DeleteAll all ->
                new ClientReply.Many(all.id(), 0, Collections.nCopies(all.keys().size(), failed));
            case ClientRequest.PutAll all ->
                new ClientReply.Many(
                        all.id(), 0, Collections.nCopies(all.entries().size(), failed));
            default -> new ClientReply.One(request.id(), 0, failed);
        };
    }

    @Override
    public void change(
            Key key,
            RegisterAction action,
            Duration timeout,
            @Nullable IdempotencyKey origin,
            Consumer<RegisterOperation.Result> callback) {
        Ring ring = engine.ring();
        if (ring == null || isStopping) {
            callback.accept(new RegisterOperation.NotDone("not served"));
        } else {
            beforeChange(key, ring);
            long now = environment.clock().monotonicNanos();
            IdempotencyKey localOrigin = origin == null
                    ? null
                    : mutation.mutateOrigin(new IdempotencyKey(
                            origin.version(), now, origin.isRetry(), origin.clientId(), origin.startMillis()));
            calls.call(key, action, now + timeout.toNanos(), localOrigin, callback);
        }
    }

    private void beforeChange(Key key, Ring ring) {
        if (profile == SimulationProfile.OLD_MARKS) {
            SuddenEvictions.evictBehindPurgeBoundary(key, ring, environment);
        }
        mutation.beforeChange(key, engine.shardOf(key).quorum().context());
    }

    @Override
    public void changeInTransaction(
            Key key, RegisterAction action, Duration timeout, Consumer<RegisterOperation.Result> callback) {
        transact(
                List.of(key),
                timeout,
                AtomicCalls.transaction(key, action, engine.clock()),
                outcome -> callback.accept(AtomicCalls.result(outcome)));
    }

    @Override
    public void get(Key key, Duration timeout, Consumer<RegisterOperation.Result> callback) {
        if (engine.ring() == null || isStopping) {
            callback.accept(new RegisterOperation.NotDone("not served"));
        } else {
            calls.get(key, monotonicNanos() + timeout.toNanos(), callback);
        }
    }

    @Override
    public void getAll(List<Key> keys, Duration timeout, Consumer<CasOutcome<List<Cell>>> callback) {
        if (engine.ring() == null || isStopping) {
            callback.accept(new CasOutcome.Failed<>(new Failure.Unavailable(0, 1)));
        } else {
            new SimulatedMultiKeyRead(this, mutation, keys, timeout, callback).continueFrom(0);
        }
    }

    @Override
    public <R> void transact(
            List<Key> keys, Duration timeout, TransactionFunction<R> function, Consumer<CasOutcome<R>> callback) {
        long deadlineNanos = monotonicNanos() + timeout.toNanos();
        transact(keys, timeout, () -> deadlineNanos - monotonicNanos() > 0, function, callback);
    }

    <R> void transact(
            List<Key> keys,
            Duration timeout,
            Requester requester,
            TransactionFunction<R> function,
            Consumer<CasOutcome<R>> callback) {
        if (engine.ring() == null || isStopping) {
            callback.accept(new CasOutcome.Failed<>(new Failure.Unavailable(0, 1)));
        } else {
            long now = monotonicNanos();
            EngineShard shard = keys.isEmpty() ? engine.shards().getFirst() : engine.shardOf(keys.getFirst());
            shard.submit(
                    new AtomicRequest.Transaction<>(
                            keys,
                            Consistency.SERIAL,
                            now,
                            now + timeout.toNanos(),
                            mutation.mutateRequester(requester),
                            mutation.mutateTransaction(function)),
                    environment.shard(),
                    callback);
        }
    }

    @Override
    public void list(String cache, Duration timeout, Consumer<@Nullable List<Key>> callback) {
        if (engine.ring() == null) {
            callback.accept(null);
        } else {
            long deadlineNanos = environment.clock().monotonicNanos() + timeout.toNanos();
            list(cache, SlotSet.ALL, null, deadlineNanos, new ArrayList<>(), callback);
        }
    }

    /** Lists keys in small pages. */
    private void list(
            String cache,
            SlotSet slots,
            @Nullable Key after,
            long deadlineNanos,
            List<Key> found,
            Consumer<@Nullable List<Key>> callback) {
        if (slots.isEmpty()) {
            callback.accept(found);
            return;
        }
        Consistency level = mutation.mutateListingLevel(Consistency.QUORUM);
        KeysCall call = new KeysCall(cache, slots, after, KEYS_PER_PAGE, level, deadlineNanos, null);
        engine.keys(call, environment.shard(), outcome -> {
            switch (outcome) {
                case KeysOutcome.Failed ignored -> callback.accept(null);
                case KeysOutcome.ListedKeys page -> {
                    found.addAll(page.live());
                    list(cache, page.rest(), page.last(), deadlineNanos, found, callback);
                }
            }
        });
    }

    @Override
    public void countInCluster(String cache, Duration timeout, LongConsumer callback) {
        if (engine.ring() == null) {
            callback.accept(-1);
            return;
        }
        long deadlineNanos = environment.clock().monotonicNanos() + timeout.toNanos();
        CountCall call = new CountCall(
                cache,
                SlotSet.ALL,
                mutation.mutateListingLevel(Consistency.QUORUM),
                deadlineNanos,
                () -> true,
                WaitRecorder.NONE);
        engine.countKeys(call, environment.shard(), outcome -> {
            switch (outcome) {
                case CountOutcome.Failed ignored -> callback.accept(-1);
                case CountOutcome.Counted counted -> callback.accept(counted.keys());
            }
        });
    }

    @Override
    public void loadIntoClientCache(Key key, Duration timeout) {
        if (engine.ring() != null && !isStopping) {
            clientCache.load(key, timeout);
        }
    }

    @Override
    public Operation.@Nullable Read clientCachedValue(Key key) {
        return clientCache.get(key);
    }

    @Override
    public void count(String cache, LongConsumer callback) {
        engine.keyCounts()
                .thenAccept(counts -> callback.accept(
                        counts.getOrDefault(cache, KeyCount.NONE).keys()));
    }

    @Override
    public void stop(Runnable callback) {
        isStopping = true;
        environment.control().run(() -> {
            withMembership(Membership::announceShutdown);
            if (redis == null) {
                drain(callback);
            } else {
                redis.drain(() -> drain(callback));
            }
        });
    }

    /** Waits for the requests in flight, and stores hints for the writes that replicas have not acknowledged. */
    private void drain(Runnable callback) {
        Loop control = environment.control();
        Runnable finish = () -> {
            withMembership(Membership::stop);
            callback.run();
        };
        EngineShard.queryAll(engine.shards(), shard -> {
                    shard.stopSweepers();
                    return shard.quorum().pendingCalls();
                })
                .thenAcceptAsync(
                        pending -> {
                            if (pending.stream().allMatch(calls -> calls == 0)) {
                                engine.stopShards().thenRunAsync(finish, control);
                            } else {
                                control.timers().after(Duration.ofMillis(5), () -> drain(callback));
                            }
                        },
                        control);
    }

    /** Runs the action unless the world supplies the ring. */
    private void withMembership(Consumer<Membership> action) {
        if (plan != null) {
            action.accept(engine.membership());
        }
    }

    @Override
    public void finalizeUpgrade(Consumer<@Nullable String> callback) {
        engine.finalizeUpgrade((ring, rejection) -> callback.accept(rejection));
    }

    @Override
    public void receive(NodeId from, Message message) {
        if (message.sinceVersion() > build.versions().newest()) {
            build.onUnreadable().accept(message);
            return;
        }
        requireNoDamage(engine.store());
        boolean isOfTransaction = Envelopes.isOfTransaction(message);
        Envelopes.map(message, part -> part instanceof PeerRequest it ? intercept(from, it, isOfTransaction) : part)
                .forEach(it -> dispatch(from, it));
    }

    private void dispatch(NodeId from, Message message) {
        switch (message) {
            case TransactionMessage it -> transactionInbox.receive(from, it);
            case SyncRequest request -> {
                SyncRequest served =
                        engine.ring() == null ? null : mutation.mutateSyncRequest(request, from, environment);
                if (served != null) {
                    engine.receive(from, served);
                }
            }
            case ClientRequest request -> {
                Consumer<ClientReply> reply =
                        response -> environment.network().send(from, mutation.mutateClientReply(response));
                if (engine.ring() == null || isStopping) {
                    reply.accept(unavailableReply(request));
                } else {
                    if (request instanceof ClientRequest.OneKey oneKey) {
                        beforeChange(oneKey.key(), Objects.requireNonNull(engine.ring()));
                    }
                    currentRequest = request;
                    engine.call(
                            mutation.mutateClientRequest(request, environment),
                            environment.clock().monotonicNanos(),
                            environment.shard(),
                            reply);
                    currentRequest = null;
                }
            }
            case TrackingMessage.Changes report -> {
                deliverReport(from, report);
                if (mutation.trustsSingleReport()) {
                    List.copyOf(reports.keySet()).forEach(node -> deliverReport(node, report));
                }
            }
            case ClockMessage.Reading reading ->
                engine.receive(from, mutation.mutateClockReading(reading, environment.clock()));
            case RingMessage ringMessage when engine.ring() != null -> deliver(from, ringMessage);
            default -> engine.receive(from, message);
        }
    }

    private void deliver(NodeId from, RingMessage message) {
        Ring ring = Objects.requireNonNull(engine.ring());
        engine.receive(
                mutation.mutateSender(from, message, ring),
                message instanceof RingMessage.Decided decided
                        ? new RingMessage.Decided(
                                decided.id(), mutation.mutateDecidedRing(decided.ring(), ring, environment.id()))
                        : message);
    }

    /** Returns a peer's request as the engine receives it, or null if the engine must not receive it now. */
    private @Nullable PeerRequest intercept(NodeId from, PeerRequest request, boolean isOfTransaction) {
        Ring ring = engine.ring();
        if (ring == null) {
            return request;
        }
        if (isOfTransaction) {
            return mutation.mutatePeerRequest(request, new Rings());
        }
        if (profile == SimulationProfile.YOUNG_MARKS && request instanceof PeerRequest.Accept accept) {
            SuddenEvictions.evictDuringAccept(accept, ring, environment, () -> {
                PeerRequest admitted = admit(from, accept);
                if (admitted != null) {
                    engine.receive(from, admitted);
                }
            });
            return null;
        }
        return admit(from, request);
    }

    /** Applies the mutant to a request, and records it as pending. Returns null if the mutant has handled it. */
    private @Nullable PeerRequest admit(NodeId from, PeerRequest request) {
        if (mutation.intercepts(request, engine.store().shard(0))) {
            return null;
        }
        pendingRequests.put(new RequestId(from, request.id()), request);
        if (mutation.endsBackupPause(request)) {
            engine.shardOf(request.key()).quorum().backupPause().end();
        }
        return mutation.mutatePeerRequest(request, new Rings());
    }

    private void deliverReport(NodeId from, TrackingMessage.Changes report) {
        TrackingMessage.Changes mutated = mutation.mutateReport(reports.get(from), report);
        reports.put(from, mutated);
        engine.receive(from, mutated);
    }

    /** Provides this node's current ring. */
    private final class Rings implements RingSource {
        @Override
        public Ring current() {
            return Objects.requireNonNull(engine.ring());
        }

        @Override
        public void fetchNewerFrom(NodeId node) {}
    }
}
