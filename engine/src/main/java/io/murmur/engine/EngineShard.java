package io.murmur.engine;

import io.murmur.antientropy.RepairStorage;
import io.murmur.antientropy.SyncEnvironment;
import io.murmur.antientropy.SyncShard;
import io.murmur.datatypes.operation.CommitCoordinator;
import io.murmur.datatypes.operation.EmptyQueues;
import io.murmur.datatypes.operation.PreviewCoordinator;
import io.murmur.datatypes.operation.ViewCoordinator;
import io.murmur.datatypes.page.ExpiredElements;
import io.murmur.datatypes.page.PageStore;
import io.murmur.datatypes.page.PageSweeper;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.datatypes.waiting.KeyWatcher;
import io.murmur.engine.EngineEnvironment.ShardEnvironment;
import io.murmur.engine.Latencies.Operation;
import io.murmur.engine.clock.ClockMonitor;
import io.murmur.engine.eviction.CacheUsage;
import io.murmur.engine.size.NodeSizes;
import io.murmur.engine.survey.ShardSurvey;
import io.murmur.engine.survey.SurveyEnvironment;
import io.murmur.handoff.HintEnvironment;
import io.murmur.model.Clock;
import io.murmur.model.FutureLists;
import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerCalls;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.read.CountOutcome;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.quorum.replica.LastChanges;
import io.murmur.spi.ClockStatus;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Liveness;
import io.murmur.spi.Loop;
import io.murmur.spi.Network;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import io.murmur.storage.ReplicaStore;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The part of a node that one event loop runs: coordinators, replica, hints and anti-entropy for each partition
 * {@code p} with {@code p % shards == index}.
 *
 * <p>Use it only on its event loop, unless a method is documented as thread-safe.
 */
public final class EngineShard {

    /**
     * A request that reaches this shard within this time of its arrival records no wait, because recording one takes a
     * lock.
     */
    private static final long MIN_QUEUEING_NANOS = 1_000_000;

    private static final int LATENCY_SAMPLE_INTERVAL = 16;

    private final int index;
    private final Loop loop;
    private final Liveness liveness;
    private final Clock clock;

    private final Latencies latencies = new Latencies();
    private final PeerCalls calls;
    private final QuorumShard quorum;
    private final CacheShard cache;
    private final PageSweeper sweeper;
    private final ViewCoordinator views;
    private final CommitCoordinator commits;
    private final PreviewCoordinator previews;
    private final KeyWatcher watcher;
    private final ShardSurvey survey;
    private final SyncShard sync;
    private final ShardHints hints;
    private final ReplicaInspector replicaInspector;
    private final boolean isAntiEntropyEnabled;
    private final boolean isSweepingEnabled;
    private boolean hasRing;
    private int requestCount;

    /** The arrival time of the last request from another thread, and how long it waited for this shard. */
    private long lastArrivalNanos;

    private long lastQueueingNanos;
    private long synchronousLatencyNanos;

    private long sampleStartNanos;

