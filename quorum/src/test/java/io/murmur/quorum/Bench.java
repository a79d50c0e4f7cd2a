package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Hints;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Uses;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The shard of node 1, an owner of every key; the other owners, its storage and its clock are moved by hand. */
final class Bench {

    static final CacheSettings CACHE = CacheSettings.named("cache");
    static final CacheSettings BRIEF =
            new CacheSettings("brief", 3, Level.QUORUM, Level.QUORUM, Durability.INTERVAL, Duration.ofMinutes(1));
    static final Key KEY = Key.of("cache", "key");
    static final NodeId SELF = Layouts.node(1);
    static final NodeId SECOND = Layouts.node(2);
    static final NodeId THIRD = Layouts.node(3);
    static final long WALL_MILLIS = 1_000_000;
    static final int SHARD = 5;

    /** A message that has left. */
    record Sent(NodeId to, Message message) {}

    /** Answers at once, or, when slow, once it is told to; refuses with a fault while it has one. */
    static final class HandStorage implements Storage {
        final Map<Key, Cell> held = new HashMap<>();
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        /** The readings promised, in the order in which they were. */
        final List<Long> promises = new ArrayList<>();

        /** Values that count as used. */
        final List<Uses.Used> used = new ArrayList<>();

        boolean isSlow;
        boolean isInMemory;
        boolean isLate;
        boolean isFull;
        int reads;
        int writes;

        @Nullable
        StorageFault fault;

        @Nullable
        Durability lastDurability;

        @Override
        public void read(Key key, Consumer<ReadOutcome> then) {
            reads++;
            does(() -> then.accept(
                    fault == null ? new ReadOutcome.Found(held.get(key)) : new ReadOutcome.Refused(fault, "told so")));
        }

        @Override
        public ReadOutcome.@Nullable Found readAtOnce(Key key) {
            return isInMemory ? new ReadOutcome.Found(held.get(key)) : null;
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
            writes++;
            lastDurability = durability;
            if (isFull) {
                does(() -> then.accept(new WriteOutcome.Refused(StorageFault.DISK_FULL, "no room")));
                return;
            }
            does(() -> then.accept(
                    fault == null
                            ? new WriteOutcome.Held(held.merge(key, cell, Cell::mergePresent), isLate)
                            : new WriteOutcome.Refused(fault, "told so")));
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> then) {
            promises.add(timestamp);
            does(() -> then.accept(
                    fault == null ? new PromiseOutcome.Kept() : new PromiseOutcome.Refused(fault, "told so")));
        }

        @Override
        public void settled(Runnable then) {
            does(then);
        }

        @Override
        public Uses uses() {
            return new Uses() {
                @Override
                public void find(String cache, long upToTimestamp, int most, Consumer<List<Used>> then) {
                    then.accept(List.copyOf(used));
                }

                @Override
                public Used of(Key key) {
                    return used.stream()
                            .filter(one -> one.key().equals(key))
                            .findAny()
                            .orElse(Used.never(key));
                }

                @Override
                public void set(Used now) {
                    used.replaceAll(one -> one.key().equals(now.key()) ? now : one);
                }
            };
        }

        private void does(Runnable work) {
            if (isSlow) {
                waiting.add(work);
            } else {
                work.run();
            }
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
            then.accept(new ScanOutcome.Page(
                    held.entrySet().stream()
                            .filter(entry -> entry.getKey().slot() >= firstSlot
                                    && entry.getKey().slot() <= lastSlot
                                    && (after == null || entry.getKey().compareTo(after) > 0))
                            .sorted(Map.Entry.comparingByKey())
                            .limit(limit)
                            .map(entry -> new Entry(entry.getKey(), entry.getValue()))
                            .toList(),
                    true));
        }

        /** What was read is read now, and what was written is durable now. */
        void catchUp() {
            while (!waiting.isEmpty()) {
                waiting.removeFirst().run();
            }
        }
    }

    /** A hint that the shard has asked for. */
    record Hinted(NodeId owner, Key key, Cell cell, Consumer<Boolean> then) {}

    /** Keeps hints at once, or, when slow, once it is told to; refuses while it is full. */
    static final class HandHints implements Hints {
        final List<Hinted> asked = new ArrayList<>();
        private final Deque<Hinted> waiting = new ArrayDeque<>();
        boolean isSlow;
        boolean isFull;

        @Override
        public void keep(NodeId target, Key key, Cell cell, Consumer<Boolean> then) {
            Hinted hinted = new Hinted(target, key, cell, then);
            asked.add(hinted);
            if (isSlow) {
                waiting.add(hinted);
            } else {
                then.accept(!isFull);
            }
        }

        void catchUp() {
            while (!waiting.isEmpty()) {
                waiting.removeFirst().then().accept(!isFull);
            }
        }

        List<NodeId> owners() {
            return asked.stream().map(Hinted::owner).toList();
        }

        /** The values that are kept for an owner, in the order in which they came. */
        List<String> valuesFor(NodeId owner) {
            return asked.stream()
                    .filter(hinted -> hinted.owner().equals(owner))
                    .map(hinted -> new String(((Cell.Live) hinted.cell()).value(), StandardCharsets.UTF_8))
                    .toList();
        }
    }

