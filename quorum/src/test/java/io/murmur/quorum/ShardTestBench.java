package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Hints;
import io.murmur.spi.Liveness;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.VoteLog;
import io.murmur.spi.timing.WaitTotals;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Test fixture with the real shard of node 1, by default a replica of every key. The test controls its storage, its
 * clock and the other replicas' replies.
 */
@SuppressWarnings("this-escape") // The shard calls back only after construction.
public class ShardTestBench {

    public static final CacheSettings CACHE = CacheSettings.named("cache");
    public static final CacheSettings BRIEF = new CacheSettings(
            "brief", 3, Consistency.QUORUM, Consistency.QUORUM, Durability.INTERVAL, Duration.ofMinutes(1));
    public static final Key KEY = Key.of("cache", "key");
    public static final NodeId SELF = Layouts.node(1);
    public static final NodeId SECOND = Layouts.node(2);
    public static final NodeId THIRD = Layouts.node(3);
    public static final long WALL_MILLIS = 1_000_000;
    public static final int SHARD = 5;

    /** A message that the shard has sent. */
    public record Sent(NodeId to, Message message) {}

    /**
     * In-memory storage. Defers operations until {@code catchUp} if {@code isSlow} is set, and fails them if
     * {@code fault} is set.
     */
    public static final class ManualStorage implements Storage {
        public final Map<Key, Cell> held = new HashMap<>();
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        /** The promised timestamps, in order. */
        public final List<Long> promises = new ArrayList<>();

        /** Access statistics for eviction. */
        public final List<AccessCounters.AccessCount> used = new ArrayList<>();

        public VoteLog votes = new MemoryVoteLog(new HashMap<>(), this::runOrDefer, this::merge, (key, cell) -> {});

        private Runnable afterCallback = () -> {};

        public boolean isSlow;
        public boolean isInMemory;

        /** Whether {@link #highestVersion} has a result even for cells that are not in memory. */
        public boolean hasVersions;

        /** The synthetic bound that {@link #highestVersion} returns for cells that are not in memory, or null. */
        public @Nullable Version versionBound;

        public boolean isLate;
        public boolean isFull;
        public int reads;
        public int writes;
        public int scannedEntries;
        public long bytesToScan;

        public @Nullable StorageFault fault;

        /** Delivers the pages of scans. */
        public Executor scanReplies = Runnable::run;

        public @Nullable Durability lastDurability;
        public @Nullable CellObserver observer;

        @Override
        public void read(Key key, Consumer<ReadOutcome> callback) {
            reads++;
            runOrDefer(() -> callback.accept(
                    fault == null
                            ? new ReadOutcome.Found(held.get(key))
                            : new ReadOutcome.Refused(fault, "injected fault")));
        }

        @Override
        public ReadOutcome.@Nullable Found readFromMemory(Key key) {
            return isInMemory ? new ReadOutcome.Found(held.get(key)) : null;
        }

        @Override
        public @Nullable Version highestVersion(Key key) {
            if (isInMemory || !hasVersions) {
                return Storage.super.highestVersion(key);
            }
            Cell cell = held.get(key);
            return cell == null ? Version.ZERO : Objects.requireNonNullElse(versionBound, cell.version());
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            writes++;
            lastDurability = durability;
            if (isFull) {
                runOrDefer(() -> callback.accept(new WriteOutcome.Refused(StorageFault.DISK_FULL, "disk full")));
                return;
            }
            runOrDefer(() -> callback.accept(
                    fault == null
                            ? new WriteOutcome.Stored(merge(key, cell), isLate)
                            : new WriteOutcome.Refused(fault, "injected fault")));
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
            promises.add(timestamp);
            runOrDefer(() -> callback.accept(
                    fault == null
                            ? new PromiseOutcome.Recorded()
                            : new PromiseOutcome.Refused(fault, "injected fault")));
        }

        @Override
        public void afterPendingWrites(Runnable callback) {
            runOrDefer(callback);
        }

        @Override
        public VoteLog votes() {
            return votes;
        }

