package io.murmur.engine;

import io.murmur.antientropy.OwnReplica;
import io.murmur.antientropy.SyncEnvironment;
import io.murmur.antientropy.SyncShard;
import io.murmur.cache.CacheShard;
import io.murmur.cache.eviction.BudgetShares;
import io.murmur.cache.eviction.CacheUse;
import io.murmur.cluster.ClockStatus;
import io.murmur.cluster.Hints;
import io.murmur.cluster.Liveness;
import io.murmur.cluster.Loop;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.engine.EngineEnvironment.OfShard;
import io.murmur.engine.Latencies.Operation;
import io.murmur.engine.clock.ClockMonitor;
import io.murmur.handoff.HintEnvironment;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.read.KeysCall;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.storage.ReplicaStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Part of a node with a thread of its own: coordinators and replica of the partitions p with p mod shards = its index, and what keeps them equal to
 * other owners' copies. Where nothing else is said, for its thread alone.
 */
public final class EngineShard {

    private static final int TIMED_OF = 16;

    private final int index;
    private final Loop loop;
    private final Liveness liveness;
    private final Clock clock;
    private final Storage storage;
    private final Latencies latencies = new Latencies();
    private final PeerCalls calls;
    private final QuorumShard quorum;
    private final CacheShard cache;
    private final SyncShard sync;
    private final ShardHints hints;
    private final KeyReplicas copies;
    private final boolean hasRounds;
    private boolean hasRing;
    private int coordinated;
    private long atOnceNanos;

    /** Assembles the storage, quorum, cache policies, hints and repair of the shard with this index. */
    EngineShard(
            int index,
            EngineSettings settings,
            EngineEnvironment environment,
            Interception interception,
            RingSource rings,
            ClockMonitor clocks,
            BudgetShares shares,
            ReplicaStore store) {
        OfShard world = environment.shards().get(index);
        NodeId self = settings.self().id();
        this.index = index;
        this.loop = world.loop();
        this.liveness = world.liveness();
        this.clock = interception.clock(clocks.clock());
        Clock retentionClock = interception.clock(clocks.retentionClock());
        this.storage = interception.storage(store.shard(index));
        this.calls = new PeerCalls(index, rings, world.random());
        this.hints = new ShardHints(
                new HintEnvironment(
                        self,
                        retentionClock,
                        world.loop().timers(),
                        world.network(),
                        calls,
                        world.liveness(),
                        world.random(),
                        rings,
                        environment.disk(),
                        environment.hints(),
                        world.loop(),
                        environment.fatal()),
                settings.hints().apply(index));
        QuorumEnvironment quorumEnvironment = new QuorumEnvironment(
                self,
                clock,
                world.loop().timers(),
                world.network(),
                calls,
                storage,
                world.liveness(),
                world.random(),
                interception.rings(rings),
                interception.hints(settings.keepsHints() ? hints : Hints.NONE));
        QuorumSettings quorumSettings = settings.quorum().apply(index);
        this.quorum =
                new QuorumShard(quorumEnvironment, quorumSettings, store.greatestTimestamp(), store.greatestPromise());
        quorum.clockGate().update(clocks.status());
        clocks.raiseHighWater(quorum.highWaterMillis());
        clocks.raiseHighWater(IntStream.range(0, Slots.COUNT)
                .mapToLong(store.purgeBoundaries(index)::of)
                .max()
                .orElseThrow());
        this.cache = new CacheShard(quorumEnvironment, quorumSettings, quorum, shares);
        this.sync = new SyncShard(
                new SyncEnvironment(
                        self,
                        retentionClock,
                        world.loop().timers(),
                        world.network(),
                        calls,
                        new OwnReplica(
                                storage,
                                store.purgeBoundaries(index),
                                store.rebuild(index),
                                quorum.promises(),
                                observer -> store.observe(
                                        index,
                                        interception
                                                .observer(observer)
                                                .and(cache.expiries())
                                                .and(quorum.decisionPause())
                                                .and(cache.changeReporter()))),
                        world.liveness(),
                        world.random(),
                        rings),
                settings.sync().apply(index),
                hints);
        this.copies = new KeyReplicas(
                new KeyReplicas.Environment(
                        environment.clock(), world.loop().timers(), world.network(), calls, world.liveness(), rings),
                settings.copiesTimeout());
        this.hasRounds = interception.hasRounds();
    }

    /** Returns this shard's number, from 0. From any thread. */
    public int index() {
        return index;
    }

    /**
     * Changes several keys of this shard together; see {@link QuorumShard#changeAll}. From any thread.
     *
     * @param home where the outcome is wanted
     */
    public <R> void changeAll(
            List<Key> keys,
            long sinceNanos,
            long deadlineNanos,
            GroupFunction<R> change,
            Executor home,
            Consumer<CasOutcome<R>> then) {
        run(
                Operation.CHANGE_ALL,
                sinceNanos,
                home,
                then,
                done -> quorum.changeAll(keys, sinceNanos, deadlineNanos, change, done));
    }

    /** Changes a key of this shard atomically; see {@link QuorumShard#change}. Thread-safe. */
    <R> void change(
            Key key,
            long sinceNanos,
            long deadlineNanos,
            ChangeFunction<R> change,
            Executor home,
            Consumer<CasOutcome<R>> then) {
        run(
                Operation.CHANGE,
                sinceNanos,
                home,
                then,
                done -> quorum.change(key, sinceNanos, deadlineNanos, change, done));
    }

    /** Lists keys of this shard; see {@link QuorumShard#keys}. Thread-safe. */
    void keys(KeysCall call, Executor home, Consumer<KeysOutcome> then) {
        run(Operation.LIST_KEYS, clock.monotonicNanos(), home, then, done -> quorum.keys(call, done));
    }

