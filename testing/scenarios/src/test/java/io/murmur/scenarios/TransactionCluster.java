package io.murmur.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply.Shard;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.Network;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Requester;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.TransactionView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated cluster for tests of transactions, whose values are counters. Tests can hold back any message. */
final class TransactionCluster {

    static final Duration TIMEOUT = Duration.ofSeconds(5);
    static final NodeId FIRST = node(1);
    static final NodeId SECOND = node(2);
    static final NodeId THIRD = node(3);
    static final Key A = key("a");
    static final Key B = key("b");
    static final Key C = key("c");

    /** Longer than the lease of a lock. */
    static final Duration LEASE = Duration.ofMillis(500);

    final World world;
    final Ring ring;

    private final Map<NodeId, MurmurProcess> processes = new HashMap<>();
    private final Map<NodeId, Network> networks = new HashMap<>();
    private final List<Hold> holds = new ArrayList<>();
    private final List<Pending<?>> requests = new ArrayList<>();
    private Consumer<Sent> observer = sent -> {};
    private long lastTransactionMessageNanos;
    private boolean isStopped;
    private boolean needsMajorityLocks;

    TransactionCluster(Mutant mutant) {
        this(mutant, 3, 1);
    }

    TransactionCluster(Mutant mutant, int nodes, long seed) {
        this(mutant, nodes, 16, seed);
    }

    TransactionCluster(Mutant mutant, int nodes, int partitions, long seed) {
        this(mutant, nodes, partitions, number -> "zone", seed);
    }

    TransactionCluster(Mutant mutant, int nodes, int partitions, IntFunction<String> zoneOfNode, long seed) {
        this(mutant, SimulationProfile.HINTS_ALONE, nodes, partitions, zoneOfNode, seed);
    }

    TransactionCluster(
            Mutant mutant,
            SimulationProfile profile,
            int nodes,
            int partitions,
            IntFunction<String> zoneOfNode,
            long seed) {
        List<Member> members = IntStream.rangeClosed(1, nodes)
                .mapToObj(n -> new Member(node(n), "node" + n, "host" + n, 7000, "region", zoneOfNode.apply(n), 1))
                .toList();
        ring = RingPlanner.first(partitions, 3, members);
        world = new World(
                seed, WorldSettings.DEFAULT, environment -> start(environment, mutant, profile), Transcript.NONE);
        members.forEach(member -> world.addNode(member.id(), member.name()));
        world.publish(ring);
        world.startAll();
        world.run(Duration.ofSeconds(1));
    }

    private MurmurProcess start(NodeEnvironment environment, Mutant mutant, SimulationProfile profile)
            throws IOException {
        NodeEnvironment intercepted = environment.withNetwork((to, message) -> send(environment, to, message));
        MurmurProcess process = new MurmurProcess(intercepted, mutant, profile, null, profile.caches(mutant));
        processes.put(environment.id(), process);
        networks.put(environment.id(), environment.network());
        return process;
    }

    /** Makes all transactions lock their keys on a majority, as they otherwise do only after a conflict. */
    TransactionCluster withMajorityLocks() {
        needsMajorityLocks = true;
        return this;
    }

    /** Returns a function that is never part of an optimistic attempt. */
    static <R> TransactionFunction<R> pessimistic(TransactionFunction<R> function) {
        return new TransactionFunction<>() {
            @Override
            public CompletableFuture<R> run(TransactionView view) {
                return function.run(view);
            }

            @Override
            public boolean needsMajorityLocks() {
                return true;
            }
        };
    }

    private static NodeId node(int number) {
        return new NodeId(number, number);
    }

    static Key key(String name) {
        return Key.of(ClusterScenario.CACHE.name(), name);
    }

    static List<Key> keys(int count) {
        return IntStream.range(0, count).mapToObj(index -> key("key-" + index)).toList();
    }

    /** Returns A, B, and enough keys between them for their votes to be requested in different messages. */
    static List<Key> fromAToB() {
        return Stream.of(List.of(A), keys(TransactionMessage.MAX_VOTED_KEYS), List.of(B))
                .flatMap(List::stream)
                .toList();
    }

    static int count(@Nullable Cell cell) {
        return cell instanceof Cell.Live live ? Integer.parseInt(new String(live.bytes(), UTF_8)) : 0;
    }

    static Cell.Live counter(int count, Version version) {
        return new Cell.Live(
                version, Cell.NEVER, TypedValue.string(Integer.toString(count).getBytes(UTF_8)));
    }