        @Override
        public AccessCounters uses() {
            return new AccessCounters() {
                @Override
                public void find(String cache, long upToTimestamp, int limit, Consumer<List<AccessCount>> callback) {
                    callback.accept(List.copyOf(used));
                }

                @Override
                public AccessCount of(Key key) {
                    return used.stream()
                            .filter(one -> one.key().equals(key))
                            .findAny()
                            .orElse(AccessCount.never(key));
                }

                @Override
                public void set(AccessCount now) {
                    used.replaceAll(one -> one.key().equals(now.key()) ? now : one);
                }
            };
        }

        /** Stores a cell immediately, notifies the observer, and returns the key's newest cell. */
        public Cell merge(Key key, Cell cell) {
            Cell newest = held.merge(key, cell, Cell::mergePresent);
            if (observer != null) {
                observer.overwritten(key, newest, true);
            }
            return newest;
        }

        private void runOrDefer(Runnable work) {
            if (isSlow) {
                waiting.add(work);
            } else {
                work.run();
            }
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            scan(held, SlotSet.range(firstSlot, lastSlot), after, limit, callback);
        }

        @Override
        public void scanCache(
                String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            scan(Maps.filterKeys(held, key -> key.cache().equals(cache)), slots, after, limit, callback);
        }

        @Override
        public void scanSample(
                String cache,
                SampleRate rate,
                SlotSet slots,
                @Nullable Key after,
                int limit,
                Consumer<ScanOutcome> callback) {
            Map<Key, Cell> sample = new HashMap<>();
            held.forEach((key, cell) -> {
                if (cell instanceof Cell.Live live
                        && rate.includes(KeyHash.of(key), CacheSizeLimit.bytesOf(key, live))) {
                    sample.put(key, live.withValue(live.value().withBytes(new byte[0])));
                }
            });
            scan(sample, slots, after, limit, callback);
        }

        @Override
        public long bytesToScan(int firstSlot, int lastSlot) {
            return bytesToScan;
        }

        private void scan(
                Map<Key, Cell> cells, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            if (fault != null) {
                callback.accept(new ScanOutcome.Refused(fault, "injected fault"));
                return;
            }
            List<KeyedCell> entries = cells.entrySet().stream()
                    .filter(entry -> slots.contains(entry.getKey().slot())
                            && (after == null || entry.getKey().compareTo(after) > 0))
                    .sorted(Map.Entry.comparingByKey())
                    .limit(limit)
                    .map(entry -> new KeyedCell(entry.getKey(), entry.getValue()))
                    .toList();
            scannedEntries += entries.size();
            scanReplies.execute(() -> callback.accept(new ScanOutcome.CellPage(entries, true)));
        }

        /** Completes all deferred operations. */
        public void catchUp() {
            while (!waiting.isEmpty()) {
                while (!waiting.isEmpty()) {
                    waiting.removeFirst().run();
                }
                afterCallback.run();
            }
        }
    }

    /** A hint that the shard has asked to store. */
    public record Hinted(NodeId owner, Key key, Cell cell, Consumer<Boolean> callback) {}

    /**
     * In-memory hint store. Defers hints until {@code catchUp} if {@code isSlow} is set, and rejects them if
     * {@code isFull} is set.
     */
    public static final class ManualHints implements Hints {
        public final List<Hinted> requested = new ArrayList<>();
        private final Deque<Hinted> waiting = new ArrayDeque<>();
        public boolean isSlow;
        public boolean isFull;

        @Override
        public void store(NodeId target, Key key, Cell cell, Consumer<Boolean> callback) {
            Hinted hinted = new Hinted(target, key, cell, callback);
            requested.add(hinted);
            if (isSlow) {
                waiting.add(hinted);
            } else {
                callback.accept(!isFull);
            }
        }

        public void catchUp() {
            while (!waiting.isEmpty()) {
                waiting.removeFirst().callback().accept(!isFull);
            }
        }

        public List<NodeId> owners() {
            return requested.stream().map(Hinted::owner).toList();
        }

        /** Returns the hinted values for a replica, in order. */
        public List<String> valuesFor(NodeId owner) {
            return requested.stream()
                    .filter(hinted -> hinted.owner().equals(owner))
                    .map(hinted -> new String(((Cell.Live) hinted.cell()).bytes(), StandardCharsets.UTF_8))
                    .toList();
        }
    }

