package io.murmur.scenarios;

import io.murmur.antientropy.SyncSettings;
import io.murmur.cache.eviction.CacheUse;
import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Hints;
import io.murmur.cluster.Liveness;
import io.murmur.cluster.Loop;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.ClockMessage;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineEnvironment;
import io.murmur.engine.EngineSettings;
import io.murmur.engine.EngineShard;
import io.murmur.engine.Interception;
import io.murmur.engine.KeyCount;
import io.murmur.engine.Membership;
import io.murmur.engine.MembershipListener;
import io.murmur.gossip.GossipSettings;
import io.murmur.handoff.HintSettings;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.protocol.Origin;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.read.KeysCall;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Operation;
import io.murmur.simulation.ProcessFactory;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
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
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Node of one to three shards in a simulated world: the {@link Engine} that ships. With a plan it finds the others and agrees on rings; without one it goes by
 * the ring and the liveness that the world tells it.
 */
final class MurmurProcess implements SimulatedProcess {

    /** So small that a run of a few hundred writes sees many segments, flushes and merges. */
    private static final int FEW_BYTES = 4_000;

    private static final int MAX_SHARDS = 3;

    private static final int KEYS_A_PAGE = 3;

    private final NodeEnvironment environment;
    private final PlantedBug bug;
    private final Memory memory;
    private final Caches caches;
    private final Caches quorumCaches;
    private final ChangeScenario.@Nullable Plan plan;
    private final int shards;
    private final boolean isPurgedOften;
    private final long syncBytesPerSecond;
    private final int laziestMillis;
    private final Engine engine;
    private final AtomicCalls calls;
    private final KeptValues kept;

    /** Whose requests are being served; some never are, for their coordinator has given up. */
    private final Map<Asked, PeerRequest> asked = new HashMap<>();

    /** The last report of each node, with the bug in it. */
    private final Map<NodeId, TrackingMessage.Changes> reports = new HashMap<>();

    private record Asked(NodeId from, long id) {}

    private boolean hasBegun;
    private boolean isStopping;
    private @Nullable ClientRequest coordinated;

    private MurmurProcess(NodeEnvironment given, PlantedBug bug, Memory memory, ChangeScenario.@Nullable Plan plan)
            throws IOException {
        this(given, bug, memory, plan, memory.caches(bug));
    }

    /** Starts a node that has the given caches in its configuration. */
    MurmurProcess(
            NodeEnvironment given,
            PlantedBug bug,
            Memory memory,
            ChangeScenario.@Nullable Plan plan,
            Map<String, CacheSettings> configured)
            throws IOException {
        this.memory = memory;
        this.caches = Caches.of(configured);
        this.quorumCaches = bug.inCaches(caches);
        this.bug = bug;
        this.plan = plan;
        this.environment = bug.inEnvironment(given.withNetwork((to, message) -> send(given, to, message)), this);
        this.laziestMillis = plan != null && environment.random().nextInt(3) == 0 ? 8_000 : 20;
        this.isPurgedOften = environment.random().nextInt(4) == 0;
        this.syncBytesPerSecond = 20_000L + environment.random().nextInt(500_000);
        int drawn = 1 + environment.random().nextInt(MAX_SHARDS);
        // Planted mistakes look at what is under way on one thread.
        this.shards = bug == PlantedBug.NONE ? drawn : 1;
        this.engine = Engine.open(settings(), environment(), new Planted(), new Told());
        requireNoDamage(engine.store());
        this.calls = new AtomicCalls(engine, environment, memory == Memory.YOUNG_MARKS);
        this.kept = new KeptValues(engine, environment);
        engine.start(
                member -> new EndpointAttributes(member, 0, 0, EndpointStatus.UP, EndpointLoad.NONE, "simulated", 1));
        if (plan == null) {
            begins();
        }
    }

    /** Returns the engine, for scenarios that call it directly. */
    Engine engine() {
        return engine;
    }

    long monotonicNanos() {
        return environment.clock().monotonicNanos();
    }