    /** Increments the written keys, and returns the previous counts of the read ones. */
    static List<Integer> increment(TransactionView view, List<Key> read, List<Key> written) {
        List<Integer> counts = read.stream().map(key -> count(view.get(key))).toList();
        written.forEach(key -> view.put(key, counter(count(view.get(key)) + 1, Version.ZERO)));
        return counts;
    }

    List<NodeId> replicasOf(Key key) {
        return ring.owners(ring.partitionOf(key.slot()), 3);
    }

    Engine engine(NodeId node) {
        return Objects.requireNonNull(processes.get(node)).engine();
    }

    /** Returns the sum of a counter over all shards of all nodes. */
    long total(QuorumCounter counter) {
        return processes.values().stream()
                .mapToLong(process -> process.total(counter))
                .sum();
    }

    // ---- messages

    /**
     * A message between nodes. Each {@linkplain Envelopes part} of a batch counts as one message.
     *
     * @param envelope the message that carries {@code message}, which may be that message itself
     */
    record Sent(NodeId from, NodeId to, Message message, Message envelope) {

        Sent(NodeId from, NodeId to, Message message) {
            this(from, to, message, message);
        }

        /** Returns the request for a key, within a transaction or outside, or null for other messages. */
        @Nullable
        PeerRequest request() {
            return message instanceof PeerRequest it ? it : null;
        }

        boolean isOfTransaction() {
            return Envelopes.isOfTransaction(envelope);
        }

        /** Returns whether this is a request for a key, or for a vote on that key and maybe others. */
        boolean isFor(Key key) {
            return message instanceof TransactionMessage.Vote vote
                    ? vote.orderingKeys().contains(key)
                    : message instanceof PeerRequest it && it.key().equals(key);
        }

        boolean is(TransactionStage stage) {
            return TransactionStage.of(message) == stage;
        }

        boolean is(Class<? extends LeaseMessage.Body> type) {
            return message instanceof LeaseMessage it && type.isInstance(it.body());
        }

        boolean is(TransactionMessage.LockAction action) {
            return message instanceof TransactionMessage.ChangeLocks it && it.action() == action;
        }

        boolean is(TransactionMessage.Verdict verdict) {
            return message instanceof TransactionMessage.Voted it && it.verdict() == verdict;
        }

        boolean is(TransactionMessage.Outcome outcome) {
            return message instanceof TransactionMessage.Resolve it && it.outcome() == outcome;
        }

        boolean isTransactionReply(Class<? extends PeerReply> type) {
            return isOfTransaction() && type.isInstance(message);
        }
    }

    /** Keeps messages from their recipients. The failure detector does not notice. */
    final class Hold {
        private final Predicate<Sent> filter;
        private final List<Sent> held = new ArrayList<>();

        private Hold(Predicate<Sent> filter) {
            this.filter = filter;
        }

        /** Runs until a message is held, and returns the first one. */
        Sent await() {
            TransactionCluster.this.await(() -> !held.isEmpty());
            return held.getFirst();
        }

        Sent last() {
            return held.getLast();
        }

        int size() {
            return held.size();
        }

        /** Lets further messages pass. Those held so far are lost. */
        void drop() {
            holds.remove(this);
        }

        /** Answers the requests held so far with a failure, and keeps holding further ones. */
        void refuse(Failure failure) {
            for (Sent sent : held) {
                Objects.requireNonNull(networks.get(sent.to())).send(sent.from(), refusal(sent, failure));
            }
            held.clear();
        }

        /** Delivers the messages held so far, and lets further ones pass. */
        void release() {
            drop();
            held.forEach(TransactionCluster.this::deliver);
        }
    }

    private static Message refusal(Sent sent, Failure failure) {
        if (sent.message() instanceof TransactionMessage.Vote it) {
            TransactionMessage.Verdict verdict = TransactionMessage.Verdict.FAILED;
            return new TransactionMessage.Voted(
                    it.id(), it.epoch(), it.part(), new Shard(0, 1), verdict, null, failure);
        }
        PeerRequest request = Objects.requireNonNull(sent.request());
        return Envelopes.replyTo(sent.envelope(), new PeerReply.Refused(request.id(), request.epoch(), failure));
    }

    /** Sends a message past all holds. */
    void deliver(Sent sent) {
        Network network = Objects.requireNonNull(networks.get(sent.from()));
        Envelopes.filter(sent.envelope(), sent.message()::equals).forEach(it -> network.send(sent.to(), it));
    }