    final HandHints hints = new HandHints();
    final HandStorage storage = new HandStorage();

    /** With each write of a batch as a message of its own. */
    final List<Sent> sent = new ArrayList<>();

    final List<Sent> batches = new ArrayList<>();
    final List<ClientReply> replies = new ArrayList<>();
    final Set<NodeId> dead = new HashSet<>();
    /** Whom the node was told to ask for a newer ring. */
    final Set<NodeId> askedForRing = new HashSet<>();

    final QuorumShard shard;
    final PeerCalls calls;
    Ring ring;

    private final HandTime time = new HandTime();
    private final Clock clock = time.clock(0);
    private long lastCall;

    /** One region with three owners. */
    Bench() {
        this(Layouts.ring(3));
    }

    Bench(Ring ring) {
        this(ring, UnaryOperator.identity());
    }

    Bench(Ring ring, UnaryOperator<QuorumSettings> change) {
        this(ring, change, 1, 0);
    }

    Bench(Ring ring, UnaryOperator<QuorumSettings> change, long seed, long greatestTimestamp) {
        this(ring, change, seed, greatestTimestamp, new BudgetShares());
    }

    /** @param shares the same for all shards of the node */
    Bench(Ring ring, UnaryOperator<QuorumSettings> change, long seed, long greatestTimestamp, BudgetShares shares) {
        this.ring = ring;
        RingSource rings = new RingSource() {
            @Override
            public Ring current() {
                return Bench.this.ring;
            }

            @Override
            public void newerAt(NodeId node) {
                askedForRing.add(node);
            }
        };
        calls = new PeerCalls(SHARD, rings, new Random(seed));
        QuorumEnvironment environment = new QuorumEnvironment(
                SELF,
                clock,
                time,
                this::send,
                calls,
                storage,
                node -> !dead.contains(node),
                new Random(seed),
                rings,
                hints);
        Map<String, CacheSettings> caches = Map.of("cache", CACHE, "brief", BRIEF);
        shard = new QuorumShard(
                environment,
                change.apply(withBackgroundRepairShare(QuorumSettings.of(caches, SHARD), 0)),
                shares,
                greatestTimestamp,
                0);
    }

    private void send(NodeId to, Message message) {
        if (message instanceof StoreWrites batch) {
            batches.add(new Sent(to, batch));
            batch.writes().forEach(write -> sent.add(new Sent(to, write)));
        } else {
            sent.add(new Sent(to, message));
        }
    }

    long nanos() {
        return time.nanos();
    }

    Clock clock() {
        return clock;
    }

    /** Later than any timeout. */
    long inFiveSeconds() {
        return time.inFiveSeconds();
    }

    int timersWaiting() {
        return time.timersWaiting();
    }

    void pass(Duration length) {
        time.pass(length);
    }

    /** Stands still, as a frozen process does: no timer runs before the next {@link #pass}. */
    void freeze(Duration length) {
        time.freeze(length);
    }

    /** So long that whoever was found away is no longer waited for. */
    void passAnAbsence() {
        pass(Duration.ofMillis(500));
    }

    /** Another node asks this one, or answers it. */
    void receive(NodeId from, Message message) {
        switch (message) {
            case PeerRequest request -> shard.receive(from, request);
            case StoreWrites request -> shard.receive(from, request);
            case CompareDigests request -> shard.receive(from, request);
            case Message.Reply reply -> calls.receive(from, reply);
            default -> throw new AssertionError("nobody sends this here: " + message);
        }
    }

    /** A write is the last of its turn, and so leaves at once. */
    void call(ClientRequest request) {
        if (request instanceof ClientRequest.Put
                || request instanceof ClientRequest.PutAll
                || request instanceof ClientRequest.Delete) {
            time.inOneTurn(() -> shard.coordinate(request, replies::add));
        } else {
            shard.coordinate(request, replies::add);
        }
    }

    void put(String value, @Nullable Level level) {
        call(new ClientRequest.Put(++lastCall, 1, inFiveSeconds(), KEY, bytes(value), 0, level));
    }

    void putSloppily(String value, @Nullable Level level) {
        call(new ClientRequest.Put(++lastCall, 1, inFiveSeconds(), KEY, bytes(value), 0, level, true, false, null));
    }

    void putTraced(String value, @Nullable Level level, boolean sloppy) {
        call(new ClientRequest.Put(++lastCall, 1, inFiveSeconds(), KEY, bytes(value), 0, level, sloppy, true, null));
    }

    void getTraced(@Nullable Level level) {
        call(new ClientRequest.Get(++lastCall, 1, inFiveSeconds(), KEY, level, true));
    }

    void get(@Nullable Level level) {
        call(new ClientRequest.Get(++lastCall, 1, inFiveSeconds(), KEY, level));
    }

    /** The messages of a kind that have left for a node. */
    <M> List<M> sentTo(NodeId node, Class<M> kind) {
        return sent.stream()
                .filter(one -> one.to().equals(node) && kind.isInstance(one.message()))
                .map(one -> kind.cast(one.message()))
                .toList();
    }