    public final ManualHints hints = new ManualHints();
    public final ManualStorage storage = new ManualStorage();

    /** All sent messages, with batches split into their parts. */
    public final List<Sent> sent = new ArrayList<>();

    public final List<Sent> batches = new ArrayList<>();
    public final List<ClientReply> replies = new ArrayList<>();
    public final Set<NodeId> dead = new HashSet<>();

    /** The dead nodes whose connections still work. */
    public final Set<NodeId> reachable = new HashSet<>();

    /** The nodes from which the shard has requested a newer ring. */
    public final Set<NodeId> askedForRing = new HashSet<>();

    protected final QuorumEnvironment environment;
    protected final QuorumSettings settings;
    public final QuorumShard shard;
    public final PeerCalls calls;
    public Ring ring;

    /** Runs before each read of the ring, which another thread can replace between any two reads. */
    public Runnable onRingRead = () -> {};

    private final ManualShardTime time = new ManualShardTime();
    private final Clock clock = time.clock(0);
    private long lastRequestId;
    private WaitTotals timer = new WaitTotals(0);

    /** Creates a fixture with three replicas in one region. */
    public ShardTestBench() {
        this(Layouts.ring(3));
    }

    public ShardTestBench(Ring ring) {
        this(ring, UnaryOperator.identity());
    }

    public ShardTestBench(Ring ring, UnaryOperator<QuorumSettings> change) {
        this(ring, change, 1, 0);
    }

    public ShardTestBench(Ring ring, UnaryOperator<QuorumSettings> change, long seed, long greatestTimestamp) {
        this.ring = ring;
        storage.afterCallback = time::endTask;
        RingSource rings = new RingSource() {
            @Override
            public Ring current() {
                onRingRead.run();
                return ShardTestBench.this.ring;
            }

            @Override
            public void fetchNewerFrom(NodeId node) {
                askedForRing.add(node);
            }
        };
        calls = new PeerCalls(SHARD, rings, new Random(seed));
        environment = new QuorumEnvironment(
                SELF,
                clock,
                time,
                this::send,
                calls,
                storage,
                new Liveness() {
                    @Override
                    public boolean isAlive(NodeId node) {
                        return !dead.contains(node);
                    }

                    @Override
                    public boolean isReachable(NodeId node) {
                        return isAlive(node) || reachable.contains(node);
                    }
                },
                new Random(seed),
                rings,
                hints);
        Map<String, CacheSettings> caches = Map.of("cache", CACHE, "brief", BRIEF);
        settings = change.apply(withBackgroundRepairShare(QuorumSettings.of(caches, 0), 0));
        shard = new QuorumShard(environment, settings, greatestTimestamp, 0);
        shard.setRouter(new SingleShardRouter(shard, environment));
    }

    /** Lets majority writes take the fast path, as on a busy node: the promise bound covers the present. */
    public ShardTestBench warmUp() {
        Key other = Key.of("cache", "other");
        long epoch = ring.ownershipEpoch(ring.partitionOf(other.slot()));
        receive(
                THIRD,
                new PeerRequest.Prepare(
                        1, epoch, inFiveSeconds(), other, version(clock.wallMillis() - 5, THIRD), null));
        sent.clear();
        storage.reads = 0;
        storage.hasVersions = true;
        return this;
    }

    /** Makes operations on keys that are not in memory run both phases of Paxos, as after a slow read of the disk. */
    public ShardTestBench withoutNearReplica() {
        onRingRead = () -> shard.context().plans().avoid(SELF);
        return this;
    }

    /** Returns this fixture, {@link #withoutNearReplica} if {@code isUsed} is false. */
    public ShardTestBench withNearReplica(boolean isUsed) {
        return isUsed ? this : withoutNearReplica();
    }

    private void send(NodeId to, Message message) {
        if (message instanceof RequestBatch batch) {
            batches.add(new Sent(to, batch));
            batch.requests().forEach(request -> sent.add(new Sent(to, request)));
        } else if (message instanceof ReplyBatch batch) {
            batches.add(new Sent(to, batch));
            batch.replies().forEach(reply -> sent.add(new Sent(to, reply)));
        } else {
            sent.add(new Sent(to, message));
        }
    }

