package io.murmur.engine;

import io.murmur.gossip.EndpointView;
import io.murmur.gossip.GossipEnvironment;
import io.murmur.gossip.GossipListener;
import io.murmur.gossip.GossipSettings;
import io.murmur.gossip.Gossiper;
import io.murmur.gossip.LivenessState;
import io.murmur.gossip.PingRoute;
import io.murmur.membership.BootstrapProgress;
import io.murmur.membership.BootstrapScheduler;
import io.murmur.membership.ClusterFounding;
import io.murmur.membership.IdentityVerifier;
import io.murmur.membership.JoinProtocol;
import io.murmur.membership.MembershipSettings;
import io.murmur.membership.PartitionSyncs;
import io.murmur.membership.PreviousIdentity;
import io.murmur.membership.RingChangeResult;
import io.murmur.membership.RingChangeWatchdog;
import io.murmur.membership.RingConsensus;
import io.murmur.membership.RingRecovery;
import io.murmur.membership.RingStore;
import io.murmur.membership.UpgradeProtocol;
import io.murmur.membership.UserFollower;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.Transition;
import io.murmur.model.ring.VersionRange;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.RingMessage;
import io.murmur.peer.VersionMessage;
import io.murmur.spi.Fatal;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a node's cluster membership: gossip ({@link Gossiper}), ring consensus ({@link RingConsensus}), cluster
 * creation ({@link ClusterFounding}), joining ({@link JoinProtocol}) and bootstrapping ({@link BootstrapScheduler}).
 * All dependencies are injected, so the simulator runs the production code.
 *
 * <p>Use it only on the control loop, unless a method is documented as thread-safe.
 */
public final class Membership {

    /**
     * The external dependencies of membership.
     *
     * @param seeds returns the ids of the other seeds discovered so far
     * @param connected tests whether there is a connection to a node
     */
    public record Environment(
            Clock clock,
            Timers timers,
            Network network,
            RandomGenerator random,
            RingStore store,
            PartitionSyncs syncs,
            Supplier<List<NodeId>> seeds,
            Predicate<NodeId> connected,
            Fatal fatal) {}

    /**
     * The membership settings of this node.
     *
     * @param generation a number that increases with each start of the node
     * @param isSeed whether this node may create a new cluster
     * @param isStandalone whether this node creates a cluster without a request, and therefore never has a peer
     * @param otherSeeds number of seeds, excluding this node
     * @param initialNodes number of nodes required to create a new cluster
     * @param foundingDelay how long a seed waits for members of an existing cluster before it creates a new one
     * @param fixedSettings this node's values for {@link Ring#fixedSettings}
     * @param joins whether to join an existing cluster automatically
     * @param replaces name or id of the dead member to replace, or empty
     * @param caches the cache definitions
     * @param versions the cluster versions that this node supports
     */
    public record Settings(
            Member self,
            long generation,
            boolean isSeed,
            boolean isStandalone,
            int otherSeeds,
            int initialNodes,
            Duration foundingDelay,
            int partitions,
            int replicas,
            Map<String, String> fixedSettings,
            boolean joins,
            String replaces,
            Caches caches,
            GossipSettings gossip,
            VersionRange versions) {

        /**
         * Returns a message for the operator if these settings do not suit {@code ring}, otherwise null.
         */
        @Nullable
        String conflictWith(Ring ring) {
            return conflictWith(ring, isStandalone, partitions, fixedSettings);
        }

        static @Nullable String conflictWith(
                Ring ring, boolean isStandalone, int partitions, Map<String, String> fixedSettings) {
            if (isStandalone && ring.participants().size() > 1) {
                return "this node belongs to a cluster of several nodes, but has no 'seeds', so it would create a second"
                        + " cluster if it lost its data. Start it with "
                        + ClusterFounding.seedOptions(
                                ring.participants().stream().map(Member::address));
            }
            Map<String, String> local = allFixed(partitions, fixedSettings);
            List<String> conflicts = new ArrayList<>();
            allFixed(ring.partitions(), ring.fixedSettings()).forEach((key, agreed) -> {
                // A newer build may have founded the cluster with settings that this build does not have.
                if (!agreed.equals(local.getOrDefault(key, agreed))) {
                    conflicts.add(key + " is " + local.get(key) + " on this node but " + agreed + " in the cluster");
                }
            });
            return conflicts.isEmpty()
                    ? null
                    : String.join("; ", conflicts)
                            + ". Start this node with the cluster's values: they were fixed when the cluster was"
                            + " founded";
        }

        private static Map<String, String> allFixed(int partitions, Map<String, String> others) {
            Map<String, String> all = new TreeMap<>(others);
            all.put("partitions", Integer.toString(partitions));
            return all;
        }
    }

