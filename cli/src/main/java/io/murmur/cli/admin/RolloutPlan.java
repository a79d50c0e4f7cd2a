package io.murmur.cli.admin;

import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next step that brings the StatefulSets of a cluster to their desired size and revision. The step depends
 * only on the observed state, so a rollout can be interrupted, repeated or reversed at any point.
 */
final class RolloutPlan {

    /** The state of a pod. DOWN includes pods that are missing, pending, starting or crashing. */
    enum Phase {
        DOWN,
        UNREADY,
        READY,
        TERMINATING
    }

    /**
     * A pod and its node, which have the same name.
     *
     * @param isOutdated whether the pod was created from an earlier template
     * @param isNew whether the node may not yet have had time to start joining
     * @param view the cluster as the node sees it, or null if the node did not report it
     * @param stopProblem why the node cannot be stopped safely, or null if it can
     */
    record Pod(
            String name,
            String uid,
            Phase phase,
            boolean isOutdated,
            boolean isNew,
            @Nullable ClusterStatus view,
            @Nullable String stopProblem) {

        boolean isReady() {
            return phase == Phase.READY;
        }
    }

    /**
     * A StatefulSet.
     *
     * @param desired the desired number of pods, at least 1
     * @param pods one pod for each of its current replicas, by ordinal
     */
    record Zone(String name, int desired, List<Pod> pods) {}

    sealed interface RolloutStep {}

    record Scale(String statefulSet, int replicas) implements RolloutStep {}

    record CreateCluster(String seed) implements RolloutStep {}

    record Decommission(String node) implements RolloutStep {}

    record Restart(String pod, String uid) implements RolloutStep {}

    record Wait(String reason) implements RolloutStep {}

    record Done() implements RolloutStep {}

    private final List<Zone> zones;
    private final boolean allowsDowntime;
    private final boolean hasHadCluster;
    /** The pods that remain after scaling down. */
    private final List<Pod> pods;
    /** The view with the newest ring, or null if no node reported a ring. */
    private final @Nullable ClusterStatus cluster;

    /**
     * Creates the plan for an observed state.
     *
     * @param hasHadCluster whether this installation has ever had a ring, so that empty nodes have lost their data
     */
    RolloutPlan(List<Zone> zones, boolean allowsDowntime, boolean hasHadCluster) {
        this.hasHadCluster = hasHadCluster;
        this.zones = zones;
        this.allowsDowntime = allowsDowntime;
        this.pods = zones.stream()
                .flatMap(zone -> zone.pods().stream().limit(zone.desired()))
                .toList();
        this.cluster = zones.stream()
                .flatMap(zone -> zone.pods().stream())
                .map(Pod::view)
                .filter(Objects::nonNull)
                .filter(view -> view.epoch() > 0)
                .max(Comparator.comparingLong(ClusterStatus::epoch))
                .orElse(null);
    }

    RolloutStep next() {
        return scaleUp()
                .or(() -> pods.stream()
                        .filter(this::needsHarmlessRestart)
                        .findFirst()
                        .map(RolloutPlan::restart))
                .or(this::createCluster)
                .or(this::scaleDown)
                .or(this::restartOutdated)
                .or(() -> awaitReady(pods.stream()))
                .or(this::awaitViews)
                .orElseGet(Done::new);
    }

    /** Returns whether a node has reported a ring. */
    boolean hasCluster() {
        return cluster != null;
    }

    /** Creates a cluster only if every pod reports that it has none, because a silent one may be a member. */
    private Optional<RolloutStep> createCluster() {
        if (cluster != null
                || zones.stream().flatMap(zone -> zone.pods().stream()).anyMatch(pod -> pod.view() == null)) {
            return Optional.empty();
        }
        String seed = pods.getFirst().name();
        return Optional.of(
                hasHadCluster
                        ? new Wait("all nodes have lost their data; to create an empty cluster, run 'kubectl exec "
                                + seed + " -- murmur ring create'")
                        : new CreateCluster(seed));
    }