    /** Assembles the storage, quorum, cache policies, hints and repair of the shard with this index. */
    EngineShard(
            int index,
            EngineSettings settings,
            EngineEnvironment environment,
            ShardEnvironment shardEnvironment,
            EngineTestHooks testHooks,
            RingSource rings,
            ClockMonitor clocks,
            Uptimes uptimes,
            NodeSizes sizes,
            ReplicaStore store,
            PageStore pages,
            KeyWaiters waiters) {
        NodeId self = settings.self().id();
        this.index = index;
        this.loop = shardEnvironment.loop();
        // Check the calling thread whenever a timer is set or a message is sent. All components of a shard do one or
        // the other, so these two checks cover them.
        Timers timers = loop.checkedTimers();
        Network network = (to, message) -> {
            loop.checkCurrent();
            shardEnvironment.network().send(to, message);
        };
        this.liveness = shardEnvironment.liveness();
        this.clock = testHooks.clock(clocks.clock());
        Clock retentionClock = testHooks.clock(clocks.retentionClock());
        Storage storage = testHooks.storage(store.shard(index));
        this.calls = new PeerCalls(index, rings, shardEnvironment.random());
        this.hints = new ShardHints(
                new HintEnvironment(
                        self,
                        retentionClock,
                        timers,
                        network,
                        calls,
                        shardEnvironment.liveness(),
                        shardEnvironment.random(),
                        rings,
                        environment.disk(),
                        environment.hints(),
                        shardEnvironment.loop(),
                        environment.fatal()),
                settings.hints().apply(index));
        QuorumEnvironment quorumEnvironment = new QuorumEnvironment(
                self,
                clock,
                timers,
                network,
                calls,
                storage,
                shardEnvironment.liveness(),
                shardEnvironment.random(),
                testHooks.rings(rings),
                testHooks.hints(settings.hintsEnabled() ? hints : hints::drop));
        QuorumSettings quorumSettings = settings.quorum().apply(index);
        this.quorum = new QuorumShard(
                quorumEnvironment,
                quorumSettings,
                store.greatestTimestamp(),
                store.greatestPromise(),
                testHooks.leases());
        LastChanges lastChanges = new LastChanges(uptimes::now, uptimes::nanos);
        quorum.setLastChanges(lastChanges);
        quorum.clockGate().update(clocks.status());
        clocks.raiseHighWater(quorum.highWaterMillis());
        clocks.raiseHighWater(store.highestPurgeBoundary(index));
        this.cache = new CacheShard(
                quorumEnvironment,
                quorumSettings,
                quorum,
                store.rangeTombstones(),
                store.deadlines(index),
                sizes,
                EmptyQueues::isUnused);
        this.sweeper = new PageSweeper(pages, quorumEnvironment, quorumSettings, loop);
        this.watcher = new KeyWatcher(
                quorumEnvironment,
                quorumSettings.caches(),
                quorum.plans(),
                waiters,
                HeapShare.CLIENT_BUFFERS.of(quorumSettings.heapBytes()) / 2 / quorumSettings.shards());
        this.survey = new ShardSurvey(new SurveyEnvironment(
                self,
                loop,
                clock,
                storage,
                pages,
                quorumSettings.caches(),
                liveness,
                quorumSettings::handlesPartition));
        this.sync = new SyncShard(
                new SyncEnvironment(
                        self,
                        retentionClock,
                        timers,
                        network,
                        calls,
                        new RepairStorage(
                                storage,
                                store.purgeBoundaries(index),
                                store.repairWatermarks(),
                                store.rebuild(index),
                                testHooks.bulkWrites(store.rebuild(index).bulkWrites()),
                                store.rangeTombstones(),
                                testHooks.promises(quorum.promises()),
                                observer -> store.observe(
                                        index,
                                        testHooks
                                                .lastChangeObserver(lastChanges)
                                                .and(testHooks.observer(observer))
                                                .and(testHooks.sweepObserver(cache.expiries()))
                                                .and(cache.sizeObserver())
                                                .and(pages.cacheFiller())
                                                .and(testHooks.sweepObserver(sweeper))
                                                .and(quorum.backupPause())
                                                .and(watcher)
                                                .and(survey.observer())
                                                .and(testHooks.reportObserver(cache.changeReporter())))),
                        shardEnvironment.liveness(),
                        shardEnvironment.random(),
                        rings),
                settings.sync().apply(index),
                hints);
        this.replicaInspector = new ReplicaInspector(
                new ReplicaInspector.Environment(
                        environment.clock(), timers, network, calls, shardEnvironment.liveness(), rings),
                settings.inspectionTimeout());
        this.isAntiEntropyEnabled = testHooks.isAntiEntropyEnabled();
        ViewCoordinator.Reader reader =
                (get, sinceNanos, waits, reply) -> coordinate(get, sinceNanos, Requester.unknown(waits), reply);
        this.views = new ViewCoordinator(loop, clock, quorumSettings, pages, waiters, reader);
        this.commits = new CommitCoordinator(
                loop, clock, rings, quorum.plans()::localRegion, quorumSettings, quorum.limits(), pages);
        long previewBytes = quorumSettings.bytes(HeapShare.PREVIEWS);
        this.previews =
                new PreviewCoordinator(loop, clock, quorumSettings, quorum.limits(), pages, reader, previewBytes);
        this.isSweepingEnabled = testHooks.isSweepingEnabled();
        if (isSweepingEnabled) {
            cache.expiries()
                    .setElementDeleter(new ExpiredElements(
                            pages, loop, quorumSettings.caches(), quorum.expiries()::events)::delete);
        }
        sync.limitPurges(cache.expiries()::purgeLimitMillis);
    }

    /** Returns this shard's zero-based index. Thread-safe. */
    public int index() {
        return index;
    }

