package io.murmur.scenarios;

import static io.murmur.scenarios.ThreeNodes.MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.ViewOperation;
import io.murmur.simulation.ClusterScenario;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Accesses one key of a new simulated cluster, through a different coordinator for each request. */
final class SingleKeyClient {

    static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "session");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Queue<Message> replies = new ArrayDeque<>();
    private final List<NodeId> coordinators =
            new ArrayList<>(MEMBERS.stream().map(Member::id).toList());
    private final ThreeNodes nodes;
    private int lastId;

    SingleKeyClient(Mutant mutant) {
        this(mutant, SimulationProfile.BRIEF);
    }

    SingleKeyClient(Mutant mutant, SimulationProfile profile) {
        nodes = ThreeNodes.start(mutant, profile, replies::add);
    }

    IdempotencyKey newOrigin() {
        return nodes.newOrigin(0);
    }

    Changed apply(AtomicOperation operation, @Nullable IdempotencyKey origin) {
        ClientReply.Result result = attempt(operation, origin);
        assertThat(result).matches(it -> it instanceof Changed changed && changed.applied(), "applied");
        return (Changed) result;
    }

    ClientReply.Result attempt(AtomicOperation operation, @Nullable IdempotencyKey origin) {
        return send(new ClientRequest.AtomicUpdate(
                ++lastId, 0, deadline(), KEY, operation, false, origin, List.of(), Consistency.SERIAL));
    }

    ClientReply.Result attempt(ViewOperation operation, @Nullable IdempotencyKey origin) {
        return send(view(operation, origin));
    }

    /** Sends an operation to the first node, without waiting for its {@linkplain #nextResult result}. */
    void begin(ViewOperation operation) {
        nodes.send(coordinators.getFirst(), view(operation, null));
    }

    private ClientRequest view(ViewOperation operation, @Nullable IdempotencyKey origin) {
        return new ClientRequest.View(
                ++lastId, 0, deadline(), KEY, operation, ClientRequest.TTL_NONE, Consistency.SERIAL, origin);
    }

    long nowNanos() {
        return nodes.world().nowNanos();
    }

    void advance(Duration duration) {
        nodes.world().run(duration);
    }

    NodeId crashLastCoordinator() {
        NodeId node = coordinators.remove(lastId % coordinators.size());
        nodes.world().crash(node);
        return node;
    }

    void start(NodeId node) {
        nodes.world().start(node);
        coordinators.add(node);
    }

    /** Returns the size of the SSTables of each running node. */
    List<Long> tableBytes() {
        List<Long> sizes = new ArrayList<>();
        for (NodeId node : coordinators) {
            nodes.world()
                    .runInProcess(
                            node,
                            process -> sizes.add(((MurmurProcess) process)
                                    .engine()
                                    .store()
                                    .counters()
                                    .tableBytes()));
        }
        assertThat(nodes.world().runUntil(() -> sizes.size() == coordinators.size(), TIMEOUT))
                .isTrue();
        return sizes;
    }

    byte @Nullable [] read() {
        ClientReply.Result result = send(new ClientRequest.Get(++lastId, 0, deadline(), KEY, Consistency.SERIAL));
        Cell.Live cell = ((ClientReply.Value) result).cell();
        return cell == null ? null : cell.bytes();
    }

    private long deadline() {
        return nodes.deadline(TIMEOUT);
    }

    private ClientReply.Result send(ClientRequest request) {
        nodes.send(coordinators.get(lastId % coordinators.size()), request);
        return nextResult();
    }

    ClientReply.Result nextResult() {
        assertThat(nodes.world().runUntil(() -> !replies.isEmpty(), TIMEOUT)).isTrue();
        return ((ClientReply.One) replies.remove()).result();
    }
}
