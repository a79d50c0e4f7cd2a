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
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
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
@SuppressWarnings("this-escape") // The shard calls back only after construction.
public class Bench {

    public static final CacheSettings CACHE = CacheSettings.named("cache");
    public static final CacheSettings BRIEF =
            new CacheSettings("brief", 3, Level.QUORUM, Level.QUORUM, Durability.INTERVAL, Duration.ofMinutes(1));
    public static final Key KEY = Key.of("cache", "key");
    public static final NodeId SELF = Layouts.node(1);
    public static final NodeId SECOND = Layouts.node(2);
    public static final NodeId THIRD = Layouts.node(3);
    public static final long WALL_MILLIS = 1_000_000;
    public static final int SHARD = 5;

    /** A message that has left. */
    public record Sent(NodeId to, Message message) {}

    /** Answers at once, or, when slow, once it is told to; refuses with a fault while it has one. */
    public static final class HandStorage implements Storage {
        public final Map<Key, Cell> held = new HashMap<>();
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        /** The readings promised, in the order in which they were. */
        public final List<Long> promises = new ArrayList<>();

        /** Values that count as used. */
        public final List<Uses.Used> used = new ArrayList<>();

        public boolean isSlow;
        public boolean isInMemory;
        public boolean isLate;
        public boolean isFull;
        public int reads;
        public int writes;

        public @Nullable StorageFault fault;

        public @Nullable Durability lastDurability;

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
        public void catchUp() {
            while (!waiting.isEmpty()) {
                waiting.removeFirst().run();
            }
        }
    }

    /** A hint that the shard has asked for. */
    public record Hinted(NodeId owner, Key key, Cell cell, Consumer<Boolean> then) {}

    /** Keeps hints at once, or, when slow, once it is told to; refuses while it is full. */
    public static final class HandHints implements Hints {
        public final List<Hinted> asked = new ArrayList<>();
        private final Deque<Hinted> waiting = new ArrayDeque<>();
        public boolean isSlow;
        public boolean isFull;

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

        public void catchUp() {
            while (!waiting.isEmpty()) {
                waiting.removeFirst().then().accept(!isFull);
            }
        }

        public List<NodeId> owners() {
            return asked.stream().map(Hinted::owner).toList();
        }

        /** The values that are kept for an owner, in the order in which they came. */
        public List<String> valuesFor(NodeId owner) {
            return asked.stream()
                    .filter(hinted -> hinted.owner().equals(owner))
                    .map(hinted -> new String(((Cell.Live) hinted.cell()).value(), StandardCharsets.UTF_8))
                    .toList();
        }
    }

    public final HandHints hints = new HandHints();
    public final HandStorage storage = new HandStorage();

    /** With each write of a batch as a message of its own. */
    public final List<Sent> sent = new ArrayList<>();

    public final List<Sent> batches = new ArrayList<>();
    public final List<ClientReply> replies = new ArrayList<>();
    public final Set<NodeId> dead = new HashSet<>();
    /** Whom the node was told to ask for a newer ring. */
    public final Set<NodeId> askedForRing = new HashSet<>();

    protected final QuorumEnvironment environment;
    protected final QuorumSettings settings;
    public final QuorumShard shard;
    public final PeerCalls calls;
    public Ring ring;

    private final HandTime time = new HandTime();
    private final Clock clock = time.clock(0);
    private long lastCall;

    /** One region with three owners. */
    public Bench() {
        this(Layouts.ring(3));
    }

    public Bench(Ring ring) {
        this(ring, UnaryOperator.identity());
    }

    public Bench(Ring ring, UnaryOperator<QuorumSettings> change) {
        this(ring, change, 1, 0);
    }