    public long nanos() {
        return time.nanos();
    }

    public Clock clock() {
        return clock;
    }

    public void stepWallClock(Duration step) {
        time.stepWallClock(step);
    }

    /** Returns a deadline beyond the default timeouts. */
    public long inFiveSeconds() {
        return time.inFiveSeconds();
    }

    public int pendingTimers() {
        return time.pendingTimers();
    }

    public void advance(Duration length) {
        time.advance(length);
    }

    /** Simulates a process stall: advances the clock, but runs no timer until the next {@link #advance}. */
    public void freeze(Duration length) {
        time.freeze(length);
    }

    /** Advances time past the grace period in which requests wait for unreachable replicas. */
    public void advancePastGracePeriod() {
        advance(Duration.ofMillis(500));
    }

    /** Delivers a request or reply from another node. */
    public void receive(NodeId from, Message message) {
        PeerMessages.deliver(shard, calls, from, message);
        endTask();
    }

    /** Submits a client request, and ends the event-loop iteration. */
    public void submit(ClientRequest request) {
        time.runIteration(() -> coordinate(request));
    }

    /** Ends the shard's current task, which sends the queued requests and delivers the local replies. */
    public void endTask() {
        time.endTask();
    }

    /** Starts a request with a new {@link #timer}, without ending the event-loop iteration. */
    public void coordinate(ClientRequest request) {
        timer = new WaitTotals(nanos());
        shard.coordinate(request, nanos(), Requester.unknown(timer), replies::add);
    }

    public void put(String value, @Nullable Consistency level) {
        submit(new ClientRequest.Put(
                ++lastRequestId, 1, inFiveSeconds(), KEY, TypedValue.string(bytes(value)), 0, level));
    }

    /** Submits a put at QUORUM from a client that may retry it. */
    public void putWithId(String value, IdempotencyKey origin) {
        submit(new ClientRequest.Put(
                ++lastRequestId,
                1,
                inFiveSeconds(),
                KEY,
                TypedValue.string(bytes(value)),
                0,
                Consistency.QUORUM,
                false,
                false,
                origin,
                List.of()));
    }

    /** Returns the value of the last proposal that was sent to node 2. */
    public String proposedValue() {
        return new String(
                ((Cell.Live) lastTo(SECOND, PeerRequest.Accept.class).cell()).bytes(), StandardCharsets.UTF_8);
    }

    public void putSloppy(String value, @Nullable Consistency level) {
        submit(new ClientRequest.Put(
                ++lastRequestId,
                1,
                inFiveSeconds(),
                KEY,
                TypedValue.string(bytes(value)),
                0,
                level,
                true,
                false,
                null,
                List.of()));
    }

    public void putTraced(String value, @Nullable Consistency level, boolean sloppy) {
        submit(new ClientRequest.Put(
                ++lastRequestId,
                1,
                inFiveSeconds(),
                KEY,
                TypedValue.string(bytes(value)),
                0,
                level,
                sloppy,
                true,
                null,
                List.of()));
    }

    public void getTraced(@Nullable Consistency level) {
        submit(new ClientRequest.Get(++lastRequestId, 1, inFiveSeconds(), KEY, level, true));
    }

    public void get(@Nullable Consistency level) {
        submit(new ClientRequest.Get(++lastRequestId, 1, inFiveSeconds(), KEY, level));
    }

    /** Returns the messages of one type that were sent to a node. */
    public <M> List<M> sentTo(NodeId node, Class<M> kind) {
        return sent.stream()
                .filter(one -> one.to().equals(node) && kind.isInstance(one.message()))
                .map(one -> kind.cast(one.message()))
                .toList();
    }

    public <M> M lastTo(NodeId node, Class<M> kind) {
        List<M> all = sentTo(node, kind);
        assertThat(all).as("sent to " + node).isNotEmpty();
        return all.get(all.size() - 1);
    }

    /** Acknowledges the last plain write or proposal that was sent to a node. */
    public void acknowledge(NodeId from) {
        PeerRequest.Store request = lastTo(from, PeerRequest.Store.class);
        receive(
                from,
                request instanceof PeerRequest.Accept
                        ? new PeerReply.Accepted(request.id(), 1)
                        : new PeerReply.WriteReply(request.id(), 1, null));
    }