    /** Starts a request on this shard's thread, records its latency, and runs {@code callback} on {@code home}. */
    private <T> void run(
            Operation operation, long sinceNanos, Executor home, Consumer<T> callback, Consumer<Consumer<T>> request) {
        Executor caller = loop.isCurrent() ? Runnable::run : home;
        loop.run(() -> request.accept(outcome -> {
            latencies.record(operation, clock.monotonicNanos() - sinceNanos);
            if (outcome instanceof CasOutcome.Failed<?> failed) {
                latencies.recordFailure(failed.failure());
            } else if (outcome instanceof KeysOutcome.Failed failed) {
                latencies.recordFailure(failed.failure());
            }
            caller.execute(() -> callback.accept(outcome));
        }));
    }

    /** Returns this shard's thread. From any thread. */
    public Loop loop() {
        return loop;
    }

    /** Returns how long this shard's calls took. */
    public Latencies latencies() {
        return latencies;
    }

    /** Returns whether this shard reaches a node. */
    public boolean isAlive(NodeId node) {
        return liveness.isAlive(node);
    }

    /** Asks this shard on its thread; completes there. From any thread. */
    public <T> CompletableFuture<T> ask(Function<EngineShard, T> question) {
        return CompletableFuture.supplyAsync(() -> question.apply(this), loop);
    }

    /** Asks each shard on its own thread; completes on that of the last to answer, in the order of the shards. From any thread. */
    public static <T> CompletableFuture<List<T>> askEach(List<EngineShard> shards, Function<EngineShard, T> question) {
        List<CompletableFuture<T>> answers =
                shards.stream().map(shard -> shard.ask(question)).toList();
        return CompletableFuture.allOf(answers.toArray(new CompletableFuture<?>[0]))
                .thenApply(
                        ignored -> answers.stream().map(CompletableFuture::join).toList());
    }

    /** Asks how caches are used, by their names; completes as {@link #askEach} does. From any thread. */
    public static CompletableFuture<Map<String, CacheUse>> cacheUses(List<EngineShard> shards) {
        return askEach(shards, shard -> shard.cache().uses()).thenApply(all -> {
            Map<String, CacheUse> uses = new TreeMap<>();
            all.forEach(one -> one.forEach((name, use) -> uses.merge(name, use, CacheUse::plus)));
            return uses;
        });
    }

    /** Returns what this shard's replica is stored in. */
    Storage storage() {
        return storage;
    }

    public SyncShard sync() {
        return sync;
    }

    public ShardHints hints() {
        return hints;
    }

    public KeyReplicas copies() {
        return copies;
    }

    /** Takes the answer to one of this shard's requests. */
    void receive(NodeId from, Message.Reply reply) {
        calls.receive(from, reply);
    }

    /** Why calls for the partitions of this shard would fail just now; see {@link QuorumShard#lacking}. On the loop. */
    public Optional<String> lacking(int partitions, int shards) {
        for (int partition = index; partition < partitions; partition += shards) {
            String lacking = quorum.lacking(partition);
            if (lacking != null) {
                return Optional.of(lacking);
            }
        }
        return Optional.empty();
    }

    /** Goes by a newer ring, or by the first. */
    void ringChanged() {
        quorum.ringChanged();
        if (!quorum.clockGate().isStarting()) {
            cache.ringChanged();
        }
        if (hasRing) {
            sync.ringChanged();
            hints.ringChanged();
        } else {
            hasRing = true;
            if (hasRounds) {
                sync.start();
            }
            hints.open(sync::owed);
        }
    }

    /** Applies the result of a comparison of clocks. Expiry and eviction start with the first one. */
    void clockChanged(ClockStatus status) {
        if (quorum.clockGate().isStarting()) {
            cache.ringChanged();
        }
        quorum.clockGate().update(status);
    }

    /** Leaves hints for whoever has not acknowledged yet, and keeps no more; calls back once they are durable. On the loop. */
    void stopHints(Runnable then) {
        quorum.giveUpLateOwners();
        hints.stop(then);
    }

    public QuorumShard quorum() {
        return quorum;
    }

    public CacheShard cache() {
        return cache;
    }

    /**
     * Coordinates a call and notes how long it took.
     *
     * @param sinceNanos when it came, on the monotonic clock
     */
    public void coordinate(ClientRequest request, long sinceNanos, Consumer<ClientReply> reply) {
        Timed timed = new Timed(request, sinceNanos, reply);
        quorum.coordinate(request, sinceNanos, timed);
        timed.isAtOnce = false;
    }

    /**
     * Of the calls that are answered at once, which are reads from memory nearly all, one of {@link #TIMED_OF} is timed, and the others are
     * taken to be as long: looking at the clock twice for each was a tenth of their cost, and kept the processor from looking ahead.
     */
    private final class Timed implements Consumer<ClientReply> {
        private final ClientRequest request;
        private final long sinceNanos;
        private final Consumer<ClientReply> reply;
        private final boolean isSample = ++coordinated % TIMED_OF == 0;
        private final long startNanos = isSample ? clock.monotonicNanos() : 0;
        private boolean isAtOnce = true;

        Timed(ClientRequest request, long sinceNanos, Consumer<ClientReply> reply) {
            this.request = request;
            this.sinceNanos = sinceNanos;
            this.reply = reply;
        }

        @Override
        public void accept(ClientReply answer) {
            if (isAtOnce && isSample) {
                atOnceNanos = clock.monotonicNanos() - startNanos;
            }
            latencies.note(request, answer, isAtOnce ? atOnceNanos : clock.monotonicNanos() - sinceNanos);
            reply.accept(answer);
        }
    }
}
