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
    private final Control control;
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
            Control control,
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

    /** Whether clients may come: there is a ring, the data is there and whole, and the node is not stopping. */
    public boolean isThere() {
        return whyNot() == null;
    }

    /** Why clients may not come, or null when they may. */
    @Nullable
    public String whyNot() {
        if (isStopping.getAsBoolean()) {
            return "stopping";
        }
        Ring ring = engine.ring();
        String awaited = control.awaitedByClients();
        if (ring == null || awaited != null) {
            return awaited;
        }
        if (ring.members().stream().noneMatch(member -> member.id().equals(self))) {
            return ring.member(self) == null
                    ? control.awaited()
                    : "joining: catching up with the partitions it is to own";
        }
        ClockStatus clock = engine.clockStatus();
        if (clock.isWrong()) {
            return clock.problem();
        }
        List<String> damage = engine.store().damage();
        return damage.isEmpty() ? null : damage.get(0);
    }

    /**
     * Why this node cannot serve every call at the level of its cache just now, or nothing when it can: beside what {@link #isThere} asks for
     * there must be room on the disk, and enough owners of each partition within reach.
     */
    public CompletableFuture<Optional<String>> lacking() {
        String reason = whyNot();
        return reason != null
                ? CompletableFuture.completedFuture(Optional.of(reason))
                : EngineShard.askEach(
                                engine.shards(),
                                shard -> shard.lacking(
                                        configuration.partitions(),
                                        engine.shards().size()))
                        .thenApplyAsync(
                                lacking -> lacking.stream()
                                        .flatMap(Optional::stream)
                                        .findFirst()
                                        .or(this::fullDisk),
                                diskThread);
    }

    /** Asks the disk, so on no loop. */
    private Optional<String> fullDisk() {
        try {
            long floor = (long) (disk.totalBytes() * configuration.freeDiskFloor());
            return disk.freeBytes() < floor
                    ? Optional.of("the disk is full: less than " + (floor >> 20)
                            + " MiB are free (storage.free-disk-floor); make room")
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.of("the disk does not answer: " + e.getMessage());
        }
    }
}