    /** Lets replicas without a cell promise the ballot, if a write is in its prepare phase. */
    public void promiseIfAsked(NodeId... replicas) {
        for (NodeId replica : replicas) {
            respondIfPreparing(replica, null);
        }
    }

    /**
     * Lets a peer that holds {@code held} take part in the first phase of an atomic operation, on either path. If the
     * coordinator has relied on its near replica and the peer has a newer cell, both phases follow.
     */
    public void promise(NodeId from, @Nullable Cell held) {
        PeerRequest request = lastTo(from, PeerRequest.class);
        if (request instanceof PeerRequest.Accept accept) {
            Digest condition = Objects.requireNonNull(accept.condition(), "the proposal is not conditional");
            if (held == null || held.equals(accept.cell()) || !held.version().isAfter(condition.version())) {
                return;
            }
            List.of(SECOND, THIRD).forEach(peer -> preempt(peer, held.version()));
            advance(Duration.ofMillis(10));
        } else if (request instanceof PeerRequest.ReadDigest) {
            respond(from, held);
        }
        respondIfPreparing(from, held);
    }

    private void respondIfPreparing(NodeId from, @Nullable Cell held) {
        if (lastTo(from, PeerRequest.class) instanceof PeerRequest.Prepare) {
            respond(from, held);
        }
    }

    /** Rejects the ballot of the last request that was sent to a node. */
    public void preempt(NodeId from, Version greater) {
        receive(
                from,
                new PeerReply.BallotRejected(lastTo(from, PeerRequest.class).id(), 1, greater));
    }

    /** Acknowledges the last hint sent to a fallback node. */
    public void keep(NodeId fallbackNode) {
        receive(
                fallbackNode,
                new PeerReply.HintStored(
                        lastTo(fallbackNode, PeerRequest.Hint.class).id(), 1));
    }

    public void supersede(NodeId from, Version greater) {
        receive(
                from,
                new PeerReply.WriteReply(lastTo(from, PeerRequest.Write.class).id(), 1, greater));
    }

    /** Replies to the last read, digest or prepare request as a replica that holds {@code held}. */
    public void respond(NodeId from, @Nullable Cell held) {
        respond(from, lastTo(from, PeerRequest.class), held);
    }

    public void respond(NodeId from, PeerRequest request, @Nullable Cell held) {
        receive(
                from,
                switch (request) {
                    case PeerRequest.Read read -> new PeerReply.ReadReply(read.id(), 1, held);
                    case PeerRequest.ReadDigest read ->
                        new PeerReply.DigestReply(read.id(), 1, held == null ? null : Digest.of(held));
                    case PeerRequest.Write write -> throw new AssertionError("not a read: " + write);
                    case PeerRequest.PrepareClear clear -> throw new AssertionError("not a read: " + clear);
                    case PeerRequest.Hint hint -> throw new AssertionError("not a read: " + hint);
                    case PeerRequest.Prepare prepare -> new PeerReply.Promised(prepare.id(), 1, held, true, List.of());
                    case PeerRequest.Lock lock -> throw new AssertionError("not a read: " + lock);
                    case PeerRequest.Accept accept -> throw new AssertionError("not a read: " + accept);
                });
    }

    /** Rejects the last request sent to a node. */
    public void reject(NodeId from, Failure failure) {
        reject(from, lastTo(from, PeerRequest.class), failure);
    }

    public void reject(NodeId from, PeerRequest request, Failure failure) {
        long epoch = failure instanceof Failure.StaleRing stale ? stale.epoch() : 1;
        receive(from, new PeerReply.Refused(request.id(), epoch, failure));
    }

    /** Rejects the last request sent to a node with a stale-ring failure. */
    public void rejectAsStale(NodeId from, long epoch) {
        reject(from, new Failure.StaleRing(epoch, Failure.Effect.NONE));
    }

    /** Installs a ring and notifies the shard. */
    public void adopt(Ring next) {
        ring = next;
        shard.ringChanged();
        endTask();
    }

    /** Adopts a ring, and ends the brief wait for the replies to a proposal in flight. */
    public void adoptAndWait(Ring next) {
        adopt(next);
        advance(Duration.ofMillis(200));
    }