    private static final Duration FOUNDING_INTERVAL = Duration.ofMillis(500);

    /** While some partitions are fetched, others wait for their SSTable or are compared with further replicas. */
    private static final int MAX_CONCURRENT_BOOTSTRAPS = 32;

    /**
     * A seed waits for pending handshakes for at most this many founding delays, because clients could prolong the wait
     * forever. With the default settings, this is longer than the handshake timeout.
     */
    private static final int MAX_FOUNDING_DELAYS = 6;

    private final Environment environment;
    private final Settings settings;
    private final MembershipListener listener;
    private final RingConsensus consensus;
    private final ClusterFounding founding;
    private boolean isSeed;

    /** Never stored, so that it cannot outlive this process and its data directory. */
    private boolean isFoundingRequested;

    private final UpgradeProtocol upgrade;
    private final RingRecovery recovery;
    private final BootstrapScheduler bootstrap;
    private final RingChangeWatchdog watchdog;
    private final NodeIdentities identities;
    private final UserFollower users;
    private @Nullable Gossiper gossiper;

    private long startedNanos;
    private BooleanSupplier hasPendingHandshake = () -> false;
    private final Set<NodeId> previousMembers = new LinkedHashSet<>();
    private @Nullable Ring previousRing;
    private @Nullable EndedRingChange ended;
    private boolean isJoinStarted;
    private @Nullable JoinProtocol join;
    private boolean wasMember;

    private boolean stopped;

    /** Nodes that the failure detector has declared dead. Written on the control loop and read by the shards. */
    private final Set<NodeId> convicted = ConcurrentHashMap.newKeySet();

    /**
     * Loads the stored ring state and creates the membership components. Performs blocking I/O.
     *
     * @throws IOException if the stored ring state is corrupt
     */
    public Membership(Environment environment, Settings settings, MembershipListener listener) throws IOException {
        this.environment = environment;
        this.settings = settings;
        this.listener = listener;
        NodeId self = settings.self().id();
        this.consensus = RingConsensus.open(
                self,
                MembershipSettings.DEFAULT,
                environment.store(),
                environment.network(),
                environment.timers(),
                environment.random());
        this.upgrade = new UpgradeProtocol(
                settings.versions(),
                consensus,
                environment.store(),
                environment.network(),
                environment.timers(),
                environment.random());
        this.recovery = new RingRecovery(
                new RingRecovery.Environment(
                        self,
                        environment.store(),
                        environment.network(),
                        environment.timers(),
                        environment.random(),
                        node -> view().isDead(node),
                        environment.fatal()),
                consensus);
        this.identities = new NodeIdentities(
                self,
                settings.isStandalone(),
                new IdentityVerifier(environment.network(), environment.clock(), environment.random()),
                environment.clock(),
                environment.connected(),
                consensus::ring,
                () -> gossiper,
                this::gossipUptime);
        this.users = new UserFollower(settings.self(), consensus, environment.network(), environment.timers());
        this.isSeed = settings.isSeed();
        int seeds = settings.otherSeeds() + (settings.isSeed() ? 1 : 0);
        this.founding = new ClusterFounding(
                self,
                new ClusterFounding.InitialSettings(
                        settings.partitions(),
                        settings.replicas(),
                        settings.initialNodes(),
                        seeds,
                        List.copyOf(settings.caches().all()),
                        settings.fixedSettings()),
                consensus);
        this.bootstrap = new BootstrapScheduler(
                self,
                consensus,
                environment.syncs(),
                environment.clock(),
                environment.timers(),
                environment.random(),
                MAX_CONCURRENT_BOOTSTRAPS);
        this.watchdog = new RingChangeWatchdog(self, consensus, environment.timers(), ring -> view().outage(ring));
    }