    Hold hold(Predicate<Sent> filter) {
        holds.add(new Hold(filter));
        return holds.getLast();
    }

    /** Lets the locks of all transactions expire while they wait for a held message or for their function. */
    Hold dropRenewals() {
        return hold(sent -> sent.is(TransactionMessage.LockAction.RENEW));
    }

    /** Cuts the network between a node and some others in both directions. Returns an action that ends the cut. */
    Runnable separate(NodeId node, NodeId... others) {
        Runnable healOutbound = world.cut(Set.of(node), Set.of(others));
        Runnable healInbound = world.cut(Set.of(others), Set.of(node));
        return () -> {
            healOutbound.run();
            healInbound.run();
        };
    }

    void observe(Consumer<Sent> listener) {
        observer = listener;
    }

    private void send(NodeEnvironment from, NodeId to, Message message) {
        Envelopes.filter(message, part -> passes(new Sent(from.id(), to, part, message)))
                .forEach(it -> from.network().send(to, it));
    }

    private boolean passes(Sent sent) {
        // Replies do not count, because a replica with a slow disk may reply long after the transaction has ended.
        if (sent.isOfTransaction() && sent.message() instanceof Message.Request) {
            lastTransactionMessageNanos = world.nowNanos();
        }
        observer.accept(sent);
        for (Hold hold : holds) {
            if (hold.filter.test(sent)) {
                hold.held.add(sent);
                return false;
            }
        }
        return true;
    }

    // ---- requests

    /** A request and, once it has ended, its outcome. */
    final class Pending<R> {
        private final NodeId node;
        private final long startNanos = world.nowNanos();
        private @Nullable CasOutcome<R> outcome;
        private long endNanos;
        private Runnable onEnd = () -> {};

        private Pending(NodeId node) {
            this.node = node;
            requests.add(this);
        }

        private void end(CasOutcome<R> result) {
            assertThat(outcome).as("an earlier outcome").isNull();
            outcome = result;
            endNanos = world.nowNanos();
            onEnd.run();
        }

        @Override
        public String toString() {
            return outcome + " after " + Duration.ofNanos(endNanos - startNanos);
        }

        boolean hasEnded() {
            return outcome != null;
        }

        CasOutcome<R> outcome() {
            await(this::hasEnded);
            return Objects.requireNonNull(outcome);
        }

        /** Runs until the request has succeeded, and returns its result. */
        R result() {
            assertThat(outcome()).isInstanceOf(CasOutcome.Done.class);
            return ((CasOutcome.Done<R>) outcome()).result();
        }

        /** Runs until the request has failed, and returns the reason. */
        Failure failure() {
            assertThat(outcome()).isInstanceOf(CasOutcome.Failed.class);
            return ((CasOutcome.Failed<R>) outcome()).failure();
        }

        /** Runs until the request has succeeded, and returns how long it took. */
        Duration latency() {
            result();
            return Duration.ofNanos(endNanos - startNanos);
        }
    }

    Pending<List<Integer>> increment(NodeId node, List<Key> keys) {
        return transact(node, keys, view -> increment(view, keys, keys));
    }

    <R> Pending<R> transact(NodeId node, List<Key> declared, Function<TransactionView, R> function) {
        return transactAsync(node, declared, view -> CompletableFuture.completedFuture(function.apply(view)));
    }

    /** Starts a transaction whose client keeps waiting after the deadline, as a Redis client does. */
    <R> Pending<R> transactAsync(NodeId node, List<Key> declared, TransactionFunction<R> function) {
        return submit(node, declared, TIMEOUT, () -> true, function);
    }

    /** Starts a transaction whose client is not known to be waiting. */
    <R> Pending<R> submit(NodeId node, List<Key> declared, Duration timeout, TransactionFunction<R> function) {
        return submit(node, declared, timeout, Requester.UNKNOWN, function);
    }

    <R> Pending<R> submit(
            NodeId node, List<Key> declared, Duration timeout, Requester requester, TransactionFunction<R> function) {
        TransactionFunction<R> used =
                needsMajorityLocks && !function.needsMajorityLocks() ? pessimistic(function) : function;
        return start(node, (process, callback) -> process.transact(declared, timeout, requester, used, callback));
    }

    /** Starts any request in a node's process. */
    <R> Pending<R> start(NodeId node, BiConsumer<MurmurProcess, Consumer<CasOutcome<R>>> request) {
        Pending<R> pending = new Pending<>(node);
        world.runInProcess(node, process -> request.accept((MurmurProcess) process, pending::end));
        return pending;
    }