    /** Installs {@code next} under the next epoch without notifying the shard. */
    public void moveRing(Ring next) {
        ring = Layouts.atEpoch(ring.epoch() + 1, next);
    }

    /** Returns the timer of the last submitted request. */
    public WaitTotals timer() {
        return timer;
    }

    /** Returns the trace that the last submitted request has reported for the slow log. */
    public Trace slowTrace() {
        return Objects.requireNonNull(timer.times(0).trace(), "the request was not slow");
    }

    /** Returns the trace of the last reply, or null. */
    public @Nullable Trace trace() {
        assertThat(replies).isNotEmpty();
        return ((ClientReply.One) replies.get(replies.size() - 1)).trace();
    }

    public ClientReply.Result result() {
        assertThat(replies).hasSize(1);
        return ((ClientReply.One) replies.get(0)).result();
    }

    public <R> R result(Class<R> kind) {
        assertThat(result()).isInstanceOf(kind);
        return kind.cast(result());
    }

    /** Returns the value of the only reply, or null for a miss. */
    public @Nullable String value() {
        Cell.Live live = result(ClientReply.Value.class).cell();
        return live == null ? null : new String(live.bytes(), StandardCharsets.UTF_8);
    }

    /** Asserts that the only reply is a failure of this type, and returns it. */
    public <F> F failure(Class<F> kind) {
        Failure failure = result(ClientReply.Failed.class).failure();
        assertThat(failure).isInstanceOf(kind);
        return kind.cast(failure);
    }

    public static QuorumSettings withHedgeShare(QuorumSettings settings, double share) {
        return changed(settings, share, settings.backgroundRepairShare(), settings.slowThresholdNanos());
    }

    public static QuorumSettings withBackgroundRepairShare(QuorumSettings settings, double share) {
        return changed(settings, settings.hedgeShare(), share, settings.slowThresholdNanos());
    }

    public static QuorumSettings withSlowThreshold(QuorumSettings settings, Duration threshold) {
        return changed(settings, settings.hedgeShare(), settings.backgroundRepairShare(), threshold::toNanos);
    }

    private static QuorumSettings changed(
            QuorumSettings settings, double hedgeShare, double backgroundRepairShare, LongSupplier slowThresholdNanos) {
        return new QuorumSettings(
                settings.caches(),
                settings.limits(),
                settings.readTimeout(),
                settings.writeTimeout(),
                settings.maxClockDrift(),
                settings.maxPending(),
                settings.maxReplyBytes(),
                hedgeShare,
                backgroundRepairShare,
                settings.minPurgeAge(),
                slowThresholdNanos,
                settings.shard(),
                settings.shards(),
                settings.heapBytes());
    }

    /** Returns a copy with the given timeout for both reads and writes. */
    public static QuorumSettings withTimeouts(QuorumSettings settings, Duration timeout) {
        return new QuorumSettings(
                settings.caches(),
                settings.limits(),
                timeout,
                timeout,
                settings.maxClockDrift(),
                settings.maxPending(),
                settings.maxReplyBytes(),
                settings.hedgeShare(),
                settings.backgroundRepairShare(),
                settings.minPurgeAge(),
                settings.slowThresholdNanos(),
                settings.shard(),
                settings.shards(),
                settings.heapBytes());
    }

    public static QuorumSettings withBounds(
            QuorumSettings settings, Limits limits, int maxPending, long maxReplyBytes) {
        return new QuorumSettings(
                settings.caches(),
                limits,
                settings.readTimeout(),
                settings.writeTimeout(),
                settings.maxClockDrift(),
                maxPending,
                maxReplyBytes,
                settings.hedgeShare(),
                settings.backgroundRepairShare(),
                settings.minPurgeAge(),
                settings.slowThresholdNanos(),
                settings.shard(),
                settings.shards(),
                settings.heapBytes());
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static Version version(long wallMillis, NodeId node) {
        return new Version(wallMillis << 16, node);
    }

    /** Returns a live cell stamped by node 2. */
    public static Cell.Live live(long wallMillis, String value) {
        return new Cell.Live(version(wallMillis, SECOND), Cell.NEVER, TypedValue.string(bytes(value)));
    }
}
