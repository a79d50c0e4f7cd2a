package io.murmur.engine;

import io.murmur.cluster.Network;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.cluster.message.RingMessage;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.GossipEnvironment;
import io.murmur.gossip.GossipListener;
import io.murmur.gossip.GossipSettings;
import io.murmur.gossip.Gossiper;
import io.murmur.gossip.LivenessState;
import io.murmur.membership.BootstrapProgress;
import io.murmur.membership.BootstrapScheduler;
import io.murmur.membership.ClusterFounding;
import io.murmur.membership.IdentityJudge;
import io.murmur.membership.JoinProtocol;
import io.murmur.membership.MembershipSettings;
import io.murmur.membership.PartitionSyncs;
import io.murmur.membership.PreviousIdentity;
import io.murmur.membership.RingChangeAnswer;
import io.murmur.membership.RingConsensus;
import io.murmur.membership.RingStore;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.Transition;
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
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Knowledge that a node has of the others, put together: gossip ({@link Gossiper}), the ring ({@link RingConsensus}), how a cluster is founded ({@link
 * ClusterFounding}), how this node gets in ({@link JoinProtocol}) and how it catches up ({@link BootstrapScheduler}). On seams, so that the simulator runs it as
 * it ships; all on the control loop, but for {@link #isConvicted}.
 */
public final class Membership {

    /**
     * The world.
     *
     * @param seeds ids of the other seeds met so far
     * @param connected whether a connection to a node stands
     */
    public record Environment(
            Clock clock,
            Timers timers,
            Network network,
            RandomGenerator random,
            RingStore store,
            PartitionSyncs syncs,
            Supplier<List<NodeId>> seeds,
            Predicate<NodeId> connected) {}

    /**
     * What this node goes by.
     *
     * @param generation which life of it this is
     * @param isSeed whether it may found a cluster
     * @param otherSeeds how many seeds there are besides it
     * @param initialNodes how many nodes a new cluster begins with
     * @param fixedSettings this node's values for {@link Ring#fixedSettings}
     * @param joins whether it joins the cluster that it finds
     * @param replaces name or id of the dead member whose place it is to take; empty for none
     * @param caches that there are
     */
    public record Settings(
            Member self,
            long generation,
            boolean isSeed,
            int otherSeeds,
            int initialNodes,
            int partitions,
            int replicas,
            Map<String, String> fixedSettings,
            boolean joins,
            String replaces,
            Caches caches,
            GossipSettings gossip) {

        /** Returns a message for the operator if these settings differ from those fixed in {@code ring}, otherwise null. */
        @Nullable
        String conflictWith(Ring ring) {
            Map<String, String> own = allFixed(partitions, replicas, fixedSettings);
            List<String> conflicts = new ArrayList<>();
            allFixed(ring.partitions(), ring.replicas(), ring.fixedSettings()).forEach((key, agreed) -> {
                if (!agreed.equals(own.get(key))) {
                    conflicts.add(key + " is " + own.get(key) + " on this node but " + agreed + " in the cluster");
                }
            });
            return conflicts.isEmpty()
                    ? null
                    : String.join("; ", conflicts)
                            + ". Start this node with the cluster's values: they were fixed when the cluster was founded";
        }

        private static Map<String, String> allFixed(int partitions, int replicas, Map<String, String> others) {
            Map<String, String> all = new TreeMap<>(others);
            all.put("partitions", Integer.toString(partitions));
            all.put("replicas", Integer.toString(replicas));
            return all;
        }
    }

    private static final Duration FOUNDING_INTERVAL = Duration.ofMillis(500);

    /** Partitions caught up with at a time. */
    private static final int AT_ONCE = 2;

    private final Environment environment;
    private final Settings settings;
    private final MembershipListener listener;
    private final RingConsensus keeper;
    private final ClusterFounding founding;
    private final BootstrapScheduler catchUp;
    private final Identities identities;
    private @Nullable Gossiper gossiper;
    private long startedNanos;
    private final Set<NodeId> formerMembers = new LinkedHashSet<>();
    private @Nullable Ring former;
    private @Nullable EndedChange ended;
    private boolean isAdmitted;
    private boolean wasMember;
    private boolean stopped;

    /** Changed here, and read by the shards. */
    private final Set<NodeId> convicted = ConcurrentHashMap.newKeySet();

    /** @throws IOException when what the disk holds of rings is damaged; the message says what to do */
    public Membership(Environment environment, Settings settings, MembershipListener listener) throws IOException {
        this.environment = environment;
        this.settings = settings;
        this.listener = listener;
        NodeId self = settings.self().id();
        this.keeper = RingConsensus.open(
                self,
                MembershipSettings.DEFAULT,
                environment.store(),
                environment.network(),
                environment.timers(),
                environment.random());
        this.identities = new Identities(
                self,
                new IdentityJudge(environment.network(), environment.clock(), environment.random()),
                environment.clock(),
                environment.connected(),
                keeper::ring,
                () -> gossiper,
                this::listening);
        int seeds = settings.otherSeeds() + (settings.isSeed() ? 1 : 0);
        this.founding = new ClusterFounding(
                self,
                new ClusterFounding.Terms(
                        settings.partitions(),
                        settings.replicas(),
                        settings.initialNodes(),
                        seeds,
                        List.copyOf(settings.caches().all()),
                        settings.fixedSettings()),
                keeper);
        this.catchUp = new BootstrapScheduler(
                self,
                keeper,
                environment.syncs(),
                environment.clock(),
                environment.timers(),
                environment.random(),
                AT_ONCE);
    }

    /**
     * Begins.
     *
     * @param attributes what is told of this node beside who it is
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
                new Rumours());
        // The shards go by a ring before anybody catches up by it.
        keeper.onAdopted(this::adopted);
        catchUp.start();
        Ring kept = keeper.ring();
        if (kept != null) {
            adopted(kept);
        }
        startedNanos = environment.clock().monotonicNanos();
        gossiper.start();
        found();
    }

    /** The current ring, null while there is none. From any thread. */
    public @Nullable Ring ring() {
        return keeper.ring();
    }

    private Gossiper gossiper() {
        return Objects.requireNonNull(gossiper, "not started");
    }

    /** Whom to speak to unheard: the seeds, and of the ring who is not heard of yet, since all seeds may be gone when this node restarts. */
    private List<NodeId> contacts() {
        Set<NodeId> contacts = new LinkedHashSet<>(environment.seeds().get());
        Ring ring = keeper.ring();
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

    private void found() {
        if (!stopped && keeper.ring() == null) {
            met();
            environment.timers().after(FOUNDING_INTERVAL, this::found);
        }
    }

    /** Another node has let this one in: it is who it says it is. */
    public void welcomed() {
        identities.welcomed();
        met();
    }

    /** Returns what is known of who is who. */
    public Identities identities() {
        return identities;
    }

    private Duration listening() {
        return gossiper == null
                ? Duration.ZERO
                : Duration.ofNanos(environment.clock().monotonicNanos() - startedNanos);
    }

    /** More may be known of the others. */
    public void met() {
        if (gossiper == null || stopped || keeper.ring() != null) {
            return;
        }
        List<Member> ringless = new ArrayList<>();
        boolean isRingKnown = false;
        for (EndpointView view : gossiper.endpoints()) {
            if (view.state().digest().ringEpoch() > 0) {
                isRingKnown = true;
            } else if (view.standing() != LivenessState.DEAD) {
                ringless.add(view.state().attributes().member());
            }
        }
        Set<NodeId> seeds = new LinkedHashSet<>(environment.seeds().get());
        if (settings.isSeed()) {
            seeds.add(settings.self().id());
        }
        listener.awaits("no ring yet: " + founding.consider(new ClusterFounding.Met(ringless, seeds, isRingKnown)));
    }

    /** Gossips with a node now, rather than when its turn comes. */
    public void speakTo(NodeId node) {
        gossiper().contact(node);
    }

    /** A connection to a node has been made, perhaps after a cut. */
    public void connected(NodeId node) {
        if (gossiper != null && !stopped) {
            gossiper.connected(node);
        }
    }

    // ---- rings

    private void adopted(Ring ring) {
        NodeId self = settings.self().id();
        EndedChange over = EndedChange.between(former, ring);
        ended = over == null ? ended : over;
        former = ring;
        gossiper().ringEpoch(ring.epoch());
        gossiper().update(attributes -> attributes.withStatus(status(ring)));
        wasMember |= isMember(ring.members(), self);
        listener.adopted(ring);
        forgetTheDead(ring);
        admit(ring);
    }

    private static boolean isMember(Collection<Member> members, NodeId node) {
        return members.stream().anyMatch(member -> member.id().equals(node));
    }

    private EndpointStatus status(Ring ring) {
        NodeId self = settings.self().id();
        Transition transition = ring.transition();
        if (!isMember(ring.members(), self)) {
            return wasMember && ring.member(self) == null ? EndpointStatus.LEFT : EndpointStatus.JOINING;
        }
        return transition == null || isMember(transition.members(), self) ? EndpointStatus.UP : EndpointStatus.LEAVING;
    }

    /** Who was removed or replaced is not heard of again; who left may still be spoken to. */
    private void forgetTheDead(Ring ring) {
        for (EndpointView view : gossiper().endpoints()) {
            NodeId node = view.state().digest().node();
            if (view.standing() == LivenessState.DEAD && formerMembers.contains(node) && ring.member(node) == null) {
                gossiper().forget(node);
            }
        }
        formerMembers.clear();
        ring.participants().forEach(member -> formerMembers.add(member.id()));
    }

    /** Sees to it that this node gets in, or, when it is in, that the ring has its address. */
    private void admit(Ring ring) {
        if (isAdmitted || stopped) {
            return;
        }
        NodeId replaced = null;
        if (ring.member(settings.self().id()) == null) {
            if (!settings.replaces().isEmpty()) {
                replaced = named(ring, settings.replaces());
                if (replaced == null) {
                    listener.refused("there is no member '" + settings.replaces() + "' to replace; correct 'replace'");
                    isAdmitted = true;
                    return;
                }
            } else if (!settings.joins()) {
                listener.awaits("no member of the ring: waits for 'replace', since 'join' is false");
                return;
            }
            listener.awaits(replaced == null ? "asks to join" : "asks to replace '" + settings.replaces() + "'");
        }
        isAdmitted = true;
        try {
            JoinProtocol.start(
                    settings.self(),
                    replaced,
                    keeper,
                    environment.store(),
                    environment.timers(),
                    environment.random(),
                    this::formerSelf,
                    listener::refused);
        } catch (IOException e) {
            listener.refused(String.valueOf(e.getMessage()));
        }
    }

    /** With a cache of one replica its only copies would be given up: they may be in another folder than this one. */
    private PreviousIdentity.Verdict formerSelf(NodeId member) {
        if (settings.replicas() == 1 || settings.caches().replicas().containsValue(1)) {
            return PreviousIdentity.Verdict.LEAVE_IT;
        }
        return view().isDead(member) ? PreviousIdentity.Verdict.TAKE_ITS_PLACE : PreviousIdentity.Verdict.WAIT;
    }

    private static @Nullable NodeId named(Ring ring, String text) {
        for (Member member : ring.members()) {
            if (member.name().equals(text) || member.id().toString().equals(text)) {
                return member.id();
            }
        }
        return null;
    }

    // ---- what comes in

    public void receive(NodeId from, GossipMessage message) {
        if (gossiper != null && !stopped) {
            if (message instanceof GossipMessage.Pong pong) {
                identities.receive(from, pong);
            }
            gossiper.receive(from, message);
        }
    }

    public void receive(NodeId from, RingMessage message) {
        if (gossiper != null && !stopped) {
            keeper.receive(from, message);
        }
    }

    /** A node has a newer ring. */
    public void newerAt(NodeId node) {
        keeper.newerAt(node);
    }

    /**
     * Has the ring changed.
     *
     * @param then told once: the ring in which the change has begun, or why it has not
     */
    public void change(RingChange change, BiConsumer<@Nullable Ring, @Nullable String> then) {
        keeper.change(change, answer -> tell(answer, then));
    }

    /** Has the caches changed; answers as {@link #change(RingChange, BiConsumer)} does, when all is done. */
    public void change(CacheChange change, BiConsumer<@Nullable Ring, @Nullable String> then) {
        keeper.change(change, answer -> tell(answer, then));
    }

    private void tell(RingChangeAnswer answer, BiConsumer<@Nullable Ring, @Nullable String> then) {
        switch (answer) {
            case RingChangeAnswer.Begun ignored -> then.accept(keeper.ring(), null);
            case RingChangeAnswer.Refused refused -> then.accept(null, refused.why());
            case RingChangeAnswer.Unknown unknown -> then.accept(null, "unknown: " + unknown.why());
        }
    }

    public ClusterView view() {
        return new ClusterView(
                keeper.ring(),
                gossiper == null ? List.of() : gossiper.endpoints(),
                listening(),
                catchUp.progress(),
                ended);
    }

    /** Where the nodes that rumour has told of are reached. */
    public Collection<String> addresses() {
        Set<String> addresses = new LinkedHashSet<>();
        if (gossiper != null) {
            for (EndpointView view : gossiper.endpoints()) {
                addresses.add(view.state().attributes().member().address());
            }
        }
        return addresses;
    }

    /** What this node stores and does, so that the others may hear of it. */
    public void load(EndpointLoad load) {
        if (gossiper != null) {
            BootstrapProgress progress = catchUp.progress();
            gossiper.load(progress == null ? load : load.withPartitionsCaughtUp(progress.partitionsDone()));
        }
    }

    /** Whether the failure detector holds that a node is away. Of who was never heard of it holds nothing. From any thread. */
    public boolean isConvicted(NodeId node) {
        return convicted.contains(node);
    }

    /** Tells the others that this node stops. */
    public void farewell() {
        if (gossiper != null) {
            gossiper.farewell();
        }
    }

    public void stop() {
        stopped = true;
        if (gossiper != null) {
            gossiper.stop();
        }
    }

    private final class Rumours implements GossipListener {

        @Override
        public void learned(NodeId node, EndpointAttributes attributes) {
            listener.addressesChanged();
        }

        @Override
        public void alive(NodeId node) {
            convicted.remove(node);
            met();
        }

        @Override
        public void dead(NodeId node) {
            convicted.add(node);
        }

        @Override
        public void restarted(NodeId node, long generation) {}

        @Override
        public void newerRing(NodeId holder, long epoch) {
            keeper.epochSeen(holder, epoch);
        }

        @Override
        public void generationRaised(long generation) {
            Ring ring = keeper.ring();
            Member self = ring == null ? null : ring.member(settings.self().id());
            if (self != null && !self.address().equals(settings.self().address())) {
                listener.copied("another process lives as '" + self.name() + "' (" + self.id()
                        + "), and the ring has it at " + self.address());
            } else {
                listener.generationRaised(generation);
            }
        }
    }
}