    /**
     * Starts gossip, and creates or joins a cluster if necessary.
     *
     * @param attributes creates the attributes that this node publishes through gossip
     */
    public void start(Function<Member, EndpointAttributes> attributes) throws IOException {
        Member self = settings.self();
        gossiper = new Gossiper(
                new GossipEnvironment(
                        environment.clock(),
                        environment.timers(),
                        environment.network(),
                        environment.random(),
                        this::contacts),
                settings.gossip(),
                new EndpointState(
                        new EndpointDigest(self.id(), settings.generation(), 0, 0, 0), attributes.apply(self)),
                new GossipHandler());
        // Register first, so that the shards switch to a new ring before bootstrapping starts for it.
        consensus.onAdopted(this::adopted);
        bootstrap.start();
        recovery.start();
        Ring storedRing = consensus.ring();
        if (storedRing != null) {
            adopted(storedRing);
        }
        if (join != null) {
            join.onRestart();
        }
        startedNanos = environment.clock().monotonicNanos();
        gossiper.start();
        pollFounding();
    }

    /** Returns the current ring, or null if there is none yet. Thread-safe. */
    public @Nullable Ring ring() {
        return consensus.ring();
    }

    private Gossiper gossiper() {
        return Objects.requireNonNull(gossiper, "not started");
    }

    /**
     * Returns the initial gossip contacts: the seeds, and the ring members that gossip has not discovered. The members
     * are needed because all seeds may be gone when this node restarts.
     */
    private List<NodeId> contacts() {
        Set<NodeId> contacts = new LinkedHashSet<>(environment.seeds().get());
        Ring ring = consensus.ring();
        if (ring != null) {
            for (Member member : ring.participants()) {
                if (gossiper().endpoint(member.id()) == null) {
                    contacts.add(member.id());
                }
            }
        }
        return List.copyOf(contacts);
    }

    // ---- founding

    private void pollFounding() {
        if (!stopped && consensus.ring() == null) {
            tryFoundCluster();
            environment.timers().after(FOUNDING_INTERVAL, this::pollFounding);
        }
    }

    /**
     * Updates whether this node is a seed, and the number of seeds.
     *
     * @param isSeed whether this node may create a new cluster
     * @param seeds the number of seeds that must accept the first ring, including this node if it is one
     */
    public void setSeeds(boolean isSeed, int seeds) {
        this.isSeed = isSeed;
        founding.setSeeds(seeds);
    }

    /** Lets this node create a cluster, as soon as all seeds and initial nodes have connected without a ring. */
    public void requestFounding() {
        isFoundingRequested = true;
        tryFoundCluster();
    }

    /** Sets the test for an inbound connection that has not identified itself yet, and so may be from a member. */
    public void watchHandshakes(BooleanSupplier isAnyPending) {
        hasPendingHandshake = isAnyPending;
    }

    /** Records that another node has accepted this node's identity. */
    public void onAcceptedByPeer() {
        identities.onAcceptedByPeer();
        tryFoundCluster();
    }

    public NodeIdentities identities() {
        return identities;
    }

    private Duration gossipUptime() {
        return gossiper == null
                ? Duration.ZERO
                : Duration.ofNanos(environment.clock().monotonicNanos() - startedNanos);
    }

    /** Checks whether enough nodes have been discovered to create a cluster. Does nothing once there is a ring. */
    public void tryFoundCluster() {
        if (gossiper == null || stopped || consensus.ring() != null) {
            return;
        }
        List<Member> ringless = new ArrayList<>();
        boolean isRingKnown = false;
        int version = settings.versions().newest();
        for (EndpointView view : gossiper.endpoints()) {
            version = Math.min(version, view.state().attributes().versions().newest());
            if (view.state().digest().ringEpoch() > 0) {
                isRingKnown = true;
            } else if (view.liveness() != LivenessState.DEAD) {
                ringless.add(view.state().attributes().member());
            }
        }
        Set<NodeId> seeds = new LinkedHashSet<>(environment.seeds().get());
        // Every seed must be able to read the first ring, so count a seed only once gossip has reported the cluster
        // versions that it supports.
        seeds.removeIf(seed -> gossiper().endpoint(seed) == null);
        if (isSeed) {
            seeds.add(settings.self().id());
        }
        String reason = seeds.contains(settings.self().id()) ? obstacleToFounding() : null;
        if (reason == null) {
            reason = founding.proposeIfReady(new ClusterFounding.Discovered(ringless, seeds, isRingKnown, version));
        }
        listener.onWaiting("no ring yet: " + reason);
    }