    <M> M lastTo(NodeId node, Class<M> kind) {
        List<M> all = sentTo(node, kind);
        assertThat(all).as("sent to " + node).isNotEmpty();
        return all.get(all.size() - 1);
    }

    void acknowledge(NodeId from) {
        receive(
                from,
                new PeerReply.WriteReply(lastTo(from, PeerRequest.Write.class).id(), 1, null));
    }

    /** A stand-in has made the last hint it got durable. */
    void keep(NodeId standIn) {
        receive(
                standIn,
                new PeerReply.HintStored(lastTo(standIn, PeerRequest.Hint.class).id(), 1));
    }

    void supersede(NodeId from, Version greater) {
        receive(
                from,
                new PeerReply.WriteReply(lastTo(from, PeerRequest.Write.class).id(), 1, greater));
    }

    /** The node answers the last read or digest read as an owner that holds this cell. */
    void answer(NodeId from, @Nullable Cell held) {
        answer(from, lastTo(from, PeerRequest.class), held);
    }

    void answer(NodeId from, PeerRequest request, @Nullable Cell held) {
        receive(
                from,
                switch (request) {
                    case PeerRequest.Read read -> new PeerReply.ReadReply(read.id(), 1, held);
                    case PeerRequest.ReadDigest read ->
                        new PeerReply.DigestReply(read.id(), 1, held == null ? null : Digest.of(held));
                    case PeerRequest.Write write -> throw new AssertionError("not a read: " + write);
                    case PeerRequest.Hint hint -> throw new AssertionError("not a read: " + hint);
                    case PeerRequest.Prepare prepare -> new PeerReply.Promised(prepare.id(), 1, held, true, List.of());
                    case PeerRequest.Accept accept -> throw new AssertionError("not a read: " + accept);
                });
    }

    /** The node refuses the last request it got. */
    void refuse(NodeId from, Failure failure) {
        refuse(from, lastTo(from, PeerRequest.class), failure);
    }

    void refuse(NodeId from, PeerRequest request, Failure failure) {
        long epoch = failure instanceof Failure.StaleRing stale ? stale.epoch() : 1;
        receive(from, new PeerReply.Refused(request.id(), epoch, failure));
    }

    /** The node refuses its last request by a ring of its own. */
    void refuseByRing(NodeId from, long epoch) {
        refuse(from, new Failure.StaleRing(epoch, Failure.Effect.NONE));
    }

    /** The shard learns of a ring. */
    void adopt(Ring next) {
        ring = next;
        shard.ringChanged();
    }

    /** The ring of the next epoch, of which the shard has yet to be told, with the members and owners of this one. */
    void moveRing(Ring next) {
        ring = Layouts.atEpoch(ring.epoch() + 1, next);
    }

    /** What came with the last reply. */
    @Nullable
    Trace trace() {
        assertThat(replies).isNotEmpty();
        return ((ClientReply.One) replies.get(replies.size() - 1)).trace();
    }

    ClientReply.Result result() {
        assertThat(replies).hasSize(1);
        return ((ClientReply.One) replies.get(0)).result();
    }

    <R> R result(Class<R> kind) {
        assertThat(result()).isInstanceOf(kind);
        return kind.cast(result());
    }

    /** What the only call, a read, found; null for nothing. */
    @Nullable
    String value() {
        Cell.Live live = result(ClientReply.Value.class).cell();
        return live == null ? null : new String(live.value(), StandardCharsets.UTF_8);
    }

    /** The failure of the only call, which must be of this kind. */
    <F> F failure(Class<F> kind) {
        Failure failure = result(ClientReply.Failed.class).failure();
        assertThat(failure).isInstanceOf(kind);
        return kind.cast(failure);
    }

    static QuorumSettings withHedgeShare(QuorumSettings settings, double share) {
        return changed(settings, share, settings.backgroundRepairShare(), settings.slowThreshold());
    }

    static QuorumSettings withBackgroundRepairShare(QuorumSettings settings, double share) {
        return changed(settings, settings.hedgeShare(), share, settings.slowThreshold());
    }

    static QuorumSettings withSlowThreshold(QuorumSettings settings, Duration threshold) {
        return changed(settings, settings.hedgeShare(), settings.backgroundRepairShare(), threshold);
    }

    private static QuorumSettings changed(
            QuorumSettings settings, double hedgeShare, double backgroundRepairShare, Duration slowThreshold) {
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
                settings.forgottenAfter(),
                slowThreshold,
                settings.shard(),
                settings.shards());
    }

    static QuorumSettings withBounds(QuorumSettings settings, Limits limits, int maxPending, long maxReplyBytes) {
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
                settings.forgottenAfter(),
                settings.slowThreshold(),
                settings.shard(),
                settings.shards());
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static Version version(long wallMillis, NodeId node) {
        return new Version(wallMillis << 16, node);
    }

    /** A value written by way of the second node. */
    static Cell.Live live(long wallMillis, String value) {
        return new Cell.Live(version(wallMillis, SECOND), Cell.NEVER, bytes(value));
    }
}