    /** Returns a function that increments keys immediately, but ends only after a delay. */
    TransactionFunction<List<Integer>> slowly(Duration delay, List<Key> read, List<Key> written) {
        return view -> {
            List<Integer> counts = increment(view, read, written);
            CompletableFuture<List<Integer>> result = new CompletableFuture<>();
            world.after(delay, () -> result.complete(counts));
            return result;
        };
    }

    /** Starts an atomic increment of one key, whose result is the new count. */
    Pending<Integer> incrementOne(NodeId node, Key key) {
        return change(node, key, new RegisterAction.Increment(1));
    }

    /** Starts a plain write to two replicas. */
    Pending<Integer> put(NodeId node, Key key, int count) {
        RegisterAction write = new RegisterAction.Write(Integer.toString(count), RegisterAction.FOREVER, false);
        return change(node, (process, callback) -> process.changePlainly(key, write, TIMEOUT, null, callback));
    }

    /** Starts an operation on one key. Every failure is reported as a timeout with the same effect. */
    Pending<Integer> change(NodeId node, Key key, RegisterAction action) {
        return change(node, (process, callback) -> process.change(key, action, TIMEOUT, null, callback));
    }

    private Pending<Integer> change(
            NodeId node, BiConsumer<MurmurProcess, Consumer<RegisterOperation.Result>> request) {
        Pending<Integer> pending = new Pending<>(node);
        world.runInProcess(
                node,
                process -> request.accept(
                        (MurmurProcess) process,
                        result -> pending.end(
                                result instanceof RegisterOperation.Done done
                                        ? new CasOutcome.Done<>(
                                                Integer.valueOf(Objects.requireNonNullElse(done.returnValue(), "0")),
                                                null,
                                                0)
                                        : new CasOutcome.Failed<>(new Failure.Timeout(
                                                0,
                                                1,
                                                result instanceof RegisterOperation.NotDone
                                                        ? Failure.Effect.NONE
                                                        : Failure.Effect.UNKNOWN)))));
        return pending;
    }

    /** Runs a client's request, which is created from its deadline, until it has a result. */
    ClientReply.Result call(NodeId node, LongFunction<ClientRequest> request) {
        List<ClientReply> replies = new ArrayList<>();
        world.runInProcess(node, process -> {
            long now = ((MurmurProcess) process).monotonicNanos();
            engine(node).call(request.apply(now + TIMEOUT.toNanos()), now, Runnable::run, replies::add);
        });
        await(() -> !replies.isEmpty());
        return ((ClientReply.One) replies.getFirst()).result();
    }

    /** Starts a plain read at QUORUM. */
    Pending<Integer> get(NodeId node, Key key) {
        return get(node, key, Consistency.QUORUM);
    }

    Pending<Integer> get(NodeId node, Key key, Consistency level) {
        Pending<Integer> pending = new Pending<>(node);
        world.runInProcess(node, process -> {
            long now = ((MurmurProcess) process).monotonicNanos();
            ClientRequest get = new ClientRequest.Get(0, 0, now + TIMEOUT.toNanos(), key, level);
            ((MurmurProcess) process).call(get, Requester.UNKNOWN, reply -> {
                ClientReply.Result result = ((ClientReply.One) reply).result();
                pending.end(
                        result instanceof ClientReply.Value value
                                ? new CasOutcome.Done<>(count(value.cell()), null, 0)
                                : new CasOutcome.Failed<>(((ClientReply.Failed) result).failure()));
            });
        });
        return pending;
    }

    /** Reads a key until a read lease answers. */
    void lease(NodeId node, Key key) {
        for (int reads = 0; !isReadLeased(node, key); reads++) {
            assertThat(reads).as("reads of %s without a lease", key).isLessThan(20);
        }
    }

    /** Reads a key at QUORUM, and returns whether a read lease has answered. No other read may be in flight. */
    boolean isReadLeased(NodeId node, Key key) {
        long before = total(QuorumCounter.READS_LEASED);
        get(node, key).result();
        return total(QuorumCounter.READS_LEASED) > before;
    }

    /** Reads keys in a transaction on the second node. */
    List<Integer> read(List<Key> keys) {
        return transact(SECOND, keys, view -> increment(view, keys, List.of())).result();
    }

