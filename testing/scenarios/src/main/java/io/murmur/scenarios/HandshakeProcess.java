package io.murmur.scenarios;

import io.murmur.engine.Membership;
import io.murmur.engine.MembershipListener;
import io.murmur.gossip.GossipSettings;
import io.murmur.membership.DiskRingStore;
import io.murmur.membership.IdentityVerifier;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.RingMessage;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Handshake.Cause;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.storage.identity.GenerationHistory;
import java.io.IOException;
import java.time.Duration;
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
 * A simulated node that runs only the membership protocol. Like a real node, it connects to peers by address and
 * performs a handshake, so an address can pass to another node and two processes can claim the same node ID. IDs in the
 * simulated network identify machines, not the nodes that run on them.
 */
final class HandshakeProcess implements SimulatedProcess {

    private static final Duration DIAL_INTERVAL = Duration.ofMillis(300);
    private static final Duration FOUNDING_DELAY = Duration.ofSeconds(2);

    /**
     * The identity and startup configuration of a process.
     *
     * @param seeds the seed addresses, identical for all nodes of a cluster; empty for a standalone node
     * @param machineAt resolves an address to a machine, or to null if the address is unused
     * @param adopted called with each ring that the process adopts
     */
    record Plan(
            Member self, List<String> seeds, Function<String, @Nullable NodeId> machineAt, Consumer<Ring> adopted) {}

    private final NodeEnvironment environment;
    private final Plan plan;
    private final Mutation mutation;
    private final NodeId self;
    private final GenerationHistory generations;
    private final Membership membership;

    /** Outbound connections: maps each peer that accepted this node's handshake to its machine. */
    private final Map<NodeId, NodeId> outbound = new LinkedHashMap<>();

    /** Inbound connections: maps each machine to the peer whose handshake this node accepted. */
    private final Map<NodeId, NodeId> inbound = new LinkedHashMap<>();

    /** The node found at each seed address. */
    private final Map<String, NodeId> seeds = new LinkedHashMap<>();

