package io.murmur.client;

import io.murmur.client.internal.DefaultClientBuilder;
import io.murmur.client.internal.DefaultMurmurClient;
import io.murmur.client.internal.result.DefaultEntryVersion;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.assertj.core.api.Assertions;

/**
 * A cluster of fake nodes n1, n2, ... in zones z1, z2, ..., with one partition. Also creates and closes the test's
 * clients.
 */
public final class FakeCluster implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final List<FakeNode> nodes = new ArrayList<>();
    private final List<MurmurClient> clients = new ArrayList<>();

    /** Creates a cluster in which every node is a replica of every key. */
    static FakeCluster of(int nodes) {
        FakeCluster cluster = new FakeCluster();
        for (int number = 1; number <= nodes; number++) {
            cluster.nodes.add(new FakeNode(number, "z" + number));
        }
        cluster.assignOwners(1, cluster.nodes.toArray(new FakeNode[0]));
        return cluster;
    }

    FakeNode node(int number) {
        return nodes.get(number - 1);
    }

    public FakeNode nodeAt(String address) {
        return nodes.stream()
                .filter(node -> node.address().equals(address))
                .findFirst()
                .orElseThrow();
    }

    List<FakeNode> nodes() {
        return nodes;
    }

    /** Gives all nodes a ring with this epoch, in which the given nodes own the partition. */
    void assignOwners(long epoch, FakeNode... owners) {
        Ring ring = ring(epoch, owners);
        nodes.forEach(node -> node.setRing(ring));
    }

    Ring ring(long epoch, FakeNode... owners) {
        List<NodeId> ids = Arrays.stream(owners).map(FakeNode::id).toList();
        return new Ring(
                epoch, 1, ids.size(), nodes.stream().map(FakeNode::member).toList(), List.of(ids));
    }

    /** Returns a client that is connected to all nodes. Its long attempt timeout prevents retries on a busy machine. */
    public DefaultMurmurClient client(UnaryOperator<DefaultClientBuilder> customizer) {
        DefaultClientBuilder builder = new DefaultClientBuilder()
                .allowPlaintextCredentials()
                .requestTimeout(Duration.ofSeconds(10))
                .startTimeout(TIMEOUT)
                .minAttemptTimeout(TIMEOUT);
        nodes.forEach(node -> builder.seed(node.address()));
        DefaultMurmurClient client = customizer.apply(builder).build();
        clients.add(client);
        await(() -> client.connectedNodeCount() == nodes.size());
        return client;
    }

    public DefaultMurmurClient client() {
        return client(builder -> builder);
    }

    static Cache<String, String> texts(MurmurClient client) {
        return client.cache("texts", Codec.string(), Codec.string());
    }

    static Version wireVersion(WriteResult write) {
        return ((DefaultEntryVersion) write.version()).wireVersion();
    }

    /** Waits until the condition holds, and fails the test on timeout. */
    static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            Assertions.assertThat(System.nanoTime() - end)
                    .as("nanoseconds past the deadline")
                    .isNegative();
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Override
    public void close() {
        clients.forEach(MurmurClient::close);
        nodes.forEach(FakeNode::close);
    }
}
