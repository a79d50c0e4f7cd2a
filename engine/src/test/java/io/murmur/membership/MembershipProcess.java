package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.RingMessage;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated process that runs only the membership protocols. Its fake catch-ups take a random time and sometimes
 * fail.
 */
final class MembershipProcess implements SimulatedProcess {

    static final MembershipSettings SETTINGS = new MembershipSettings(300, 20, 1_000, 3_000, 1_000, 300);

    private final NodeEnvironment environment;
    private final ConsensusMutant mutant;
    private final RingConsensus consensus;
    private final BootstrapScheduler catchUp;
    private boolean isRejected;

    MembershipProcess(NodeEnvironment environment, ConsensusMutant mutant, Consumer<Ring> adopted) throws IOException {
        this.environment = environment;
        this.mutant = mutant;
        RingStore store = store();
        this.consensus = RingConsensus.open(
                environment.id(), SETTINGS, store, environment.network(), environment.timers(), environment.random());
        Ring ring = consensus.ring();
        if (ring != null) {
            adopted.accept(ring);
        }
        consensus.onAdopted(adopted);
        this.catchUp = new BootstrapScheduler(
                environment.id(),
                consensus,
                this::catchUp,
                environment.clock(),
                environment.timers(),
                environment.random(),
                2);
    }

    private RingStore store() {
        return mutant.wrapStore(
                new DiskRingStore(
                        environment.disk(), environment.background(), environment.shard(), environment.fatal()),
                environment);
    }

    private PartitionSyncs.Handle catchUp(int partition, Consumer<@Nullable String> callback) {
        Duration time = Duration.ofMillis(1 + environment.random().nextInt(200));
        String failure = environment.random().nextInt(4) == 0 ? "not enough sources" : null;
        return environment.timers().after(time, () -> callback.accept(failure))::cancel;
    }

    /** Starts the bootstrap scheduler and the join protocol. */
    MembershipProcess joining(Member self) throws IOException {
        catchUp.start();
        JoinProtocol.start(
                self,
                null,
                consensus,
                store(),
                environment.timers(),
                environment.random(),
                previous -> PreviousIdentity.Verdict.NEEDS_OPERATOR,
                reason -> isRejected = true);
        return this;
    }

    /** Returns whether this node will still ask to join, which it may do after a long backoff. */
    boolean wantsToJoin(NodeId self) {
        Ring ring = ring();
        return !isRejected && (ring == null || ring.member(self) == null);
    }

    /** Keeps trying to create the cluster until this node has a ring. */
    MembershipProcess founding(ClusterFounding.InitialSettings terms, Supplier<ClusterFounding.Discovered> discovered) {
        retryFounding(new ClusterFounding(environment.id(), terms, consensus), discovered);
        return this;
    }

    private void retryFounding(ClusterFounding founding, Supplier<ClusterFounding.Discovered> discovered) {
        if (consensus.ring() == null) {
            founding.proposeIfReady(discovered.get());
            environment.timers().after(Duration.ofMillis(100), () -> retryFounding(founding, discovered));
        }
    }

    /** Periodically fetches the ring from a random node, to simulate gossip. */
    MembershipProcess gossiping(List<NodeId> nodes) {
        environment.timers().after(Duration.ofMillis(200 + environment.random().nextInt(200)), () -> {
            consensus.fetchNewerRingFrom(nodes.get(environment.random().nextInt(nodes.size())));
            gossiping(nodes);
        });
        return this;
    }

    /** Runs {@code task} on the control loop. */
    void run(Consumer<RingConsensus> task) {
        environment.shard().execute(() -> task.accept(consensus));
    }

    @Override
    public @Nullable Ring ring() {
        return consensus.ring();
    }

    @Nullable
    BootstrapProgress progress() {
        return catchUp.progress();
    }

    @Override
    public void receive(NodeId from, Message message) {
        if (message instanceof RingMessage ringMessage) {
            mutant.receive(consensus, from, ringMessage);
        }
    }
}
