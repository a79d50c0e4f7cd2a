package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.membership.PartitionSyncs;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.RingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.RingSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A simulated cluster in which a test decides how far each node gets with the catch-ups of a ring change. */
final class ChangingCluster {

    static final NodeId NEWCOMER = node(9);
    static final String CACHE = ClusterScenario.CACHE.name();
    static final List<Key> KEYS = keysOf(CACHE);

    /** The value of an absent key. */
    static final int ABSENT = 0;

    /** The result of a read that has failed. */
    static final int FAILED = -1;

    /** The time from the death of a node until a change that requires it must have been abandoned. */
    static final Duration ABANDON_TIME = Duration.ofSeconds(33);

    private static final int PARTITIONS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** How far a node gets in a ring change. */
    enum Phase {
        /** The node has copied nothing. */
        STARTED,
        /** The node has copied its first partitions. */
        COPYING,
        /** The ring records that the node has all its partitions. */
        CAUGHT_UP
    }

    private final Map<Long, ClientReply.Result> results = new HashMap<>();
    private final Set<NodeId> haveCopied = new HashSet<>();
    private final World world;
    private final ClientEnvironment client;
    private Function<NodeId, Phase> limits = node -> Phase.CAUGHT_UP;
    private BiPredicate<NodeId, Message> isDropped = (to, message) -> false;
    private @Nullable NodeId replaced;
    private long lastId;

    ChangingCluster(int founders, Mutant mutant) {
        this(founders, Map.of(CACHE, ClusterScenario.CACHE), mutant);
    }

    ChangingCluster(int founders, Map<String, CacheSettings> caches, Mutant mutant) {
        this(founders, SimulationProfile.BRIEF, caches, mutant);
    }

    ChangingCluster(int founders, SimulationProfile profile, Map<String, CacheSettings> caches, Mutant mutant) {
        Mutant controlled = new Mutant("", new Controls(mutant.mutation()));
        world = new World(
                1,
                WorldSettings.DEFAULT,
                node -> new MurmurProcess(node, controlled, profile, plan(node.id(), founders), caches),
                Transcript.NONE);
        IntStream.rangeClosed(1, founders).forEach(number -> world.addNode(node(number), "n" + number));
        world.addSpare(NEWCOMER, "n9");
        client = world.addClient(node(99), "client", (from, message) -> {
            if (message instanceof ClientReply.One reply) {
                results.put(reply.id(), reply.result());
            }
        });
        world.startAll();
        awaitStable(founders);
        world.run(Duration.ofSeconds(3));
    }

    static NodeId node(int number) {
        return new NodeId(number, number);
    }

    /** Returns two keys in each partition. */
    static List<Key> keysOf(String cache) {
        return IntStream.range(0, PARTITIONS)
                .boxed()
                .flatMap(partition -> IntStream.iterate(0, i -> i + 1)
                        .mapToObj(i -> Key.of(cache, "key" + i))
                        .filter(key -> key.slot() * PARTITIONS / Slots.COUNT == partition)
                        .limit(2))
                .toList();
    }

    static Member member(NodeId id) {
        return new Member(id, "n" + id.low(), "host" + id.low(), 7000, "region", "zone", 1);
    }

    private ChangeScenario.Plan plan(NodeId id, int founders) {
        List<NodeId> seeds = List.of(node(1), node(2), node(3));
        return new ChangeScenario.Plan(
                member(id), seeds, founders, PARTITIONS, 3, id.equals(NEWCOMER) ? replaced : null);
    }

    World world() {
        return world;
    }

    Ring ring() {
        return Objects.requireNonNull(world.newestRing());
    }

    /** Sets the phase beyond which each node does not get. */
    void holdAt(Function<NodeId, Phase> phases) {
        limits = phases;
    }

    void release() {
        holdAt(node -> Phase.CAUGHT_UP);
    }

    /** Drops the messages between nodes that match, given their recipient. */
    void drop(BiPredicate<NodeId, Message> filter) {
        isDropped = filter;
    }

    /** Starts the newcomer, which replaces {@code dead}, or joins if that is null. */
    void startNewcomer(@Nullable NodeId dead) {
        replaced = dead;
        world.start(NEWCOMER);
        awaitChange();
    }

    void start(RingChange change) {
        request(change);
        awaitChange();
    }

    void request(RingChange change) {
        client.network().send(liveMember(), new RingMessage.Change(++lastId, change));
    }

    private void awaitChange() {
        await(() -> liveRings().stream().allMatch(ring -> ring != null && ring.transition() != null));
    }

    void awaitPhase(NodeId node, Phase phase) {
        await(() -> switch (phase) {
            case STARTED -> true;
            case COPYING -> haveCopied.contains(node);
            case CAUGHT_UP ->
                Objects.requireNonNull(ring().transition()).synced().contains(node);
        });
    }

    /** Waits until all running nodes have a ring with this number of members and no change in progress. */
    void awaitStable(int members) {
        await(() -> isStable(members));
    }

