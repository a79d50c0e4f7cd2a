package io.murmur.node.control;

import io.murmur.cluster.ClockStatus;
import io.murmur.cluster.Disk;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Determines whether a node is ready for clients, and if not, why. Thread-safe. */
public final class Readiness {

    private final NodeConfiguration configuration;
    private final NodeId self;
    private final Engine engine;
    private final ControlLoop control;
    private final Disk disk;
    private final Executor diskThread;
    private final BooleanSupplier isStopping;

    /**
     * Creates the readiness check of a node.
     *
     * @param diskThread runs the blocking check of free disk space
     */
    public Readiness(
            NodeConfiguration configuration,
            NodeId self,
            Engine engine,
            ControlLoop control,
            Disk disk,
            Executor diskThread,
            BooleanSupplier isStopping) {
        this.configuration = configuration;
        this.self = self;
        this.engine = engine;
        this.control = control;
        this.disk = disk;
        this.diskThread = diskThread;
        this.isStopping = isStopping;
    }

    /**
     * Returns whether this node is ready: it is a ring member with intact data and a correct clock, and is not
     * stopping.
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
     * Returns why this node cannot currently serve all requests at their caches' consistency levels, or empty if it
     * can. In addition to {@link #isReady}, this requires free disk space and enough reachable replicas for each
     * partition.
     */
    public CompletableFuture<Optional<String>> unavailableReason() {
        String reason = notReadyReason();
        return reason != null
                ? CompletableFuture.completedFuture(Optional.of(reason))
                : EngineShard.queryAll(
                                engine.shards(),
                                shard -> shard.unavailableReason(
                                        configuration.partitions(),
                                        engine.shards().size()))
                        .thenApplyAsync(
                                unavailableReason -> unavailableReason.stream()
                                        .flatMap(Optional::stream)
                                        .findFirst()
                                        .or(this::checkDiskSpace),
                                diskThread);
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
