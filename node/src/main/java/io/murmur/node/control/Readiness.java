package io.murmur.node.control;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.ImmutableSetMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.SetMultimap;
import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.plan.Availability;
import io.murmur.spi.ClockStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Determines whether a node is ready for clients, and if not, why. Failures of other nodes do not affect readiness. Thread-safe. */
public final class Readiness {

    /** How long after its start a node waits for connections to members that are not known to be down. */
    private static final Duration MAX_CONNECTING_TIME = Duration.ofSeconds(10);

    /** How long a member may take to answer before a node is stopped. */
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

    private final Caches caches;
    private final NodeId self;
    private final Engine engine;
    private final ControlLoop control;
    private final DiskMonitor diskMonitor;
    private final Supplier<@Nullable String> certificateProblem;
    private final Executor worker;
    private final BooleanSupplier isStopping;
    private volatile boolean hasConnected;

    /**
     * Creates the readiness check of a node.
     *
     * @param worker evaluates the results of the checks
     */
    public Readiness(
            Caches caches,
            NodeId self,
            Engine engine,
            ControlLoop control,
            DiskMonitor diskMonitor,
            Supplier<@Nullable String> certificateProblem,
            Executor worker,
            BooleanSupplier isStopping) {
        this.caches = caches;
        this.self = self;
        this.engine = engine;
        this.control = control;
        this.diskMonitor = diskMonitor;
        this.certificateProblem = certificateProblem;
        this.worker = worker;
        this.isStopping = isStopping;
    }

    /**
     * Returns whether this node is ready: it is a ring member with intact data, a responding disk and a correct
     * clock, and is not stopping.
     */
    public boolean isReady() {
        return notReadyReason() == null;
    }

    /** Returns why this node is not ready, or null if it is. */
    @Nullable
    public String notReadyReason() {
        if (isStopping.getAsBoolean()) {
            return "stopping";
        }
        String stall = diskMonitor.problem();
        if (stall != null) {
            return stall;
        }
        Ring ring = engine.ring();
        String notServingReason = control.notServingReason();
        if (ring == null || notServingReason != null) {
            return notServingReason;
        }
        if (ring.members().stream().noneMatch(member -> member.id().equals(self))) {
            return ring.member(self) == null
                    ? control.joinStatus()
                    : "joining: catching up with the partitions assigned to this node";
        }
        return clockOrDataProblem();
    }

    /**
     * Returns whether this node's disk, clock, data or certificate has a problem, so that peers must not count on it.
     */
    public boolean hasFault() {
        return diskMonitor.problem() != null
                || engine.store().diskSpace().problem() != null
                || clockOrDataProblem() != null
                || certificateProblem.get() != null;
    }

    /** Returns whether the disk has not completed a write for several seconds. */
    public boolean isDiskStalled() {
        return diskMonitor.problem() != null;
    }

    private @Nullable String clockOrDataProblem() {
        ClockStatus clock = engine.clockStatus();
        if (clock.isWrong()) {
            return clock.problem();
        }
        List<String> damage = engine.store().damage();
        return damage.isEmpty() ? null : damage.get(0);
    }

    /** Returns the members that some shard of this node cannot reach. */
    private CompletableFuture<Set<NodeId>> unreachableMembers(Ring ring) {
        List<NodeId> members = ring.participants().stream().map(Member::id).toList();
        return EngineShard.queryAll(
                        engine.shards(),
                        shard -> members.stream()
                                .filter(node -> !shard.isAlive(node))
                                .toList())
                .thenApply(byShard -> ImmutableSet.copyOf(Iterables.concat(byShard)));
    }

    /**
     * Checks the node and the cluster. In addition to {@link #isReady}, the node needs free disk space and a valid
     * certificate, and must have finished connecting to the other members.
     *
     * @param reader evaluates the result, on a thread that is not an event loop
     */
    public <T> CompletableFuture<T> health(Function<Health, T> reader) {
        String reason = notReadyReason();
        Ring ring = engine.ring();
        if (ring == null) {
            return CompletableFuture.supplyAsync(
                    () -> reader.apply(new Health(reason, false, null, Map.of(), ImmutableSetMultimap.of(), Map.of())),
                    worker);
        }
        CompletableFuture<List<Boolean>> comparingClock = EngineShard.queryAll(
                engine.shards(), shard -> shard.quorum().clockGate().isAwaitingComparison());
        CompletableFuture<Set<NodeId>> unreachable = unreachableMembers(ring);
        CompletableFuture<ClusterView> view = engine.queryCluster(Function.identity());
        return CompletableFuture.allOf(comparingClock, unreachable, view)
                .thenApplyAsync(
                        ignored -> reader.apply(health(
                                reason, ring, comparingClock.join().contains(true), unreachable.join(), view.join())),
                        worker);
    }

    /** Checks like {@link #health}, but also pings the members, and does not count on those that do not answer. */
    public <T> CompletableFuture<T> healthBeforeStop(Function<Health, T> reader) {
        return health(Function.identity()).thenCompose(health -> {
            Availability availability = health.availability();
            return control.findSilent(availability == null ? List.of() : availability.reachablePeers(), PING_TIMEOUT)
                    .thenApplyAsync(silent -> reader.apply(health.withSilent(silent)), worker);
        });
    }

    private Health health(
            @Nullable String reason, Ring ring, boolean isComparingClock, Set<NodeId> unreachable, ClusterView view) {
        Set<NodeId> all = ring.participants().stream().map(Member::id).collect(Collectors.toSet());
        Availability availability = new Availability(ring, caches.all(), self, all).without(unreachable);
        if (view.gossipUptime().compareTo(MAX_CONNECTING_TIME) >= 0
                || availability.unreachableMembers().stream().map(Member::id).allMatch(view::isDead)) {
            hasConnected = true;
        }
        String expiry = certificateProblem.get();
        String problem = reason != null ? reason : expiry;
        if (problem == null) {
            problem = isComparingClock
                    ? "comparing its clock with other nodes"
                    : engine.store().diskSpace().problem();
        }
        Map<NodeId, String> excluded = availability.reachablePeers().stream()
                .filter(node -> view.faults(node).isFaulty())
                .collect(Collectors.toMap(Function.identity(), node -> "is not ready"));
        SetMultimap<NodeId, NodeId> cutLinks = HashMultimap.create();
        availability.participants().stream()
                .map(Member::id)
                .filter(node -> !node.equals(self) && !view.isDead(node))
                .forEach(node -> cutLinks.putAll(node, view.faults(node).unreachable()));
        Map<NodeId, String> restartBlockers =
                expiry == null ? Map.of() : Map.of(self, "it could not start again, because " + expiry);
        return new Health(problem, !hasConnected, availability, excluded, cutLinks, restartBlockers);
    }
}
