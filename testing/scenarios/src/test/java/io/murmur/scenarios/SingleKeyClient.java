package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.ViewOperation;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Accesses one key of a new simulated cluster, through a different coordinator for each request. */
final class SingleKeyClient {

    private static final List<Member> MEMBERS = IntStream.rangeClosed(1, 3)
            .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
            .toList();
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "session");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final NodeId ID = new NodeId(9, 9);

    private final Queue<Message> replies = new ArrayDeque<>();
    private final List<NodeId> coordinators =
            new ArrayList<>(MEMBERS.stream().map(Member::id).toList());
    private final World world;
    private final ClientEnvironment environment;
    private int lastId;

    SingleKeyClient(Mutant mutant) {
        this(mutant, SimulationProfile.BRIEF);
    }

    SingleKeyClient(Mutant mutant, SimulationProfile profile) {
        world = new World(1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, profile), Transcript.NONE);
        MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
        world.publish(RingPlanner.first(16, 3, MEMBERS));
        environment = world.addClient(ID, "client", (from, reply) -> replies.add(reply));
        world.startAll();
        world.run(Duration.ofSeconds(3));
    }

    IdempotencyKey newOrigin() {
        Version id =
                new Version(Version.before(environment.clock().wallMillis()).timestamp(), ID);
        return new IdempotencyKey(id, environment.clock().monotonicNanos(), false);
    }

    Changed apply(AtomicOperation operation, @Nullable IdempotencyKey origin) {
        ClientReply.Result result = attempt(operation, origin);
        assertThat(result).matches(it -> it instanceof Changed changed && changed.applied(), "applied");
        return (Changed) result;
    }

    ClientReply.Result attempt(AtomicOperation operation, @Nullable IdempotencyKey origin) {
        return send(new ClientRequest.AtomicUpdate(++lastId, 0, deadline(), KEY, operation, false, origin));
    }

    ClientReply.Result attempt(ViewOperation operation, @Nullable IdempotencyKey origin) {
        return send(view(operation, origin));
    }

    /** Sends an operation to the first node, without waiting for its {@linkplain #nextResult result}. */
    void begin(ViewOperation operation) {
        environment.network().send(coordinators.getFirst(), view(operation, null));
    }

    private ClientRequest view(ViewOperation operation, @Nullable IdempotencyKey origin) {
        return new ClientRequest.View(
                ++lastId, 0, deadline(), KEY, operation, ClientRequest.TTL_NONE, Consistency.SERIAL, origin);
    }

    void advance(Duration duration) {
        world.run(duration);
    }

    NodeId crashLastCoordinator() {
        NodeId node = coordinators.remove(lastId % coordinators.size());
        world.crash(node);
        return node;
    }

    void start(NodeId node) {
        world.start(node);
        coordinators.add(node);
    }

    /** Returns the size of the SSTables of each running node. */
    List<Long> tableBytes() {
        List<Long> sizes = new ArrayList<>();
        for (NodeId node : coordinators) {
            world.runInProcess(
                    node,
                    process -> sizes.add(((MurmurProcess) process)
                            .engine()
                            .store()
                            .counters()
                            .tableBytes()));
        }
        assertThat(world.runUntil(() -> sizes.size() == coordinators.size(), TIMEOUT))
                .isTrue();
        return sizes;
    }

    byte @Nullable [] read() {
        ClientReply.Result result = send(new ClientRequest.Get(++lastId, 0, deadline(), KEY, Consistency.SERIAL));
        Cell.Live cell = ((ClientReply.Value) result).cell();
        return cell == null ? null : cell.bytes();
    }

    private long deadline() {
        return environment.clock().monotonicNanos() + TIMEOUT.toNanos();
    }

    private ClientReply.Result send(ClientRequest request) {
        environment.network().send(coordinators.get(lastId % coordinators.size()), request);
        return nextResult();
    }

    ClientReply.Result nextResult() {
        assertThat(world.runUntil(() -> !replies.isEmpty(), TIMEOUT)).isTrue();
        return ((ClientReply.One) replies.remove()).result();
    }
}