    public Bench(Ring ring, UnaryOperator<QuorumSettings> change, long seed, long greatestTimestamp) {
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
        environment = new QuorumEnvironment(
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
        settings = change.apply(withBackgroundRepairShare(QuorumSettings.of(caches, SHARD), 0));
        shard = new QuorumShard(environment, settings, greatestTimestamp, 0);
    }

    private void send(NodeId to, Message message) {
        if (message instanceof StoreWrites batch) {
            batches.add(new Sent(to, batch));
            batch.writes().forEach(write -> sent.add(new Sent(to, write)));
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

    /** Later than any timeout. */
    public long inFiveSeconds() {
        return time.inFiveSeconds();
    }

    public int timersWaiting() {
        return time.timersWaiting();
    }

    public void pass(Duration length) {
        time.pass(length);
    }

    /** Stands still, as a frozen process does: no timer runs before the next {@link #pass}. */
    public void freeze(Duration length) {
        time.freeze(length);
    }

    /** So long that whoever was found away is no longer waited for. */
    public void passAnAbsence() {
        pass(Duration.ofMillis(500));
    }

    /** Another node asks this one, or answers it. */
    public void receive(NodeId from, Message message) {
        switch (message) {
            case PeerRequest request -> shard.receive(from, request);
            case StoreWrites request -> shard.receive(from, request);
            case CompareDigests request -> shard.receive(from, request);
            case Message.Reply reply -> calls.receive(from, reply);
            default -> throw new AssertionError("nobody sends this here: " + message);
        }
    }

    /** A write is the last of its turn, and so leaves at once. */
    public void call(ClientRequest request) {
        if (request instanceof ClientRequest.Put
                || request instanceof ClientRequest.PutAll
                || request instanceof ClientRequest.Delete) {
            time.inOneTurn(() -> shard.coordinate(request, replies::add));
        } else {
            shard.coordinate(request, replies::add);
        }
    }

    public void put(String value, @Nullable Level level) {
        call(new ClientRequest.Put(++lastCall, 1, inFiveSeconds(), KEY, bytes(value), 0, level));
    }

    public void putSloppily(String value, @Nullable Level level) {
        call(new ClientRequest.Put(++lastCall, 1, inFiveSeconds(), KEY, bytes(value), 0, level, true, false, null));
    }

    public void putTraced(String value, @Nullable Level level, boolean sloppy) {
        call(new ClientRequest.Put(++lastCall, 1, inFiveSeconds(), KEY, bytes(value), 0, level, sloppy, true, null));
    }

    public void getTraced(@Nullable Level level) {
        call(new ClientRequest.Get(++lastCall, 1, inFiveSeconds(), KEY, level, true));
    }

    public void get(@Nullable Level level) {
        call(new ClientRequest.Get(++lastCall, 1, inFiveSeconds(), KEY, level));
    }

    /** The messages of a kind that have left for a node. */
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

    public void acknowledge(NodeId from) {
        receive(
                from,
                new PeerReply.WriteReply(lastTo(from, PeerRequest.Write.class).id(), 1, null));
    }

    /** A stand-in has made the last hint it got durable. */
    public void keep(NodeId standIn) {
        receive(
                standIn,
                new PeerReply.HintStored(lastTo(standIn, PeerRequest.Hint.class).id(), 1));
    }

    public void supersede(NodeId from, Version greater) {
        receive(
                from,
                new PeerReply.WriteReply(lastTo(from, PeerRequest.Write.class).id(), 1, greater));
    }

    /** The node answers the last read or digest read as an owner that holds this cell. */
    public void answer(NodeId from, @Nullable Cell held) {
        answer(from, lastTo(from, PeerRequest.class), held);
    }

    public void answer(NodeId from, PeerRequest request, @Nullable Cell held) {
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
    public void refuse(NodeId from, Failure failure) {
        refuse(from, lastTo(from, PeerRequest.class), failure);
    }

    public void refuse(NodeId from, PeerRequest request, Failure failure) {
        long epoch = failure instanceof Failure.StaleRing stale ? stale.epoch() : 1;
        receive(from, new PeerReply.Refused(request.id(), epoch, failure));
    }

    /** The node refuses its last request by a ring of its own. */
    public void refuseByRing(NodeId from, long epoch) {
        refuse(from, new Failure.StaleRing(epoch, Failure.Effect.NONE));
    }

    /** The shard learns of a ring. */
    public void adopt(Ring next) {
        ring = next;
        shard.ringChanged();
    }

    /** The ring of the next epoch, of which the shard has yet to be told, with the members and owners of this one. */
    public void moveRing(Ring next) {
        ring = Layouts.atEpoch(ring.epoch() + 1, next);
    }

    /** What came with the last reply. */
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

    /** What the only call, a read, found; null for nothing. */
    public @Nullable String value() {
        Cell.Live live = result(ClientReply.Value.class).cell();
        return live == null ? null : new String(live.value(), StandardCharsets.UTF_8);
    }

    /** The failure of the only call, which must be of this kind. */
    public <F> F failure(Class<F> kind) {
        Failure failure = result(ClientReply.Failed.class).failure();
        assertThat(failure).isInstanceOf(kind);
        return kind.cast(failure);
    }

    public static QuorumSettings withHedgeShare(QuorumSettings settings, double share) {
        return changed(settings, share, settings.backgroundRepairShare(), settings.slowThreshold());
    }

    public static QuorumSettings withBackgroundRepairShare(QuorumSettings settings, double share) {
        return changed(settings, settings.hedgeShare(), share, settings.slowThreshold());
    }

    public static QuorumSettings withSlowThreshold(QuorumSettings settings, Duration threshold) {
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
                settings.forgottenAfter(),
                settings.slowThreshold(),
                settings.shard(),
                settings.shards());
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static Version version(long wallMillis, NodeId node) {
        return new Version(wallMillis << 16, node);
    }

    /** A value written by way of the second node. */
    public static Cell.Live live(long wallMillis, String value) {
        return new Cell.Live(version(wallMillis, SECOND), Cell.NEVER, bytes(value));
    }
}
