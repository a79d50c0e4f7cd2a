package io.murmur.node;

import io.murmur.cluster.Disk;
import io.murmur.engine.EngineShard;
import io.murmur.model.ring.Ring;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Readiness of a node for clients, and what keeps it from that. From any thread. */
public final class Readiness {

    private final Node node;
    private final Disk disk;

    Readiness(Node node, Disk disk) {
        this.node = node;
        this.disk = disk;
    }

    /** Whether clients may come: there is a ring, the data is there and whole, and the node is not stopping. */
    public boolean isThere() {
        return whyNot() == null;
    }

    /** Why clients may not come, or null when they may. */
    @Nullable
    public String whyNot() {
        if (node.isStopping()) {
            return "stopping";
        }
        Ring ring = node.engine().ring();
        String awaited = node.control().awaitedByClients();
        if (ring == null || awaited != null) {
            return awaited;
        }
        if (ring.members().stream().noneMatch(member -> member.id().equals(node.self()))) {
            return ring.member(node.self()) == null
                    ? node.control().awaited()
                    : "joining: catching up with the partitions it is to own";
        }
        List<String> damage = node.engine().store().damage();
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
                                node.shards(),
                                shard -> shard.lacking(
                                        node.configuration().partitions(),
                                        node.shards().size()))
                        .thenApplyAsync(
                                lacking -> lacking.stream()
                                        .flatMap(Optional::stream)
                                        .findFirst()
                                        .or(this::fullDisk),
                                node.pageThread());
    }

    /** Asks the disk, so on no loop. */
    private Optional<String> fullDisk() {
        try {
            long floor = (long) (disk.totalBytes() * node.configuration().freeDiskFloor());
            return disk.freeBytes() < floor
                    ? Optional.of("the disk is full: less than " + (floor >> 20)
                            + " MiB are free (storage.free-disk-floor); make room")
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.of("the disk does not answer: " + e.getMessage());
        }
    }
}