    boolean isStable(int members) {
        return liveRings().stream()
                .allMatch(ring -> ring != null
                        && ring.transition() == null
                        && ring.members().size() == members);
    }

    private List<@Nullable Ring> liveRings() {
        List<@Nullable Ring> rings = new ArrayList<>();
        world.nodes().stream().filter(world::isUp).forEach(node -> rings.add(world.ringOf(node)));
        return rings;
    }

    void await(BooleanSupplier condition) {
        boolean isMet = world.runUntil(condition, TIMEOUT);
        assertThat(world.violations()).isEmpty();
        assertThat(isMet).as("%s", world.newestRing()).isTrue();
    }

    NodeId liveMember() {
        return ring().members().stream()
                .map(Member::id)
                .filter(world::isUp)
                .findFirst()
                .orElseThrow();
    }

    /** Writes a value from 1 to 127, or deletes the keys if it is {@link #ABSENT}. Returns the acknowledged keys. */
    List<Key> write(List<Key> keys, int value, Consistency level) {
        return write(liveMember(), keys, value, level);
    }

    List<Key> write(NodeId coordinator, List<Key> keys, int value, Consistency level) {
        TypedValue bytes = TypedValue.string(new byte[] {(byte) value});
        Map<Key, ClientReply.Result> written = send(
                coordinator,
                keys,
                key -> value == ABSENT
                        ? new ClientRequest.Delete(++lastId, 0, deadline(), key, level)
                        : new ClientRequest.Put(++lastId, 0, deadline(), key, bytes, ClientRequest.TTL_NONE, level));
        return keys.stream()
                .filter(key -> written.get(key) instanceof ClientReply.Written)
                .toList();
    }

    /** Returns the value of each key, {@link #ABSENT} or {@link #FAILED}. */
    List<Integer> read(NodeId coordinator, List<Key> keys, Consistency level) {
        Map<Key, ClientReply.Result> read =
                send(coordinator, keys, key -> new ClientRequest.Get(++lastId, 0, deadline(), key, level));
        return keys.stream().map(key -> valueOf(read.get(key))).toList();
    }

    private static int valueOf(ClientReply.@Nullable Result result) {
        if (!(result instanceof ClientReply.Value value)) {
            return FAILED;
        }
        Cell.Live cell = value.cell();
        return cell == null ? ABSENT : cell.bytes()[0];
    }

    private long deadline() {
        return client.clock().monotonicNanos() + ClusterScenario.CLIENT_TIMEOUT.toNanos();
    }

    private Map<Key, ClientReply.Result> send(NodeId node, List<Key> keys, Function<Key, ClientRequest> requests) {
        Map<Long, Key> sent = new HashMap<>();
        for (Key key : keys) {
            ClientRequest request = requests.apply(key);
            sent.put(request.id(), key);
            client.network().send(node, request);
        }
        await(() -> results.keySet().containsAll(sent.keySet()));
        Map<Key, ClientReply.Result> byKey = new HashMap<>();
        sent.forEach((id, key) -> byKey.put(key, results.remove(id)));
        return byKey;
    }

    /** Delays catch-ups and drops messages, and passes on the hooks that the mutants of these tests use. */
    private final class Controls extends Mutation {
        private final Mutation mutation;

        Controls(Mutation mutation) {
            this.mutation = mutation;
        }

        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
            NodeEnvironment filtered = environment.withNetwork((to, message) -> {
                if (!isDropped.test(to, message)) {
                    environment.network().send(to, message);
                }
            });
            return mutation.mutateEnvironment(filtered, process);
        }

        @Override
        Mutation forNewProcess() {
            return new Controls(mutation.forNewProcess());
        }

        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return mutation.mutateRings(rings, currentRequest);
        }

        @Override
        GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
            return mutation.mutateGrantedLeases(leases);
        }

        @Override
        BulkWrites mutateBulkWrites(BulkWrites writes) {
            return mutation.mutateBulkWrites(writes);
        }

        @Override
        Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
            return mutation.mutateDecidedRing(decided, local, self);
        }

        @Override
        PartitionSyncs mutateSyncs(PartitionSyncs syncs, NodeEnvironment environment) {
            return (partition, callback) -> {
                List<PartitionSyncs.Handle> started = new ArrayList<>();
                whenAllowed(
                        environment,
                        Phase.COPYING,
                        () -> started.add(syncs.catchUp(partition, failure -> {
                            haveCopied.add(environment.id());
                            whenAllowed(environment, Phase.CAUGHT_UP, () -> callback.accept(failure));
                        })));
                return () -> started.forEach(PartitionSyncs.Handle::cancel);
            };
        }

        private void whenAllowed(NodeEnvironment environment, Phase phase, Runnable step) {
            if (limits.apply(environment.id()).compareTo(phase) >= 0) {
                step.run();
            } else {
                environment.control().timers().after(POLL_INTERVAL, () -> whenAllowed(environment, phase, step));
            }
        }
    }
}
