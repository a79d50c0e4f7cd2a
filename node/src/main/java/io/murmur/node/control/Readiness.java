package io.murmur.node.control;

import io.murmur.cluster.ClockStatus;
import io.murmur.cluster.Disk;
import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Determines whether a node is ready for clients, and if not, why. Failures of other nodes do not affect readiness. Thread-safe. */
public final class Readiness {

    /** How long after its start a node waits for connections to members that are not known to be down. */
    private static final Duration MAX_CONNECTING_TIME = Duration.ofSeconds(10);

    private final NodeConfiguration configuration;
    private final Caches caches;
    private final NodeId self;
    private final Engine engine;
    private final ControlLoop control;
    private final Disk disk;
    private final DiskMonitor diskMonitor;
    private final Executor diskThread;
    private final BooleanSupplier isStopping;
    private volatile boolean hasConnected;

    /**
     * Creates the readiness check of a node.
     *
     * @param diskThread runs the blocking check of free disk space
     */
    public Readiness(
            NodeConfiguration configuration,
            Caches caches,
            NodeId self,
            Engine engine,
            ControlLoop control,
            Disk disk,
            DiskMonitor diskMonitor,
            Executor diskThread,
            BooleanSupplier isStopping) {
        this.configuration = configuration;
        this.caches = caches;
        this.self = self;
        this.engine = engine;
        this.control = control;
        this.disk = disk;
        this.diskMonitor = diskMonitor;
        this.diskThread = diskThread;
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
        ClockStatus clock = engine.clockStatus();
        if (clock.isWrong()) {
            return clock.problem();
        }
        List<String> damage = engine.store().damage();
        return damage.isEmpty() ? null : damage.get(0);
    }

    /**
     * Checks the node and the cluster. In addition to {@link #isReady}, the node needs free disk space and must have
     * finished connecting to the other members.
     *
     * @param reader evaluates the result, on a thread that is not an event loop
     */
    public <T> CompletableFuture<T> health(Function<Health, T> reader) {
        String reason = notReadyReason();
        Ring ring = engine.ring();
        if (ring == null) {
            return CompletableFuture.supplyAsync(() -> reader.apply(new Health(reason, false, null)), diskThread);
        }
        return EngineShard.queryAll(engine.shards(), shard -> ShardState.of(shard, ring))
                .thenCombineAsync(
                        engine.queryCluster(view -> view),
                        (shards, view) -> reader.apply(health(reason, ring, shards, view)),
                        diskThread);
    }

    private record ShardState(List<NodeId> reachable, boolean isComparingClock) {

        static ShardState of(EngineShard shard, Ring ring) {
            return new ShardState(
                    ring.participants().stream()
                            .map(Member::id)
                            .filter(shard::isAlive)
                            .toList(),
                    shard.quorum().clockGate().isAwaitingComparison());
        }
    }

    private Health health(@Nullable String reason, Ring ring, List<ShardState> shards, ClusterView view) {
        Set<NodeId> reachable = new HashSet<>(shards.getFirst().reachable());
        shards.forEach(shard -> reachable.retainAll(shard.reachable()));
        Availability availability = new Availability(ring, caches.all(), self, reachable);
        if (view.gossipUptime().compareTo(MAX_CONNECTING_TIME) >= 0
                || availability.unreachableMembers().stream().map(Member::id).allMatch(view::isDead)) {
            hasConnected = true;
        }
        String problem = reason;
        if (problem == null) {
            problem = shards.stream().anyMatch(ShardState::isComparingClock)
                    ? "comparing its clock with other nodes"
                    : checkDiskSpace().orElse(null);
        }
        return new Health(problem, !hasConnected, availability);
    }

    /** Returns an error message if the disk is full. Performs blocking I/O; never call it on an event loop. */
    private Optional<String> checkDiskSpace() {
        try {
            long floor = (long) (disk.totalBytes() * configuration.freeDiskFloor());
            return disk.freeBytes() < floor
                    ? Optional.of("the disk is full: less than " + (floor >> 20)
                            + " MiB are free (storage.free-disk-floor); free up disk space")
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.of("cannot determine free disk space: " + e.getMessage());
        }
    }
}