    /** Returns why a cluster may exist already, although gossip has not reported it, or null. */
    private @Nullable String obstacleToFounding() {
        String peer = identities.peerWithRing();
        if (peer != null && settings.isStandalone()) {
            return "the node at " + peer + " has a ring. To join its cluster, restart this node with "
                    + ClusterFounding.seedOptions(Stream.of(peer))
                    + ". To create a separate cluster, set another 'cluster' name";
        }
        if (peer != null) {
            return "the node at " + peer + " has a ring; waiting to receive it. If that takes long, add that node to"
                    + " 'seeds', or set another 'cluster' name to create a separate cluster. Restart this node"
                    + " if that cluster is gone";
        }
        if (!settings.replaces().isEmpty()) {
            return "waiting for the cluster of '" + settings.replaces() + "'; 'seeds' must include a live member";
        }
        if (!isFoundingRequested && !settings.isStandalone()) {
            return "waiting for a member of the cluster to connect. If the cluster is new, or all of its nodes have"
                    + " lost their data, run 'murmur ring create' once";
        }
        if (gossipUptime().compareTo(settings.foundingDelay()) < 0) {
            return "waiting for members of an existing cluster to connect ('founding-delay')";
        }
        // A member connects within a second, but the first TLS handshake of a JVM can take several.
        Duration maxDelay = settings.foundingDelay().multipliedBy(MAX_FOUNDING_DELAYS);
        return gossipUptime().compareTo(maxDelay) < 0 && hasPendingHandshake.getAsBoolean()
                ? "waiting for the handshake of a connection that may be from a member"
                : null;
    }

    /** Gossips with a node immediately, outside the regular rounds. */
    public void gossipWith(NodeId node) {
        gossiper().contact(node);
    }

    /** Reports that a connection to a node has been opened, for example after a network partition. */
    public void connected(NodeId node) {
        if (gossiper != null && !stopped) {
            gossiper.connected(node);
        }
    }

    // ---- rings

    private void adopted(Ring ring) {
        NodeId self = settings.self().id();
        EndedRingChange justEnded = EndedRingChange.between(previousRing, ring);
        ended = justEnded == null ? ended : justEnded.at(gossipUptime());
        previousRing = ring;
        gossiper().ringEpoch(ring.epoch());
        publishStatus(ring);
        wasMember |= isMember(ring.members(), self);
        ring.fenced().forEach(node -> convicted.add(node.id()));
        listener.adopted(ring);
        forgetRemovedNodes(ring);
        watchdog.onRingAdopted(ring);
        startJoin(ring);
    }

    private static boolean isMember(Collection<Member> members, NodeId node) {
        return members.stream().anyMatch(member -> member.id().equals(node));
    }

    private void publishStatus(Ring ring) {
        gossiper().update(now -> now.status() == EndpointStatus.STOPPING ? now : now.withStatus(status(ring)));
    }

    private EndpointStatus status(Ring ring) {
        NodeId self = settings.self().id();
        if (!isMember(ring.members(), self)) {
            return wasMember && ring.member(self) == null ? EndpointStatus.LEFT : EndpointStatus.JOINING;
        }
        Transition transition = ring.transition();
        boolean isStaying = transition == null || isMember(transition.members(), self);
        return isStaying ? EndpointStatus.UP : EndpointStatus.LEAVING;
    }

    /**
     * Removes dead nodes that have just left the ring (removed or replaced) from gossip. Decommissioned nodes that are
     * still running stay reachable. A node whose join was abandoned is readmitted when it joins again.
     */
    private void forgetRemovedNodes(Ring ring) {
        for (EndpointView view : gossiper().endpoints()) {
            NodeId node = view.state().digest().node();
            boolean isDead = view.liveness() == LivenessState.DEAD || ring.isFenced(node);
            if (isDead && previousMembers.contains(node) && ring.member(node) == null) {
                gossiper().remove(node);
            }
        }
        previousMembers.clear();
        ring.participants().forEach(member -> previousMembers.add(member.id()));
        previousMembers.forEach(gossiper()::readmit);
    }