    /** Also restores members that were stopped without leaving, for example by {@code kubectl scale}. */
    private Optional<RolloutStep> scaleUp() {
        for (Zone zone : zones) {
            String prefix = zone.name() + "-";
            int needed = nodesInRing()
                    .filter(name -> name.matches(prefix + "[0-9]{1,4}"))
                    .mapToInt(name -> Integer.parseInt(name.substring(prefix.length())) + 1)
                    .reduce(zone.desired(), Math::max);
            if (zone.pods().size() < needed) {
                return Optional.of(new Scale(zone.name(), needed));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether a pod serves no data and must be replaced: it is outdated, or its node has left the ring in a
     * scale-down that was then reversed.
     */
    private boolean needsHarmlessRestart(Pod pod) {
        if (pod.phase() == Phase.DOWN) {
            return pod.isOutdated();
        }
        boolean isOutsideRing = pod.phase() == Phase.UNREADY && pod.view() != null && !isInRing(pod);
        boolean staysOutside = !pod.isNew() && cluster != null && cluster.change() == null;
        return isOutsideRing && (pod.isOutdated() || staysOutside);
    }

    /** Shrinks the largest zone first, which keeps the zones balanced. */
    private Optional<RolloutStep> scaleDown() {
        Zone zone = zones.stream()
                .filter(candidate -> candidate.pods().size() > candidate.desired())
                .max(Comparator.comparingInt(candidate -> candidate.pods().size()))
                .orElse(null);
        if (zone == null
                || cluster == null
                || awaitReady(pods.stream()).or(this::awaitViews).isPresent()) {
            return Optional.empty();
        }
        ChangeStatus.Running running = cluster.change();
        if (running != null) {
            return Optional.of(new Wait(running.change().description()));
        }
        Pod last = zone.pods().getLast();
        if (isInRing(last)) {
            int replicas = cluster.replicas();
            return Optional.of(
                    nodesInRing().count() > replicas
                            ? new Decommission(last.name())
                            : new Wait("the remaining nodes cannot hold " + replicas
                                    + " replicas; lower the factor with 'murmur ring replicas'"));
        }
        for (Pod pod : pods) {
            if (Objects.requireNonNull(pod.view()).epoch() < cluster.epoch()) {
                return Optional.of(new Wait(pod.name() + " has not received the newest ring"));
            }
        }
        return Optional.of(new Scale(zone.name(), zone.pods().size() - 1));
    }

    /** Restarts unready pods first, because the new revision may be the fix for them. */
    private Optional<RolloutStep> restartOutdated() {
        // An updated pod that is not ready stops the rollout, so a faulty revision takes down only one node.
        Stream<Pod> restarted = pods.stream().filter(pod -> !pod.isOutdated() || pod.phase() == Phase.TERMINATING);
        return pods.stream()
                .filter(Pod::isOutdated)
                .min(Comparator.comparing(Pod::isReady))
                .map(next ->
                        awaitReady(restarted).or(() -> awaitSafeToStop(next)).orElse(restart(next)));
    }

    private Optional<RolloutStep> awaitSafeToStop(Pod next) {
        boolean isOnlyUnreadyPod = zones.stream()
                .flatMap(zone -> zone.pods().stream())
                .filter(pod -> !pod.isReady() && (pods.contains(pod) || isInRing(pod)))
                .toList()
                .equals(List.of(next));
        if (allowsDowntime || isOnlyUnreadyPod) {
            return Optional.empty();
        }
        // Asks all nodes, because each must have reconnected to the previously restarted pod at its new IP address.
        return pods.stream()
                .filter(pod -> pod.stopProblem() != null)
                .findFirst()
                .map(pod -> new Wait(pod.name() + " is not safe to stop: " + pod.stopProblem()));
    }

    private Optional<RolloutStep> awaitViews() {
        return pods.stream()
                .filter(pod -> pod.view() == null || cluster == null)
                .findFirst()
                .map(pod -> new Wait(pod.name() + " has not reported its ring"));
    }

    private static Optional<RolloutStep> awaitReady(Stream<Pod> pods) {
        return pods.filter(pod -> !pod.isReady()).findFirst().map(pod -> new Wait(pod.name() + " is not ready"));
    }

    private static RolloutStep restart(Pod pod) {
        return new Restart(pod.name(), pod.uid());
    }

    private boolean isInRing(Pod pod) {
        return nodesInRing().anyMatch(pod.name()::equals);
    }

    /** Returns the names of the members, including joining and leaving ones. */
    private Stream<String> nodesInRing() {
        return cluster == null
                ? Stream.empty()
                : cluster.participants().stream().map(NodeStatus::name);
    }
}
