package io.murmur.membership;

import io.murmur.cluster.message.RingMessage;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One life of a node of which there is nothing but its membership. Partitions are caught up with after a while, or not at first. */
final class MembershipProcess implements SimulatedProcess {

    static final MembershipSettings SETTINGS = new MembershipSettings(300, 20, 1_000, 3_000, 1_000, 300);

    private final NodeEnvironment environment;
    private final PlantedBug bug;
    private final RingConsensus keeper;
    private final BootstrapScheduler catchUp;

    MembershipProcess(NodeEnvironment environment, PlantedBug bug, Consumer<Ring> adopted) throws IOException {
        this.environment = environment;
        this.bug = bug;
        RingStore store = store();
        this.keeper = RingConsensus.open(
                environment.id(), SETTINGS, store, environment.network(), environment.timers(), environment.random());
        Ring ring = keeper.ring();
        if (ring != null) {
            adopted.accept(ring);
        }
        keeper.onAdopted(adopted);
        this.catchUp = new BootstrapScheduler(
                environment.id(),
                keeper,
                this::catchUp,
                environment.clock(),
                environment.timers(),
                environment.random(),
                2);
    }

    private RingStore store() {
        return bug.inStore(
                new DiskRingStore(
                        environment.disk(), environment.background(), environment.shard(), environment.fatal()),
                environment);
    }

    private PartitionSyncs.Handle catchUp(int partition, Consumer<@Nullable String> then) {
        Duration time = Duration.ofMillis(1 + environment.random().nextInt(200));
        String failure = environment.random().nextInt(4) == 0 ? "not enough sources" : null;
        return environment.timers().after(time, () -> then.accept(failure))::cancel;
    }

    /** Takes part in changes: catches up, and asks to be let in. */
    MembershipProcess joining(Member self) throws IOException {
        catchUp.start();
        JoinProtocol.start(
                self,
                null,
                keeper,
                store(),
                environment.timers(),
                environment.random(),
                former -> PreviousIdentity.Verdict.LEAVE_IT,
                why -> {});
        return this;
    }

    /** Founds the cluster, unless it is there. */
    MembershipProcess founding(ClusterFounding.Terms terms, Supplier<ClusterFounding.Met> met) {
        again(new ClusterFounding(environment.id(), terms, keeper), met);
        return this;
    }

    private void again(ClusterFounding founding, Supplier<ClusterFounding.Met> met) {
        if (keeper.ring() == null) {
            founding.consider(met.get());
            environment.timers().after(Duration.ofMillis(100), () -> again(founding, met));
        }
    }

    /** Asks a node for its ring now and then, as gossip would have it do. */
    MembershipProcess gossiping(List<NodeId> nodes) {
        environment.timers().after(Duration.ofMillis(200 + environment.random().nextInt(200)), () -> {
            keeper.newerAt(nodes.get(environment.random().nextInt(nodes.size())));
            gossiping(nodes);
        });
        return this;
    }

    /** Does this on the control loop. */
    void run(Consumer<RingConsensus> task) {
        environment.shard().execute(() -> task.accept(keeper));
    }

    @Override
    public @Nullable Ring ring() {
        return keeper.ring();
    }

    @Nullable
    BootstrapProgress progress() {
        return catchUp.progress();
    }

    @Override
    public void receive(NodeId from, Message message) {
        if (message instanceof RingMessage about) {
            bug.receive(keeper, from, about);
        }
    }
}
