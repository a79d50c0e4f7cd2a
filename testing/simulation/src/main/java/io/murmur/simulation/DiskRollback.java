package io.murmur.simulation;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.NodeProgress;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Takes a snapshot of a node's disk, and later restores it or deletes the node's commit log. Waits until each peer has
 * stored a later progress of the node, because a peer cannot otherwise detect the snapshot.
 */
final class DiskRollback {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final World world;
    private final RandomGenerator random;
    private final NodeId node;
    private final BooleanSupplier haveFaultsEnded;

    DiskRollback(World world, NodeId node, BooleanSupplier haveFaultsEnded) {
        this.world = world;
        this.random = world.newRandom();
        this.node = node;
        this.haveFaultsEnded = haveFaultsEnded;
    }

    void start() {
        world.after(
                Duration.ofMillis(random.nextLong(4_000)),
                () -> when(() -> doPeersKnow(NodeProgress.NONE), this::takeSnapshot));
    }

    private void takeSnapshot() {
        Map<String, byte[]> snapshot = world.disk(node).snapshot();
        NodeProgress synced = world.progress(node, node);
        // The snapshot also has the log records that are being synced.
        when(() -> world.progress(node, node).isAfter(synced), () -> {
            NodeProgress later = world.progress(node, node);
            world.after(
                    Duration.ofMillis(random.nextLong(8_000)),
                    () -> when(() -> doPeersKnow(later), () -> rollBack(snapshot)));
        });
    }

    private boolean doPeersKnow(NodeProgress progress) {
        Ring ring = world.newestRingEver();
        return ring != null
                && ring.member(node) != null
                && ring.participants().stream()
                        .allMatch(peer -> world.progress(peer.id(), node).isAfter(progress));
    }

    private void rollBack(Map<String, byte[]> snapshot) {
        boolean isChanging = Objects.requireNonNull(world.newestRingEver()).transition() != null;
        world.count(isChanging ? "rollbacks during a change" : "rollbacks");
        Map<String, byte[]> withoutLog = world.disk(node).snapshot();
        withoutLog.keySet().removeIf(name -> name.endsWith(".log"));
        world.kill(node);
        world.log(world.formatter().of(node), "is rolled back");
        world.disk(node).restore(random.nextInt(4) == 0 ? withoutLog : snapshot);
        world.start(node);
    }

    private void when(BooleanSupplier condition, Runnable task) {
        if (haveFaultsEnded.getAsBoolean()) {
            return;
        }
        if (condition.getAsBoolean()) {
            task.run();
        } else {
            world.after(POLL_INTERVAL, () -> when(condition, task));
        }
    }
}