    HandshakeProcess(NodeEnvironment given, Plan plan, Mutant mutant) throws IOException {
        this.plan = plan;
        this.mutation = mutant.mutation();
        this.environment = mutation.mutateEnvironment(given, this);
        this.self = plan.self().id();
        this.generations =
                GenerationHistory.start(environment.disk(), environment.clock().wallMillis());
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
                        (partition, callback) -> {
                            environment.shard().execute(() -> callback.accept(null));
                            return () -> {};
                        },
                        () -> List.copyOf(new LinkedHashSet<>(seeds.values())),
                        this::isConnected,
                        environment.fatal()),
                new Membership.Settings(
                        plan.self(),
                        generations.generation(),
                        plan.seeds().isEmpty()
                                || otherSeeds.size() < plan.seeds().size(),
                        plan.seeds().isEmpty(),
                        otherSeeds.size(),
                        Math.max(1, plan.seeds().size()),
                        mutation.mutateFoundingDelay(FOUNDING_DELAY),
                        4,
                        3,
                        Map.of(),
                        true,
                        "",
                        Caches.of(Map.of()),
                        GossipSettings.DEFAULT,
                        ClusterVersion.SUPPORTED),
                new Listener());
        membership.start(member -> new EndpointAttributes(
                member,
                0,
                0,
                EndpointStatus.UP,
                EndpointLoad.NONE,
                "simulated",
                ClusterVersion.SUPPORTED,
                null,
                null,
                null,
                EndpointFaults.NONE));
        dial();
        if (mutation.foundsWithoutRequest()) {
            requestFounding();
        }
    }

    /** Acts as {@code murmur ring create}. */
    void requestFounding() {
        membership.requestFounding();
    }

    private final class Listener implements MembershipListener {
        @Override
        public void adopted(Ring ring) {
            plan.adopted().accept(ring);
        }

        @Override
        public void addressesChanged() {}

        @Override
        public void onWaiting(String what) {}

        @Override
        public void onDuplicateIdentity(String reason) {
            environment.fatal().stop(reason, new IllegalStateException("a copy"));
        }

        @Override
        public void onJoinRejected(String reason) {}

        @Override
        public void generationRaised(long generation) {
            try {
                generations.raise(generation);
            } catch (IOException e) {
                throw new IllegalStateException("unexpected disk failure: this scenario injects none", e);
            }
        }
    }

    @Override
    public @Nullable Ring ring() {
        return membership.ring();
    }

    void change(RingChange change) {
        membership.change(change, (ring, refusal) -> {});
    }

    /** Shuts down gracefully, as on SIGTERM. */
    void close() {
        membership.announceShutdown();
        try {
            generations.close();
        } catch (IOException e) {
            throw new IllegalStateException("unexpected disk failure: this scenario injects none", e);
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
            if (machine != null && !machine.equals(environment.id()) && !outbound.containsValue(machine)) {
                environment
                        .network()
                        .send(
                                machine,
                                new Handshake.Hello(ClusterVersion.SUPPORTED, "murmur", self, "", null, claim()));
            }
        }
        environment.timers().after(DIAL_INTERVAL, this::dial);
    }

    private IdentityClaim claim() {
        return generations.claim(cluster(), plan.self().address());
    }

    private @Nullable ClusterId cluster() {
        Ring ring = membership.ring();
        return ring == null ? null : ring.cluster();
    }

    private boolean isConnected(NodeId node) {
        NodeId machine = outbound.get(node);
        return machine != null && environment.liveness().isAlive(machine);
    }

    private void send(NodeId to, Message message) {
        if (to.equals(self)) {
            environment.shard().execute(() -> dispatch(self, message));
            return;
        }
        NodeId machine = outbound.get(to);
        for (Map.Entry<NodeId, NodeId> connection : inbound.entrySet()) {
            machine = machine == null && connection.getValue().equals(to) ? connection.getKey() : machine;
        }
        if (machine != null) {
            environment.network().send(machine, message);
        }
    }

    @Override
    public void receive(NodeId machine, Message message) {
        switch (message) {
            case Handshake.Hello hello -> onHello(machine, hello);
            case Handshake.Welcome welcome -> {
                if (isOtherCluster(welcome.clusterId())) {
                    environment.network().send(machine, new Handshake.Rejected("a stranger", Cause.OTHER_CLUSTER));
                } else {
                    onWelcome(machine, welcome.node());
                }
            }
            case Handshake.Rejected rejected -> {
                outbound.values().remove(machine);
                inbound.remove(machine);
                if (rejected.cause() == Cause.COPIED_IDENTITY) {
                    environment.fatal().stop(rejected.reason(), new IllegalStateException("a copy"));
                }
            }
            default -> {
                NodeId from = nodeOn(machine);
                if (from == null) {
                    // Models the connection reset that a peer sees after this process restarts.
                    environment.network().send(machine, new Handshake.Rejected("not connected"));
                } else {
                    dispatch(from, message);
                }
            }
        }
    }

    private @Nullable NodeId nodeOn(NodeId machine) {
        for (Map.Entry<NodeId, NodeId> other : outbound.entrySet()) {
            if (other.getValue().equals(machine)) {
                return other.getKey();
            }
        }
        return inbound.get(machine);
    }

    private void onWelcome(NodeId machine, NodeId node) {
        if (!isConnected(node)) {
            outbound.put(node, machine);
        }
        for (String seed : plan.seeds()) {
            if (machine.equals(plan.machineAt().apply(seed))) {
                seeds.put(seed, node);
            }
        }
        membership.onAcceptedByPeer();
    }

    private boolean isOtherCluster(@Nullable ClusterId cluster) {
        Ring ring = membership.ring();
        return !mutation.acceptsAnyCluster() && ring != null && cluster != null && !ring.belongsTo(cluster);
    }

    private void onHello(NodeId machine, Handshake.Hello hello) {
        NodeId node = Objects.requireNonNull(hello.node());
        IdentityClaim claim = Objects.requireNonNull(hello.claim());
        if (isOtherCluster(claim.cluster())) {
            environment.network().send(machine, new Handshake.Rejected("a stranger", Cause.OTHER_CLUSTER));
            return;
        }
        IdentityVerifier.Verdict verdict =
                mutation.mutateVerdict(membership.identities().verifier(node, claim));
        switch (verdict) {
            case HOLDER -> {
                if (!node.equals(self)) {
                    inbound.put(machine, node);
                    environment.network().send(machine, new Handshake.Welcome(1, "murmur", self, "", 0, cluster()));
                }
            }
            case DOUBTED ->
                environment.network().send(machine, new Handshake.Rejected("doubted", Cause.DOUBTED_IDENTITY));
            case STANDALONE -> environment.network().send(machine, new Handshake.Rejected("standalone"));
            case COPY -> environment.network().send(machine, new Handshake.Rejected("a copy", Cause.COPIED_IDENTITY));
        }
    }

    private void dispatch(NodeId from, Message message) {
        switch (message) {
            case GossipMessage gossip -> membership.receive(from, gossip);
            case RingMessage ringMessage ->
                membership.receive(from, mutation.mutateRingMessage(ringMessage, cluster()));
            default -> throw new IllegalStateException("unexpected message: " + message);
        }
    }
}
