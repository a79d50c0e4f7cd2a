package io.murmur.simulation;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.VersionRange;
import io.murmur.peer.RingMessage;
import io.murmur.protocol.Message;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which nodes run the previous build, and reports a violation if one of them meets anything newer. Both builds
 * are the current code. The previous one supports only the oldest cluster version, and the other also
 * {@link ClusterVersion#TEST_ONLY}.
 */
public final class InstalledBuilds {

    private static final VersionRange PREVIOUS =
            new VersionRange(ClusterVersion.RELEASED.oldest(), ClusterVersion.RELEASED.oldest());

    /**
     * The build of one process.
     *
     * @param onUnreadable receives each message that is newer than {@code versions}, instead of the process
     */
    public record Build(VersionRange versions, Consumer<Message> onUnreadable) {
        /** The build of the scenarios without an upgrade. */
        public static final Build CURRENT = new Build(ClusterVersion.RELEASED, message -> {});
    }

    /** Starts a process with the given build. */
    @FunctionalInterface
    public interface Factory {
        SimulatedProcess start(NodeEnvironment environment, ChangeScenario.Plan plan, Build build) throws IOException;
    }

    private final World world;
    private final Factory factory;
    private final Set<NodeId> upgraded = new HashSet<>();
    private final Set<NodeId> runningPrevious = new HashSet<>();
    private boolean wasFinalizationRequested;

    /** Installs the previous build on all nodes. */
    public InstalledBuilds(World world, Factory factory) {
        this.world = world;
        this.factory = factory;
    }

    /** Selects the build for a node's next start. */
    public void install(NodeId node, boolean isCurrent) {
        if (isCurrent) {
            upgraded.add(node);
        } else {
            upgraded.remove(node);
        }
    }

    /** Returns whether a node's most recent process has the previous build. */
    public boolean runsPrevious(NodeId node) {
        return runningPrevious.contains(node);
    }

    /** Starts a process. If the previous build refuses the data directory, the next start uses the current build. */
    public SimulatedProcess start(NodeEnvironment environment, ChangeScenario.Plan plan) throws IOException {
        NodeId node = environment.id();
        runningPrevious.remove(node);
        if (upgraded.contains(node)) {
            return factory.start(environment, plan, new Build(ClusterVersion.KNOWN, message -> {}));
        }
        try {
            SimulatedProcess process =
                    factory.start(environment, plan, new Build(PREVIOUS, message -> onUnreadable(node, message)));
            runningPrevious.add(node);
            if (isNewer(process.ring())) {
                violate(node, "started with " + process.ring());
            }
            return process;
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).contains("newer")) {
                world.count("rollbacks refused");
                install(node, true);
                if (!wasFinalizationRequested) {
                    violate(node, "could not be rolled back: " + e.getMessage());
                }
            }
            throw e;
        }
    }

    /** Asks a node to finalize the upgrade; see {@link SimulatedProcess#finalizeUpgrade}. */
    public void finalizeThrough(NodeId node, Consumer<@Nullable String> callback) {
        wasFinalizationRequested = true;
        world.runInProcess(node, process -> process.finalizeUpgrade(callback));
    }

    public boolean isFinalized() {
        return isNewer(newestRing());
    }

    private @Nullable Ring newestRing() {
        // Records the rings of the running processes.
        world.newestRing();
        return world.newestRingEver();
    }

    private static boolean isNewer(@Nullable Ring ring) {
        return ring != null && ring.version() > PREVIOUS.newest();
    }

    private void onUnreadable(NodeId node, Message message) {
        Ring ring = switch (message) {
            case RingMessage.Accept accept -> accept.ring();
            case RingMessage.Promise promise -> promise.accepted();
            case RingMessage.Decided decided -> decided.ring();
            default -> newestRing();
        };
        Ring local = world.ringOf(node);
        // A node outside the ring is not asked before finalization. A proposal that lost may arrive late.
        boolean isHarmless = ring != null
                && isNewer(ring)
                && (ring.member(node) == null || (local != null && ring.epoch() <= local.epoch()));
        if (!isHarmless) {
            violate(node, "received " + message);
        }
    }

    private void violate(NodeId node, String evidence) {
        world.violation(new Violation(
                "a node on the previous build meets nothing newer",
                world.formatter().of(node) + " " + evidence));
    }
}