    /**
     * Runs a transaction, or an atomic operation on a key of this shard; see {@link QuorumShard#submit}. Thread-safe.
     *
     * @param callerLoop the caller's event loop, which runs the callback
     */
    public <R> void submit(AtomicRequest<R> request, Executor callerLoop, Consumer<CasOutcome<R>> callback) {
        Operation operation = request instanceof AtomicRequest.OneKey ? Operation.CHANGE : Operation.CHANGE_ALL;
        WaitRecorder waits = request.requester().waits();
        Consumer<CasOutcome<R>> done = timed(operation, request.sinceNanos(), waits, callerLoop, callback);
        run(waits, () -> quorum.submit(request, done));
    }

    /** Lists keys; see {@link QuorumShard#keys}. Thread-safe. */
    void keys(KeysCall call, Executor callerLoop, Consumer<KeysOutcome> callback) {
        Consumer<KeysOutcome> done =
                timed(Operation.LIST_KEYS, clock.monotonicNanos(), call.waits(), callerLoop, callback);
        run(call.waits(), () -> quorum.keys(call, done));
    }

    /** Counts keys; see {@link QuorumShard#countKeys}. Thread-safe. */
    void countKeys(CountCall call, Executor callerLoop, Consumer<CountOutcome> callback) {
        Consumer<CountOutcome> done =
                timed(Operation.LIST_KEYS, clock.monotonicNanos(), call.waits(), callerLoop, callback);
        run(call.waits(), () -> quorum.countKeys(call, done));
    }

    /** Returns a callback that records a request's latency, and then runs {@code callback} on {@code callerLoop}. */
    private <T> Consumer<T> timed(
            Operation operation, long sinceNanos, WaitRecorder waits, Executor callerLoop, Consumer<T> callback) {
        Executor caller = loop.isCurrent() ? null : waits.queueingIn(callerLoop, clock::monotonicNanos);
        return Invariants.once(outcome -> {
            latencies.record(operation, clock.monotonicNanos() - sinceNanos);
            if (outcome instanceof CasOutcome.Failed<?> failed) {
                latencies.recordFailure(failed.failure());
            } else if (outcome instanceof CountOutcome.Failed failed) {
                latencies.recordFailure(failed.failure());
            } else if (outcome instanceof KeysOutcome.Failed failed) {
                latencies.recordFailure(failed.failure());
            }
            if (caller == null) {
                callback.accept(outcome);
            } else {
                caller.execute(() -> callback.accept(outcome));
            }
        });
    }

    /** Runs a step of a request on this shard's event loop, and records how long it is queued there. Thread-safe. */
    void run(WaitRecorder waits, Runnable step) {
        if (loop.isCurrent()) {
            step.run();
        } else {
            loop.execute(waits.afterWait(WaitCause.QUEUE, clock::monotonicNanos, step));
        }
    }

    /** Coordinates a request from another thread, and passes the reply to {@code callerLoop}. Thread-safe. */
    void coordinateFrom(
            Executor callerLoop,
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Consumer<ClientReply> reply) {
        loop.execute(() -> {
            recordQueueing(requester, sinceNanos);
            coordinate(request, sinceNanos, requester, response -> callerLoop.execute(() -> reply.accept(response)));
        });
    }

    /**
     * Records how long a request has waited for this shard. The requests of a pipeline arrive together, and share one clock
     * reading, because a reading for each would add several percent to the cost of a read from memory.
     */
    private void recordQueueing(Requester requester, long sinceNanos) {
        if (sinceNanos != lastArrivalNanos) {
            lastArrivalNanos = sinceNanos;
            lastQueueingNanos = clock.monotonicNanos() - sinceNanos;
        }
        if (lastQueueingNanos >= MIN_QUEUEING_NANOS) {
            requester.waits().addWait(WaitCause.QUEUE, sinceNanos, sinceNanos + lastQueueingNanos);
        }
    }

    /** Returns this shard's event loop. Thread-safe. */
    public Loop loop() {
        return loop;
    }

    /** Returns the latencies of the requests that this shard has coordinated. */
    public Latencies latencies() {
        return latencies;
    }

    /** Returns whether a node is reachable from this shard. */
    public boolean isAlive(NodeId node) {
        return liveness.isAlive(node);
    }

    /** Runs a query on this shard's event loop, where the future also completes. Thread-safe. */
    public <T> CompletableFuture<T> query(Function<EngineShard, T> query) {
        return CompletableFuture.supplyAsync(() -> query.apply(this), loop);
    }

    /**
     * Runs a query on each shard's event loop, and returns the results in shard order. The future completes on the
     * event loop that finishes last. Thread-safe.
     */
    public static <T> CompletableFuture<List<T>> queryAll(List<EngineShard> shards, Function<EngineShard, T> query) {
        return FutureLists.allAsList(
                shards.stream().map(shard -> shard.query(query)).toList());
    }