    private EngineEnvironment environment() {
        Liveness liveness = node -> environment.liveness().isAlive(node) && !isConvicted(node);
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
                        .map(loop -> new EngineEnvironment.OfShard(
                                new KnowingLoop(loop), environment.network(), liveness, environment.random()))
                        .toList(),
                new EngineEnvironment.OfControl(
                        environment.control(),
                        environment.network(),
                        environment.random(),
                        this::otherSeeds,
                        node -> environment.liveness().isAlive(node),
                        plan == null ? environment.ring() : null));
    }

    /** A shard's loop that knows, when it is handed a client's request by another shard, which one it then coordinates. */
    private final class KnowingLoop implements Loop {
        private final Loop loop;

        KnowingLoop(Loop loop) {
            this.loop = loop;
        }

        @Override
        public void execute(Runnable task) {
            ClientRequest handed = coordinated;
            loop.execute(
                    handed == null
                            ? task
                            : () -> {
                                coordinated = handed;
                                task.run();
                                coordinated = null;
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
        return plan != null && engine.membership().isConvicted(node);
    }

    @Override
    public void connected(NodeId node) {
        if (plan != null && bug.isNoticed(node)) {
            environment.control().execute(() -> engine.connected(node));
        }
    }

    private void send(NodeEnvironment given, NodeId to, Message message) {
        PeerRequest request = message instanceof PeerReply reply ? asked.remove(new Asked(to, reply.id())) : null;
        if (request != null && message instanceof PeerReply reply) {
            Storage storage = engine.store().shard(engine.shardOf(request.key()).index());
            bug.inReply(request, reply, storage, altered -> given.network().send(to, altered));
        } else {
            given.network().send(to, message);
        }
    }

    /** It has a ring for the first time. */
    private void begins() {
        if (!hasBegun) {
            hasBegun = true;
            for (EngineShard shard : engine.shards()) {
                bug.atStart(engine.store().purgeBoundaries(shard.index()), memory.purgeAfter(), environment);
            }
        }
    }

    private static void requireNoDamage(ReplicaStore store) {
        if (!store.damage().isEmpty()) {
            throw new IllegalStateException("no file is ever damaged here, yet the store says: " + store.damage());
        }
    }

    /** Looks on between the engine's parts, and plants the bug there. */
    private final class Planted implements Interception {

        @Override
        public Clock clock(Clock clock) {
            return bug.inClock(clock, environment.clock());
        }

        @Override
        public Storage storage(Storage storage) {
            return new ArrivalOrder(bug.inStorage(
                    storage, slot -> engine.store().purgeBoundaries(0).of(slot)));
        }

        @Override
        public RingSource rings(RingSource rings) {
            return bug.inRings(rings, () -> coordinated);
        }

        @Override
        public Hints hints(Hints hints) {
            return bug.inHints(memory.hints(hints));
        }

        @Override
        public CellObserver observer(CellObserver observer) {
            return bug.inObserver(observer);
        }

        /** Catch-ups take their time to begin, so that partitions move for a while though they hold little. */
        @Override
        public PartitionSyncs syncs(PartitionSyncs syncs) {
            return bug.inSyncs(
                    (int partition, Consumer<@Nullable String> then) -> {
                        Lazy lazy = new Lazy();
                        environment
                                .control()
                                .timers()
                                .after(Duration.ofMillis(environment.random().nextInt(laziestMillis)), () -> {
                                    if (!lazy.isCancelled) {
                                        lazy.begun = syncs.catchUp(partition, then);
                                    }
                                });
                        return lazy;
                    },
                    environment);
        }

        @Override
        public boolean hasRounds() {
            return memory.hasRounds();
        }
    }

    private static final class Lazy implements PartitionSyncs.Handle {
        private PartitionSyncs.@Nullable Handle begun;
        private boolean isCancelled;

        @Override
        public void cancel() {
            isCancelled = true;
            if (begun != null) {
                begun.cancel();
            }
        }
    }

    private final class Told implements MembershipListener {
        @Override
        public void adopted(Ring next) {
            begins();
        }

        @Override
        public void addressesChanged() {}

        @Override
        public void awaits(String what) {}

        @Override
        public void copied(String why) {}

        @Override
        public void refused(String why) {}

        @Override
        public void generationRaised(long generation) {}
    }

    static ProcessFactory with(PlantedBug bug, Memory memory) {
        return environment -> new MurmurProcess(environment, bug, memory, null);
    }

    static ChangeScenario.ClusterFactory changing(PlantedBug bug, Memory memory) {
        return (environment, plan) -> new MurmurProcess(environment, bug, memory, plan);
    }

    /** Longer than clients wait: how long calls take is up to these. */
    private static final Duration LONGEST_CALL = Duration.ofSeconds(20);

    /** So that rounds, and what they let be forgotten, come in the midst of everything. */
    private static final Duration OFTEN = Duration.ofSeconds(6);

    private static final Duration SELDOM = Duration.ofSeconds(15);

    private EngineSettings settings() {
        Membership.Settings membership = membership();
        return new EngineSettings(
                membership.self(),
                membership,
                store(membership.partitions()),
                index -> QuorumSettings.of(quorumCaches, index)
                        .withForgottenAfter(memory.purgeAfter())
                        .withTimeouts(LONGEST_CALL)
                        .withShards(shards),
                this::hints,
                this::slowSync,
                true,
                LONGEST_CALL,
                // Few keys change here; they come with their values all the same.
                0);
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
                    0,
                    1,
                    ring.partitions(),
                    ring.replicas(),
                    Map.of(),
                    true,
                    "",
                    caches,
                    GossipSettings.DEFAULT);
        }
        return new Membership.Settings(
                known.self(),
                // Milliseconds, since a simulated node may live for less than a second; a clock that is set back is
                // made up for by the others.
                environment.clock().wallMillis(),
                known.seeds().contains(environment.id()),
                otherSeeds().size(),
                known.initialNodes(),
                known.partitions(),
                known.replicas(),
                bug.inFixedSettings(Map.of("hint-window", memory.hintWindow().toString())),
                true,
                known.replaces() == null ? "" : known.replaces().toString(),
                caches,
                GossipSettings.DEFAULT);
    }

    private StoreSettings store(int partitions) {
        IntUnaryOperator shardOfSlot = slot -> slot / (Slots.COUNT / partitions) % shards;
        StoreSettings usual = StoreSettings.of(shards, shardOfSlot);
        return new StoreSettings(
                shards,
                shardOfSlot,
                FEW_BYTES,
                usual.rowCacheBytes(),
                FEW_BYTES,
                4,
                usual.syncInterval(),
                usual.maxPendingBytes(),
                usual.freeDiskFloor(),
                Duration.ofSeconds(isPurgedOften ? 2 : 20));
    }

    private HintSettings hints(int index) {
        HintSettings usual = HintSettings.of(index, shards);
        return new HintSettings(
                index,
                shards,
                bug.inHintWindow(memory.hintWindow()),
                FEW_BYTES,
                usual.hintsPerSecondToTheLiving(),
                usual.bytesPerSecondToTheLiving(),
                usual.bounds(),
                usual.handover());
    }

    /** So slow that a partition is moving for a while, in pages of few entries. */
    private SyncSettings slowSync(int index) {
        return new SyncSettings(
                index,
                shards,
                syncBytesPerSecond,
                1 << 10,
                Duration.ofSeconds(2),
                Duration.ofMillis(100),
                Duration.ofSeconds(5),
                16,
                64,
                isPurgedOften ? OFTEN : SELDOM,
                memory.purgeAfter(),
                caches::replicas);
    }

    @Override
    public @Nullable Ring ring() {
        return plan == null ? null : engine.ring();
    }

    @Override
    public Map<String, Long> counts() {
        return Map.of(
                "reads that joined a repair",
                engine.shards().stream()
                        .mapToLong(shard -> shard.quorum().statistics().repairsShared())
                        .sum(),
                "values evicted",
                engine.shards().stream()
                        .flatMap(shard -> shard.cache().uses().values().stream())
                        .mapToLong(CacheUse::evicted)
                        .sum());
    }

    @Override
    public Replica replica() {
        ReplicaStore store = engine.store();
        return new Replica(
                IntStream.range(0, shards).<Storage>mapToObj(store::shard).toList(), store.purgeBoundaries(0));
    }

    /** A real node does not let clients in before it has a ring, nor when it stops. */
    private static ClientReply notServed(ClientRequest request) {
        ClientReply.Result failed = new ClientReply.Failed(new Failure.Unavailable(0, 1));
        return switch (request) {
            case ClientRequest.GetAll all ->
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
            @Nullable Origin origin,
            Consumer<RegisterOperation.Result> then) {
        Ring ring = engine.ring();
        if (ring == null || isStopping) {
            then.accept(new RegisterOperation.NotDone("not served"));
        } else {
            if (memory == Memory.OLD_MARKS) {
                SuddenEvictions.behindThePurgeBoundary(key, ring, environment);
            }
            long now = environment.clock().monotonicNanos();
            Origin here = origin == null ? null : bug.inOrigin(new Origin(origin.version(), now, origin.again()));
            calls.call(key, action, now + timeout.toNanos(), here, then);
        }
    }

    @Override
    public void list(String cache, Duration timeout, Consumer<@Nullable List<Key>> then) {
        if (engine.ring() == null) {
            then.accept(null);
        } else {
            long deadlineNanos = environment.clock().monotonicNanos() + timeout.toNanos();
            list(cache, 0, null, deadlineNanos, new ArrayList<>(), then);
        }
    }

    /** A partition after the other, each in pages of a few keys. */
    private void list(
            String cache,
            int firstSlot,
            @Nullable Key after,
            long deadlineNanos,
            List<Key> found,
            Consumer<@Nullable List<Key>> then) {
        int partitions = Objects.requireNonNull(engine.ring()).partitions();
        int next = firstSlot + Slots.COUNT / partitions;
        KeysCall call = new KeysCall(
                cache, firstSlot, next - 1, after, KEYS_A_PAGE, bug.inListing(Level.QUORUM), deadlineNanos);
        engine.keys(call, environment.shard(), outcome -> {
            switch (outcome) {
                case KeysOutcome.Failed ignored -> then.accept(null);
                case KeysOutcome.Page page -> {
                    found.addAll(page.live());
                    if (page.last() != null) {
                        list(cache, firstSlot, page.last(), deadlineNanos, found, then);
                    } else if (next < Slots.COUNT) {
                        list(cache, next, null, deadlineNanos, found, then);
                    } else {
                        then.accept(found);
                    }
                }
            }
        });
    }

    @Override
    public void keep(Key key, Duration timeout) {
        if (engine.ring() != null && !isStopping) {
            kept.keep(key, timeout);
        }
    }

    @Override
    public Operation.@Nullable Read kept(Key key) {
        return kept.of(key);
    }

    @Override
    public void count(String cache, LongConsumer then) {
        engine.keyCounts()
                .thenAccept(counts ->
                        then.accept(counts.getOrDefault(cache, KeyCount.NONE).keys()));
    }

    @Override
    public void stop(Runnable then) {
        isStopping = true;
        engine.stop(then);
    }

    @Override
    public void receive(NodeId from, Message message) {
        requireNoDamage(engine.store());
        switch (message) {
            case PeerRequest request -> {
                Ring ring = engine.ring();
                if (ring != null && memory == Memory.YOUNG_MARKS && request instanceof PeerRequest.Accept accept) {
                    SuddenEvictions.belowAPromise(accept, ring, environment, () -> serve(from, accept));
                } else if (ring != null) {
                    serve(from, request);
                }
            }
            case StoreWrites batch when engine.ring() != null -> serve(from, batch);
            case SyncRequest request -> {
                SyncRequest served = engine.ring() == null ? null : bug.inSyncRequest(request, from, environment);
                if (served != null) {
                    engine.receive(from, served);
                }
            }
            case ClientRequest request -> {
                Consumer<ClientReply> reply = answer -> environment.network().send(from, bug.inAnswer(answer));
                if (engine.ring() == null || isStopping) {
                    reply.accept(notServed(request));
                } else {
                    coordinated = request;
                    engine.call(
                            bug.inRequest(request, environment),
                            environment.clock().monotonicNanos(),
                            environment.shard(),
                            reply);
                    coordinated = null;
                }
            }
            case TrackingMessage.Changes report -> {
                takeReport(from, report);
                if (bug.isOneReportOfAll()) {
                    List.copyOf(reports.keySet()).forEach(node -> takeReport(node, report));
                }
            }
            case ClockMessage.Reading reading -> engine.receive(from, bug.inReading(reading, environment.clock()));
            default -> engine.receive(from, message);
        }
    }

    private void serve(NodeId from, PeerRequest request) {
        if (!bug.serves(request, engine.store().shard(0))) {
            asked.put(new Asked(from, request.id()), request);
            engine.receive(from, bug.inPeerRequest(request, new Rings()));
        }
    }

    private void serve(NodeId from, StoreWrites batch) {
        List<PeerRequest.Write> writes = new ArrayList<>();
        for (PeerRequest.Write write : batch.writes()) {
            asked.put(new Asked(from, write.id()), write);
            writes.add((PeerRequest.Write) bug.inPeerRequest(write, new Rings()));
        }
        engine.receive(from, new StoreWrites(batch.id(), batch.epoch(), batch.deadlineNanos(), writes));
    }

    private void takeReport(NodeId from, TrackingMessage.Changes report) {
        TrackingMessage.Changes taken = bug.inReport(reports.get(from), report);
        reports.put(from, taken);
        engine.receive(from, taken);
    }

    /** As this node sees them. */
    private final class Rings implements RingSource {
        @Override
        public Ring current() {
            return Objects.requireNonNull(engine.ring());
        }

        @Override
        public void newerAt(NodeId node) {}
    }
}