    /** Starts joining the ring or, if this node is already a member, updates its address in the ring. */
    private void startJoin(Ring ring) {
        if (isJoinStarted || stopped) {
            return;
        }
        NodeId replaced = null;
        if (ring.member(settings.self().id()) == null) {
            if (!settings.replaces().isEmpty()) {
                replaced = findMember(ring, settings.replaces());
                if (replaced == null) {
                    listener.onJoinRejected(
                            "there is no member '" + settings.replaces() + "' to replace; correct 'replace'");
                    isJoinStarted = true;
                    return;
                }
            } else if (!settings.joins()) {
                listener.onWaiting("not a member of the ring: waiting for 'ring replace', because 'join' is false");
                return;
            }
            listener.onWaiting(
                    replaced == null
                            ? "requesting to join the cluster"
                            : "requesting to replace '" + settings.replaces() + "'");
        }
        isJoinStarted = true;
        try {
            join = JoinProtocol.start(
                    settings.self(),
                    replaced,
                    consensus,
                    environment.store(),
                    environment.timers(),
                    environment.random(),
                    this::checkPreviousIdentity,
                    listener::onJoinRejected);
        } catch (IOException e) {
            listener.onJoinRejected(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Decides whether this node automatically replaces its previous identity. It never does if a cache has only one
     * replica: that would abandon the only copy of the data, which may still exist in another directory.
     */
    private PreviousIdentity.Verdict checkPreviousIdentity(NodeId member) {
        if (!view().isDead(member)) {
            return view().liveness(member) == LivenessState.ALIVE
                    ? PreviousIdentity.Verdict.ALIVE
                    : PreviousIdentity.Verdict.WAIT;
        }
        return settings.caches().replicas().containsValue(1)
                ? PreviousIdentity.Verdict.NEEDS_OPERATOR
                : PreviousIdentity.Verdict.REPLACE;
    }

    private static @Nullable NodeId findMember(Ring ring, String text) {
        for (Member member : ring.members()) {
            if (member.name().equals(text) || member.id().toString().equals(text)) {
                return member.id();
            }
        }
        return null;
    }

    // ---- incoming messages

    public void receive(NodeId from, GossipMessage message) {
        if (gossiper != null && !stopped) {
            if (message instanceof GossipMessage.Pong pong) {
                identities.receive(from, pong);
                users.receive(from, pong);
            }
            gossiper.receive(from, message);
        }
    }

    public void receive(NodeId from, RingMessage message) {
        if (gossiper != null && !stopped) {
            switch (message) {
                case RingMessage.Recover recover -> recovery.receive(from, recover);
                case RingMessage.RecoverReply reply -> recovery.receive(from, reply);
                case RingMessage.Prepare ignored -> consensus.receive(from, message);
                case RingMessage.Promise ignored -> consensus.receive(from, message);
                case RingMessage.Accept ignored -> consensus.receive(from, message);
                case RingMessage.Accepted ignored -> consensus.receive(from, message);
                case RingMessage.Preempted ignored -> consensus.receive(from, message);
                case RingMessage.Behind ignored -> consensus.receive(from, message);
                case RingMessage.FetchRing ignored -> consensus.receive(from, message);
                case RingMessage.Decided ignored -> consensus.receive(from, message);
                case RingMessage.Change ignored -> consensus.receive(from, message);
                case RingMessage.ChangeReply ignored -> consensus.receive(from, message);
            }
        }
    }

    /** Sends a fenced node the ring that excludes it, which makes that node stop. */
    void notifyFenced(NodeId node, Ring ring) {
        environment.network().send(node, new RingMessage.Decided(0, ring));
    }

    public void receive(NodeId from, VersionMessage message) {
        if (gossiper != null && !stopped) {
            upgrade.receive(from, message);
        }
    }

    /** Raises the cluster version, and reports the outcome like {@link #change(RingChange, BiConsumer)}. */
    public void finalizeUpgrade(BiConsumer<@Nullable Ring, @Nullable String> callback) {
        upgrade.finalizeUpgrade(result -> reportResult(result, callback));
    }

    /** Proposes an unchanged ring until a successor of {@code current} has been decided. */
    void endEpoch(Ring current) {
        consensus.endEpoch(current);
    }

    /** Fetches the ring from a node that is known to have a newer one. */
    public void fetchNewerRingFrom(NodeId node) {
        consensus.fetchNewerRingFrom(node);
    }

    /**
     * Proposes a ring change.
     *
     * @param callback called once, with either the ring in which the change has started or the reason for the failure
     */
    public void change(RingChange change, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        String obstacle = change instanceof RingChange.SetReplicas set ? view().obstacleTo(set) : null;
        if (obstacle != null) {
            callback.accept(null, obstacle);
            return;
        }
        consensus.change(change, result -> reportResult(result, callback));
    }

    /**
     * Proposes a change to the cache definitions, and reports the outcome like {@link #change(RingChange, BiConsumer)}.
     */
    public void change(CacheChange change, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        consensus.change(change, result -> reportResult(result, callback));
    }

    /**
     * Fences and removes lost nodes ({@link RingRecovery#recover}), and reports the outcome like
     * {@link #change(RingChange, BiConsumer)}.
     */
    public void recover(Set<NodeId> lost, boolean isConfirmed, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        recovery.recover(lost, isConfirmed, result -> reportResult(result, callback));
    }

    /** Proposes a change of the users, and reports the outcome like {@link #change(RingChange, BiConsumer)}. */
    void changeUsers(UnaryOperator<ClusterUsers> change, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        consensus.changeUsers(change, result -> reportResult(result, callback));
    }

    void followUsers(ClusterUsers initial, Consumer<ClusterUsers> onUsers) {
        users.start(environment.random().nextLong() >>> 2, initial, onUsers);
    }

    private void reportResult(RingChangeResult result, BiConsumer<@Nullable Ring, @Nullable String> callback) {
        switch (result) {
            case RingChangeResult.Started ignored -> callback.accept(consensus.ring(), null);
            case RingChangeResult.Refused refused -> callback.accept(null, refused.reason());
            case RingChangeResult.Unknown unknown -> callback.accept(null, "unknown: " + unknown.reason());
        }
    }

    public ClusterView view() {
        return new ClusterView(
                consensus.ring(),
                gossiper == null ? List.of() : gossiper.endpoints(),
                gossipUptime(),
                bootstrap.progress(),
                ended);
    }

    /** Returns the addresses of all nodes discovered through gossip. */
    public Collection<String> addresses() {
        Set<String> addresses = new LinkedHashSet<>();
        if (gossiper != null) {
            for (EndpointView view : gossiper.endpoints()) {
                addresses.add(view.state().attributes().member().address());
            }
        }
        return addresses;
    }

    /** Publishes this node's load statistics through gossip. */
    public void load(EndpointLoad load) {
        if (gossiper != null) {
            BootstrapProgress progress = bootstrap.progress();
            gossiper.load(progress == null ? load : load.withPartitionsCaughtUp(progress.partitionsDone()));
        }
    }

    /** See {@link Gossiper#publishFaults}. */
    public void publishFaults(boolean isFaulty) {
        if (gossiper != null) {
            gossiper.publishFaults(isFaulty);
        }
    }

    /** Finds the nodes that do not answer now; see {@link Gossiper#findSilent}. */
    public void findSilent(Collection<NodeId> nodes, Duration timeout, Consumer<Set<PingRoute>> callback) {
        if (gossiper == null) {
            callback.accept(
                    nodes.stream().map(node -> new PingRoute(node, node)).collect(Collectors.toSet()));
        } else {
            gossiper.findSilent(nodes, timeout, callback);
        }
    }

    /** Returns whether the failure detector has declared a node dead; false for an undiscovered node. Thread-safe. */
    public boolean isConvicted(NodeId node) {
        return convicted.contains(node);
    }

    /** Notifies the other nodes that this node is shutting down. */
    public void announceShutdown() {
        if (gossiper != null) {
            gossiper.announceShutdown();
        }
    }

    public void stop() {
        stopped = true;
        if (gossiper != null) {
            gossiper.stop();
        }
    }

    private final class GossipHandler implements GossipListener {

        @Override
        public void learned(NodeId node, EndpointAttributes attributes) {
            listener.addressesChanged();
        }

        @Override
        public void alive(NodeId node) {
            convicted.remove(node);
            EndpointState peer = gossiper().endpoint(node);
            if (join != null && peer != null) {
                join.onPeerEpoch(peer.digest().ringEpoch());
            }
            tryFoundCluster();
        }

        @Override
        public void dead(NodeId node) {
            convicted.add(node);
        }

        @Override
        public void restarted(NodeId node, long generation) {}

        @Override
        public void newerRing(NodeId holder, long epoch) {
            consensus.epochSeen(holder, epoch);
        }

        @Override
        public void generationRaised(long generation) {
            Ring ring = consensus.ring();
            Member self = ring == null ? null : ring.member(settings.self().id());
            if (self != null && !self.address().equals(settings.self().address())) {
                listener.onDuplicateIdentity("another process is running as node '" + self.name() + "' (" + self.id()
                        + "), whose address in the ring is " + self.address());
            } else {
                listener.generationRaised(generation);
            }
        }
    }
}
