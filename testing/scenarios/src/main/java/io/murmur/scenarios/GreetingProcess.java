package io.murmur.scenarios;

import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.cluster.message.RingMessage;
import io.murmur.engine.Membership;
import io.murmur.engine.MembershipListener;
import io.murmur.gossip.GossipSettings;
import io.murmur.membership.DiskRingStore;
import io.murmur.membership.IdentityJudge;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Handshake.Cause;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.storage.identity.Lives;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Membership of a node that reaches the others by address and greets them first, as real nodes do: another node may stand at an address than
 * before, and two processes may say that they are one node. A machine's id in the simulated network is its plug, whoever runs on it.
 */
final class GreetingProcess implements SimulatedProcess {

    private static final Duration DIAL_INTERVAL = Duration.ofMillis(300);

    /**
     * Who and where a process is.
     *
     * @param seeds addresses, the same for all nodes of a cluster
     * @param machineAt the machine at an address, null when there is none
     * @param adopted told of each ring that this process goes by
     */
    record Plan(
            Member self, List<String> seeds, Function<String, @Nullable NodeId> machineAt, Consumer<Ring> adopted) {}

    private final NodeEnvironment environment;
    private final Plan plan;
    private final PlantedBug bug;
    private final NodeId self;
    private final Lives lives;
    private final Membership membership;

    /** The machines on which other nodes have welcomed this one. */
    private final Map<NodeId, NodeId> machines = new LinkedHashMap<>();

    /** The nodes that this one has welcomed, by machine. */
    private final Map<NodeId, NodeId> guests = new LinkedHashMap<>();

    /** The nodes met at the seeds' addresses. */
    private final Map<String, NodeId> seeds = new LinkedHashMap<>();

    GreetingProcess(NodeEnvironment environment, Plan plan, PlantedBug bug) throws IOException {
        this.environment = environment;
        this.plan = plan;
        this.bug = bug;
        this.self = plan.self().id();
        this.lives = Lives.begin(environment.disk(), environment.clock().wallMillis());
        List<String> otherSeeds = plan.seeds().stream()
                .filter(seed -> !seed.equals(plan.self().address()))
                .toList();
        this.membership = new Membership(
                new Membership.Environment(
                        environment.clock(),
                        environment.timers(),
                        this::send,
                        environment.random(),
                        new DiskRingStore(
                                environment.disk(), environment.background(), environment.shard(), environment.fatal()),
                        (partition, then) -> {
                            environment.shard().execute(() -> then.accept(null));
                            return () -> {};
                        },
                        () -> List.copyOf(new LinkedHashSet<>(seeds.values())),
                        this::isConnected),
                new Membership.Settings(
                        plan.self(),
                        lives.generation(),
                        otherSeeds.size() < plan.seeds().size(),
                        otherSeeds.size(),
                        plan.seeds().size(),
                        4,
                        3,
                        Map.of(),
                        true,
                        "",
                        Caches.of(Map.of()),
                        GossipSettings.DEFAULT),
                new Listener());
        membership.start(
                member -> new EndpointAttributes(member, 0, 0, EndpointStatus.UP, EndpointLoad.NONE, "simulated", 1));
        dial();
    }

    private final class Listener implements MembershipListener {
        @Override
        public void adopted(Ring ring) {
            plan.adopted().accept(ring);
        }

        @Override
        public void addressesChanged() {}

        @Override
        public void awaits(String what) {}

        @Override
        public void copied(String why) {
            environment.fatal().stop(why, new IllegalStateException("a copy"));
        }

        @Override
        public void refused(String why) {}

        @Override
        public void generationRaised(long generation) {
            try {
                lives.raise(generation);
            } catch (IOException e) {
                throw new IllegalStateException("no disk fails here", e);
            }
        }
    }

    @Override
    public @Nullable Ring ring() {
        return membership.ring();
    }

    /** Where it says that it is reached. */
    String address() {
        return plan.self().address();
    }

    /** Where others are that this node has heard of. */
    Collection<String> heardOf() {
        return membership.addresses();
    }

    void change(RingChange change) {
        membership.change(change, (ring, refusal) -> {});
    }

    /** Ends in order, as at SIGTERM. */
    void close() {
        membership.farewell();
        try {
            lives.close();
        } catch (IOException e) {
            throw new IllegalStateException("no disk fails here", e);
        }
    }

    // ---- connections