    /** Returns the cell that one replica stores. */
    @Nullable
    Cell stored(NodeId node, Key key) {
        List<Storage.ReadOutcome> outcomes = new ArrayList<>();
        EngineShard shard = engine(node).shardOf(key);
        shard.loop().execute(() -> engine(node).store().shard(shard.index()).read(key, outcomes::add));
        await(() -> !outcomes.isEmpty());
        return ((Storage.ReadOutcome.Found) outcomes.getFirst()).cell();
    }

    /** Returns the cells of the decision records on one replica, including tombstones. */
    List<Cell> decisionCells(NodeId node) {
        Engine engine = engine(node);
        List<Storage.ScanOutcome> pages = new ArrayList<>();
        for (EngineShard shard : engine.shards()) {
            shard.loop()
                    .execute(() -> engine.store()
                            .shard(shard.index())
                            .scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, pages::add));
        }
        await(() -> pages.size() == engine.shards().size());
        return pages.stream()
                .flatMap(page -> ((Storage.ScanOutcome.CellPage) page).entries().stream())
                .filter(entry -> entry.key().kind() == KeyKind.DECISION)
                .map(Storage.KeyedCell::cell)
                .toList();
    }

    /** Sends a cell to one replica as another node's write, and returns whether the replica acknowledges it. */
    boolean store(NodeId node, Key key, Cell cell) {
        return store(node, key, cell, PeerRequest.VoteWait.ALL);
    }

    boolean store(NodeId node, Key key, Cell cell, PeerRequest.VoteWait wait) {
        long id = Long.MAX_VALUE;
        Hold reply = hold(sent -> sent.message() instanceof PeerReply it && it.id() == id);
        NodeId sender = node.equals(THIRD) ? SECOND : THIRD;
        world.runInProcess(node, process -> {
            long deadlineNanos = ((MurmurProcess) process).monotonicNanos() + TIMEOUT.toNanos();
            process.receive(sender, new PeerRequest.Write(id, ring.epoch(), deadlineNanos, key, cell, null, wait));
        });
        Message message = reply.await().message();
        reply.drop();
        return message instanceof PeerReply.WriteReply it && it.superseding() == null;
    }

    /** Stores a cell on all replicas as anti-entropy does, which waits for no lock or vote. */
    void repair(Key key, Cell cell) {
        for (NodeId node : replicasOf(key)) {
            EngineShard shard = engine(node).shardOf(key);
            Storage storage = engine(node).store().shard(shard.index());
            List<Storage.WriteOutcome> outcomes = new ArrayList<>();
            PaxosPromises promises = shard.quorum().promises();
            Runnable write = () -> storage.write(key, promises.beforeWrite(key, cell), Durability.FSYNC, outcomes::add);
            shard.loop().execute(() -> promises.afterLeasesOn(key, cell, write));
            await(() -> !outcomes.isEmpty());
        }
    }

    /** Starts a client that sends one request after another until {@link #finish}. Returns its growing history. */
    <R> List<Pending<R>> repeat(Supplier<Pending<R>> request) {
        List<Pending<R>> history = new ArrayList<>();
        repeat(request, history);
        return history;
    }

    private <R> void repeat(Supplier<Pending<R>> request, List<Pending<R>> history) {
        if (!isStopped) {
            history.add(request.get());
            history.getLast().onEnd = () -> repeat(request, history);
        }
    }

    /** Returns the highest latency of requests that must all succeed. */
    static Duration slowest(List<? extends Pending<?>> history) {
        return history.stream().map(Pending::latency).max(Duration::compareTo).orElseThrow();
    }

    void await(BooleanSupplier condition) {
        assertThat(world.runUntil(condition, TIMEOUT.multipliedBy(6)))
                .as("%s", world.violations())
                .isTrue();
    }

    /** Stops a node permanently, and abandons the requests that it coordinates. */
    void lose(NodeId node) {
        world.lose(node);
        processes.remove(node);
        requests.removeIf(request -> request.node.equals(node));
    }

    /** Stops the clients and the faults, and verifies that all requests end and leave no transaction behind. */
    void finish() {
        isStopped = true;
        holds.clear();
        List.copyOf(requests).forEach(Pending::outcome);
        await(() -> processes.values().stream()
                .flatMap(process -> process.engine().shards().stream())
                .allMatch(shard -> shard.quorum().pendingCalls() == 0));
        // A transaction sends renewals for as long as it has a timer and a reply handler.
        world.run(Duration.ofSeconds(2));
        await(() -> world.nowNanos() - lastTransactionMessageNanos > LEASE.toNanos());
        assertThat(world.violations()).isEmpty();
    }
}
