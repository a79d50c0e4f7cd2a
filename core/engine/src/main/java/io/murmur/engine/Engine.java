package io.murmur.engine;

import io.murmur.antientropy.BootstrapTask;
import io.murmur.cache.eviction.BudgetShares;
import io.murmur.cache.feed.ChangeJournals;
import io.murmur.cache.feed.ChangeTracker;
import io.murmur.cluster.ClockStatus;
import io.murmur.cluster.Fatal;
import io.murmur.cluster.Loop;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.ClockMessage;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.PubSubMessage;
import io.murmur.cluster.message.RingMessage;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.WritesStored;
import io.murmur.engine.EngineEnvironment.OfControl;
import io.murmur.engine.clock.ClockMonitor;
import io.murmur.membership.DiskRingStore;
import io.murmur.membership.PartitionSyncs;
import io.murmur.membership.RingConsensus;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.read.KeysCall;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whole Murmur node on ports: storage, coordinators and replicas, hints, anti-entropy, gossip and the ring, put together. It has no socket, thread, file or
 * clock of its own, so the process and the simulator run the same. Its methods may be called from any thread, where nothing else is said.
 */
public final class Engine implements Receiver {

    private static final Logger LOG = LoggerFactory.getLogger(Engine.class);

    /** So often is looked whether calls on their way have ended. */
    private static final Duration LOOK_AGAIN = Duration.ofMillis(5);

    private final EngineSettings settings;
    private final Loop control;
    private final Fatal fatal;
    private final MembershipListener listener;
    private final ClockMonitor clocks;
    private final Clock clock;
    private final ReplicaStore store;
    private final List<EngineShard> shards = new ArrayList<>();
    private final ShardRouter router;
    private final KeyCensus census;
    private final @Nullable Membership membership;
    private final RingSource rings;
    private final ChangeTracker changes;
    private final ChangeJournals journals;
    private volatile @Nullable Ring ring;
    private volatile BiConsumer<NodeId, PubSubMessage> pubSubListener = (from, message) -> {};

    private Engine(
            EngineSettings settings,
            EngineEnvironment environment,
            Interception interception,
            MembershipListener listener)
            throws IOException {
        this.settings = settings;
        this.listener = listener;
        this.fatal = environment.fatal();
        this.control = environment.control().loop();
        DiskRingStore ringStore = new DiskRingStore(environment.disk(), environment.reads(), control, fatal);
        Ring kept = environment.control().ring() == null ? RingConsensus.storedRing(ringStore) : null;
        check(kept);
        this.clocks = clockMonitor(environment);
        this.clock = interception.clock(clocks.clock());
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
        this.rings = environment.control().ring() == null ? new AgreedRing() : given(environment.control());
        this.router = new ShardRouter(shards, settings.store().shardOfSlot(), this::ring);
        this.changes = tracker(environment, false);
        this.journals = new ChangeJournals(
                clock,
                control.timers(),
                environment.control().random(),
                settings.membership().caches(),
                () -> tracker(environment, true),
                settings.keysWorthAReport());
        this.census = new KeyCensus(settings.self().id(), clock, shards, this::ring);
        BudgetShares shares = new BudgetShares();
        for (int index = 0; index < environment.shards().size(); index++) {
            shards.add(new EngineShard(index, settings, environment, interception, rings, clocks, shares, store));
        }
        this.membership =
                environment.control().ring() == null ? membership(environment, interception, ringStore) : null;

        if (kept != null) {
            settings.membership().caches().adopt(kept);
        }
        this.ring = kept;
    }