    /** Returns the usage statistics of each cache, summed over all shards using {@link #queryAll}. Thread-safe. */
    public static CompletableFuture<Map<String, CacheUsage>> cacheUsage(List<EngineShard> shards) {
        return queryAll(shards, shard -> shard.cache().usageByCache()).thenApply(all -> {
            Map<String, CacheUsage> uses = new TreeMap<>();
            all.forEach(shardUsage -> shardUsage.forEach((name, use) -> uses.merge(name, use, CacheUsage::plus)));
            return uses;
        });
    }

    ViewCoordinator views() {
        return views;
    }

    CommitCoordinator commits() {
        return commits;
    }

    PreviewCoordinator previews() {
        return previews;
    }

    ShardSurvey survey() {
        return survey;
    }

    KeyWatcher watcher() {
        return watcher;
    }

    public SyncShard sync() {
        return sync;
    }

    public ShardHints hints() {
        return hints;
    }

    public ReplicaInspector replicaInspector() {
        return replicaInspector;
    }

    /** Handles a reply to one of this shard's requests. */
    void receive(NodeId from, Message.Reply reply) {
        loop.checkCurrent();
        calls.receive(from, reply);
    }

    /** Switches to the current ring. The first call also starts anti-entropy and hinted handoff. */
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
            if (isAntiEntropyEnabled) {
                sync.start();
            }
            if (isSweepingEnabled) {
                sweeper.start();
                quorum.decisionSweeper().start();
            }
            hints.open(sync::markForRepair);
        }
    }

    /**
     * Applies the result of comparing this node's clock with its peers' clocks. The first result also starts expiry
     * notifications and eviction.
     */
    void clockChanged(ClockStatus status) {
        if (quorum.clockGate().isStarting()) {
            cache.ringChanged();
        }
        quorum.clockGate().update(status);
    }

    /** Stops deleting unreachable pages and expired keys, so that the shard can drain. Runs on this shard's thread. */
    public void stopSweepers() {
        sweeper.stop();
        cache.expiries().stop();
    }

    /**
     * Releases the read leases, stops the sweepers, stores hints for all unacknowledged writes, and then stops hinted
     * handoff. Runs the callback when the hints are durable.
     */
    void stopHints(Runnable callback) {
        quorum.releaseLeases();
        stopSweepers();
        quorum.decisionSweeper().stop();
        quorum.hintLateReplicas();
        hints.stop(callback);
    }

    public QuorumShard quorum() {
        return quorum;
    }

    public CacheShard cache() {
        return cache;
    }

    /**
     * Coordinates a request and records its latency.
     *
     * @param sinceNanos the arrival time of the request, on the monotonic clock
     */
    public void coordinate(ClientRequest request, long sinceNanos, Requester requester, Consumer<ClientReply> reply) {
        loop.checkCurrent();
        LatencyRecorder timed = new LatencyRecorder(request, sinceNanos, reply);
        quorum.coordinate(request, sinceNanos, requester, timed);
        timed.isSynchronous = false;
    }

    /**
     * Records the latency of a request when its reply is ready. Requests that complete synchronously (mostly reads from
     * memory) are sampled: one in {@link #LATENCY_SAMPLE_INTERVAL} is timed, and the others reuse that measurement.
     * Reading the clock twice per request accounted for 10% of their cost and stalled the CPU pipeline.
     */
    private final class LatencyRecorder implements Consumer<ClientReply> {
        private final ClientRequest request;
        private final long sinceNanos;
        private final Consumer<ClientReply> reply;
        private final boolean isSample = ++requestCount % LATENCY_SAMPLE_INTERVAL == 0;

        private boolean isSynchronous = true;
        private boolean isCompleted;

        LatencyRecorder(ClientRequest request, long sinceNanos, Consumer<ClientReply> reply) {
            this.request = request;
            this.sinceNanos = sinceNanos;
            this.reply = reply;
            if (isSample) {
                sampleStartNanos = clock.monotonicNanos();
            }
        }

        @Override
        public void accept(ClientReply response) {
            Invariants.check(!isCompleted, "a client request completed twice");
            isCompleted = true;
            if (isSynchronous && isSample) {
                synchronousLatencyNanos = clock.monotonicNanos() - sampleStartNanos;
            }
            latencies.recordRequest(
                    request, response, isSynchronous ? synchronousLatencyNanos : clock.monotonicNanos() - sinceNanos);
            reply.accept(response);
        }
    }
}