    private void dial() {
        Set<String> addresses = new LinkedHashSet<>(plan.seeds());
        Ring ring = membership.ring();
        if (ring != null) {
            ring.participants().forEach(member -> addresses.add(member.address()));
        }
        addresses.addAll(membership.addresses());
        addresses.remove(plan.self().address());
        for (String address : addresses) {
            NodeId machine = plan.machineAt().apply(address);
            if (machine != null && !machine.equals(environment.id()) && !machines.containsValue(machine)) {
                environment.network().send(machine, new Handshake.Hello(1, "murmur", self, "", null, claim()));
            }
        }
        environment.timers().after(DIAL_INTERVAL, this::dial);
    }

    private IdentityClaim claim() {
        return lives.claim(cluster(), plan.self().address());
    }

    private @Nullable ClusterId cluster() {
        Ring ring = membership.ring();
        return ring == null ? null : ring.cluster();
    }

    private boolean isConnected(NodeId node) {
        NodeId machine = machines.get(node);
        return machine != null && environment.liveness().isAlive(machine);
    }

    private void send(NodeId to, Message message) {
        if (to.equals(self)) {
            environment.shard().execute(() -> dispatch(self, message));
            return;
        }
        NodeId machine = machines.get(to);
        for (Map.Entry<NodeId, NodeId> guest : guests.entrySet()) {
            machine = machine == null && guest.getValue().equals(to) ? guest.getKey() : machine;
        }
        if (machine != null) {
            environment.network().send(machine, message);
        }
    }

    @Override
    public void receive(NodeId machine, Message message) {
        switch (message) {
            case Handshake.Hello hello -> greeted(machine, hello);
            case Handshake.Welcome welcome -> {
                if (isStranger(welcome.clusterId())) {
                    environment.network().send(machine, new Handshake.Rejected("a stranger", Cause.OTHER_CLUSTER));
                } else {
                    welcomed(machine, welcome.node());
                }
            }
            case Handshake.Rejected rejected -> {
                machines.values().remove(machine);
                guests.remove(machine);
                if (rejected.cause() == Cause.COPIED_IDENTITY) {
                    environment.fatal().stop(rejected.reason(), new IllegalStateException("a copy"));
                }
            }
            default -> {
                NodeId from = nodeOn(machine);
                if (from == null) {
                    // As a connection breaks whose other end has been started anew.
                    environment.network().send(machine, new Handshake.Rejected("not connected"));
                } else {
                    dispatch(from, message);
                }
            }
        }
    }

    private @Nullable NodeId nodeOn(NodeId machine) {
        for (Map.Entry<NodeId, NodeId> other : machines.entrySet()) {
            if (other.getValue().equals(machine)) {
                return other.getKey();
            }
        }
        return guests.get(machine);
    }

    private void welcomed(NodeId machine, NodeId node) {
        if (!isConnected(node)) {
            machines.put(node, machine);
        }
        for (String seed : plan.seeds()) {
            if (machine.equals(plan.machineAt().apply(seed))) {
                seeds.put(seed, node);
            }
        }
        membership.welcomed();
    }

    private boolean isStranger(@Nullable ClusterId cluster) {
        Ring ring = membership.ring();
        return !bug.takesAnyCluster() && ring != null && cluster != null && !ring.isOfCluster(cluster);
    }

    private void greeted(NodeId machine, Handshake.Hello hello) {
        NodeId node = Objects.requireNonNull(hello.node());
        IdentityClaim claim = Objects.requireNonNull(hello.claim());
        if (isStranger(claim.cluster())) {
            environment.network().send(machine, new Handshake.Rejected("a stranger", Cause.OTHER_CLUSTER));
            return;
        }
        IdentityJudge.Verdict verdict = bug.inVerdict(membership.identities().judge(node, claim));
        switch (verdict) {
            case HOLDER -> {
                if (!node.equals(self)) {
                    guests.put(machine, node);
                    environment.network().send(machine, new Handshake.Welcome(1, "murmur", self, "", 0, cluster()));
                }
            }
            case DOUBTED ->
                environment.network().send(machine, new Handshake.Rejected("doubted", Cause.DOUBTED_IDENTITY));
            case COPY -> environment.network().send(machine, new Handshake.Rejected("a copy", Cause.COPIED_IDENTITY));
        }
    }

    private void dispatch(NodeId from, Message message) {
        switch (message) {
            case GossipMessage rumour -> membership.receive(from, rumour);
            case RingMessage about -> membership.receive(from, bug.inRingMessage(about, cluster()));
            default -> throw new IllegalStateException("nobody sends this here: " + message);
        }
    }
}