    private ClockMonitor clockMonitor(EngineEnvironment environment) {
        return new ClockMonitor(
                new ClockMonitor.Environment(
                        settings.self().id(),
                        environment.clock(),
                        control,
                        environment.control().network(),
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

    private ChangeTracker tracker(EngineEnvironment environment, boolean isForFollowers) {
        return new ChangeTracker(
                settings.self().id(),
                clock,
                control.timers(),
                environment.control().network(),
                environment.control().random(),
                this::ring,
                this::isAway,
                settings.membership().caches(),
                isForFollowers);
    }

    /** Refuses to start if the settings conflict with the stored ring. */
    private void check(@Nullable Ring kept) throws IOException {
        String conflict = kept == null ? null : settings.membership().conflictWith(kept);
        if (conflict != null) {
            throw new IOException(conflict);
        }
    }

    /**
     * Opens a node: recovers what its disk holds. Blocks; nothing else may use the disk from now on.
     *
     * @param interception {@link Interception#NONE}, but in tests
     * @param listener told on the control thread
     * @throws IOException when the disk cannot be had, or the stored ring is damaged or conflicts with the settings; the message says what to do
     */
    public static Engine open(
            EngineSettings settings,
            EngineEnvironment environment,
            Interception interception,
            MembershipListener listener)
            throws IOException {
        return new Engine(settings, environment, interception, listener);
    }

    private Membership membership(EngineEnvironment environment, Interception interception, DiskRingStore ringStore)
            throws IOException {
        OfControl world = environment.control();
        return new Membership(
                new Membership.Environment(
                        environment.clock(),
                        control.timers(),
                        world.network(),
                        world.random(),
                        ringStore,
                        interception.syncs(this::catchUp),
                        world.seeds(),
                        world.connected()),
                settings.membership(),
                new Adoption());
    }

    // ---- life

    /**
     * Begins to take part in the cluster. On the control thread.
     *
     * @param attributes what the others are told of this node
     * @throws IOException when what was asked of a former life cannot be read
     */
    public void start(Function<Member, EndpointAttributes> attributes) throws IOException {
        if (membership == null) {
            tellShards();
        } else {
            membership.start(attributes);
        }
    }

    /**
     * Ends this node's part in the cluster in order: tells the others, waits for calls on their way, and leaves what owners still miss to them as hints.
     *
     * @param then run once nothing more is to be written
     */
    public void stop(Runnable then) {
        control.run(() -> {
            if (membership != null) {
                membership.farewell();
            }
            drain(then);
        });
    }

    private void drain(Runnable then) {
        EngineShard.askEach(shards, shard -> shard.quorum().pendingCalls())
                .thenAcceptAsync(
                        pending -> {
                            if (pending.stream().allMatch(calls -> calls == 0)) {
                                stopShards()
                                        .thenRunAsync(
                                                () -> {
                                                    if (membership != null) {
                                                        membership.stop();
                                                    }
                                                    then.run();
                                                },
                                                control);
                            } else {
                                control.timers().after(LOOK_AGAIN, () -> drain(then));
                            }
                        },
                        control);
    }

    /** Ends the shards' work: what owners still miss is left to them as hints. Completes when those are durable. */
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

    /** Returns the ring that this node goes by; null while there is none. */
    public @Nullable Ring ring() {
        return membership == null ? rings.current() : ring;
    }

    /** The ring that the nodes have agreed on. */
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
        public void newerAt(NodeId node) {
            control.execute(() -> membership().newerAt(node));
        }
    }

    private static RingSource given(OfControl world) {
        return new RingSource() {
            @Override
            public Ring current() {
                return Objects.requireNonNull(world.ring()).get();
            }

            @Override
            public void newerAt(NodeId node) {}
        };
    }

    /** Hands each new ring on to the shards, behind the listener. */
    private final class Adoption implements MembershipListener {
        @Override
        public void adopted(Ring next) {
            String conflict = settings.membership().conflictWith(next);
            if (conflict != null) {
                membership().stop();
                refused(conflict);
                fatal.stop(conflict, new SettingsConflictException());
                return;
            }
            settings.membership().caches().adopt(next);
            ring = next;
            listener.adopted(next);
            tellShards();
        }

        @Override
        public void addressesChanged() {
            listener.addressesChanged();
        }

        @Override
        public void awaits(String what) {
            listener.awaits(what);
        }

        @Override
        public void copied(String why) {
            listener.copied(why);
        }

        @Override
        public void refused(String why) {
            listener.refused(why);
        }

        @Override
        public void generationRaised(long generation) {
            listener.generationRaised(generation);
        }
    }

    /** Has no stack trace, because it reports an error in the configuration. */
    private static final class SettingsConflictException extends Exception {
        private static final long serialVersionUID = 1L;

        SettingsConflictException() {
            super("see 'Cluster-wide settings' in docs/operations.md", null, false, false);
        }
    }

    private void tellShards() {
        for (EngineShard shard : shards) {
            shard.loop().run(shard::ringChanged);
        }
        clocks.ringChanged(rings.current());
    }

    /** Catches up on the shard that owns the partition, and answers on the control thread. */
    private PartitionSyncs.Handle catchUp(int partition, Consumer<@Nullable String> then) {
        EngineShard shard = shards.get(partition % shards.size());
        ShardBootstrap handle = new ShardBootstrap(shard.loop());
        shard.loop()
                .execute(() -> handle.begin(shard.sync().catchUp(partition, outcome -> {
                    String failure = ShardBootstrap.failure(outcome);
                    control.execute(() -> then.accept(failure));
                })));
        return handle;
    }

    private boolean isAway(NodeId node) {
        return membership != null && membership.isConvicted(node);
    }

    /** Returns what this node knows of the others. For the control thread alone. */
    public Membership membership() {
        if (membership == null) {
            throw new IllegalStateException("this node is told its ring");
        }
        return membership;
    }

    /** Reads what the control thread knows; completes there. */
    public <T> CompletableFuture<T> look(Function<ClusterView, T> question) {
        return CompletableFuture.supplyAsync(() -> question.apply(membership().view()), control::run);
    }

    /** Has the ring changed; answers on the control thread with the ring in which the change has begun, or with why not. */
    public void change(RingChange change, BiConsumer<@Nullable Ring, @Nullable String> then) {
        control.run(() -> membership().change(change, then));
    }

    /** Has the caches changed; answers on the control thread with a ring that has the change, or with why there is none. */
    public void change(CacheChange change, BiConsumer<@Nullable Ring, @Nullable String> then) {
        control.run(() -> membership().change(change, then));
    }

    // ---- what comes in

    /** Sets the listener for pub/sub messages of other nodes. It is called on the thread that calls {@link #receive}. */
    public void onPubSub(BiConsumer<NodeId, PubSubMessage> listener) {
        pubSubListener = listener;
    }

    /** Reports that a connection to a node has been opened. Call it on the control thread. */
    public void connected(NodeId node) {
        clocks.connected(node);
        if (membership != null) {
            membership.connected(node);
        }
    }

    @Override
    public void receive(NodeId from, Message message) {
        switch (message) {
            case PeerRequest request -> {
                if (ring() != null) {
                    EngineShard shard = router.shardOf(request.key());
                    shard.loop().run(() -> shard.quorum().receive(from, request));
                }
            }
            case PeerReply reply -> toAsker(from, reply);
            case StoreWrites request -> {
                if (ring() != null) {
                    router.store(from, request);
                }
            }
            case WritesStored reply -> toAsker(from, reply);
            case CompareDigests request -> {
                if (ring() != null) {
                    router.compare(from, request);
                }
            }
            case DigestsCompared reply -> toAsker(from, reply);
            case SyncRequest request -> {
                if (ring() != null) {
                    EngineShard shard = shards.get(request.partition() % shards.size());
                    shard.loop().run(() -> shard.sync().receive(from, request));
                }
            }
            case SyncReply reply -> toAsker(from, reply);
            case TrackingMessage.Track track -> {
                if (ring() != null) {
                    shards.forEach(shard -> shard.loop().run(() -> shard.cache().track(from, track)));
                }
            }
            case TrackingMessage.Changes report ->
                control.run(() -> {
                    changes.receive(from, report);
                    journals.receive(from, report);
                });
            case GossipMessage rumour -> control.run(() -> membership().receive(from, rumour));
            case ClockMessage time -> control.run(() -> clocks.receive(from, time));
            case RingMessage about -> control.run(() -> membership().receive(from, about));
            case ClientRequest ignored -> LOG.error("a client's request from a node: {}", message);
            case PubSubMessage pubSub -> pubSubListener.accept(from, pubSub);
            case ClientReply ignored -> LOG.error("a client's reply from a node: {}", message);
            case Handshake ignored -> LOG.error("a greeting behind the first: {}", message);
            default -> throw new IllegalStateException("unexpected: " + message);
        }
    }

    /** The low 8 bits of a request's id are the shard that asked. */
    private void toAsker(NodeId from, Message.Reply reply) {
        int index = (int) (reply.id() & 0xFF);
        if (index < shards.size()) {
            EngineShard shard = shards.get(index);
            shard.loop().run(() -> shard.receive(from, reply));
        }
    }

    @Override
    public void call(ClientRequest request, long sinceNanos, Executor home, Consumer<ClientReply> reply) {
        if (request instanceof ClientRequest.GetChanges asked) {
            control.run(() -> journals.answer(asked, result -> {
                Ring now = ring();
                ClientReply answer = new ClientReply.One(asked.id(), now == null ? 0 : now.epoch(), result);
                home.execute(() -> reply.accept(answer));
            }));
        } else {
            router.call(request, sinceNanos, home, reply);
        }
    }

    @Override
    public void expect(List<Key> keys) {
        router.expect(keys);
    }

    /** Changes a key atomically; see {@link QuorumShard#change}. The outcome is told on the caller's thread, its home. */
    public <R> void change(
            Key key,
            long sinceNanos,
            long deadlineNanos,
            ChangeFunction<R> change,
            Executor home,
            Consumer<CasOutcome<R>> then) {
        router.shardOf(key).change(key, sinceNanos, deadlineNanos, change, home, then);
    }

    /**
     * Lists keys of one slot's shard; see {@link QuorumShard#keys}.
     *
     * @param home the caller's thread, on which the outcome is told
     */
    public void keys(KeysCall call, Executor home, Consumer<KeysOutcome> then) {
        router.keys(call, home, then);
    }

    /** Does something with what tells of changes to keys whose values clients of this node keep; on the control thread. */
    public void withChangeTracker(Consumer<ChangeTracker> what) {
        control.run(() -> what.accept(changes));
    }

    /** Asks what each owner of a key holds; told on the thread of its shard. */
    public void copies(Key key, int replicas, Consumer<KeyReplicas.Seen> then) {
        router.copies(key, replicas, then);
    }

    // ---- for those who look

    /** Returns the cluster time, which versions and expiry times refer to. */
    public Clock clock() {
        return clock;
    }

    /** Returns how this node's system clock compares with those of its peers. */
    public ClockStatus clockStatus() {
        return clocks.status();
    }

    /** Counts the keys that this node itself holds, by cache; completes on any thread. */
    public CompletableFuture<Map<String, KeyCount>> keyCounts() {
        return census.counts();
    }

    /** Returns the shard that a key belongs to. */
    public EngineShard shardOf(Key key) {
        return router.shardOf(key);
    }

    /** Returns all shards, by their number. */
    public List<EngineShard> shards() {
        return List.copyOf(shards);
    }

    /** Returns the storage of all shards. */
    public ReplicaStore store() {
        return store;
    }

    /** Lets the control thread cancel the catch-up of one partition. Only {@link #cancel} runs outside the shard's thread. */
    private static final class ShardBootstrap implements PartitionSyncs.Handle {

        private final Loop shard;
        private boolean isCancelled;
        private @Nullable BootstrapTask begun;

        ShardBootstrap(Loop shard) {
            this.shard = shard;
        }

        void begin(BootstrapTask catchUp) {
            begun = catchUp;
            if (isCancelled) {
                catchUp.cancel();
            }
        }

        @Override
        public void cancel() {
            shard.execute(() -> {
                isCancelled = true;
                if (begun != null) {
                    begun.cancel();
                }
            });
        }

        /** What a catch-up's end means to membership: null when all is there, else why not. */
        static @Nullable String failure(BootstrapTask.Outcome outcome) {
            return switch (outcome) {
                case BootstrapTask.CaughtUp ignored -> null;
                case BootstrapTask.Failed failed -> failed.reason();
            };
        }
    }
}
