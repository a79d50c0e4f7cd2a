package io.murmur.inspect;

import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointLoad.Vitals;
import io.murmur.engine.ClusterView;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's problems, as one node sees them. The dashboard and {@code murmur status} show them.
 *
 * @param replication {@code unavailable} if some keys lack a quorum, {@code degraded} if a member is down, faulty or
 *     cut off from another, {@code catching up} if a replica may lack writes, and otherwise {@code complete}
 * @param problems the most important first
 */
public record Diagnosis(String replication, List<Problem> problems) {

    /** One problem. It is critical if clients get errors. */
    public record Problem(boolean critical, String description, String advice) {}

    /** The problems that a member can have, the most important first. The texts take the members' names. */
    private enum Check {
        ERRORS(
                "Requests fail on %s",
                "If all nodes are up, find the reason in `murmur_request_failures_total` at `/metrics`."),
        DOWN(
                "Not responding: %s",
                "Start the node or repair the network, and stop no other node. If its disk is lost, start a new node with `--replace NAME`."),
        FAULTY(
                "Faulty disk, clock or data on %s",
                "`/health/ready` on that node gives the reason. Stop no other node."),
        LINK(
                "Some running members cannot be reached from %s",
                "Check the network between them, which `/gossip` lists as `unreachable`. Stop no node."),
        DISK("The disk is more than 80 %% full on %s", "Enlarge the volume, add nodes, or set TTLs or size limits."),
        SLOW(
                "More than 1 %% of the requests take over 500 ms on %s",
                "Find them in the Data view or with `murmur top`."),
        CPU(
                "The CPU is more than 90 %% busy on %s",
                "If that lasts, look for hot keys with `murmur top`, or add nodes."),
        THROTTLED(
                "The CPU limit is reached in more than 25 %% of its periods on %s",
                "If that lasts, raise or remove the limit of the container or the service."),
        REPAIR(
                "Replicas may lack writes that no hint covers, as reported by %s",
                "A repair follows within `repair-interval` once all replicas are up. `murmur repair` starts one now."),
        HINTS(
                "Replicas lack writes, which wait as hints on %s",
                "Hints are delivered when their target is up. If they do not decrease, find the target at `/hints` and check it.");

        private final String description;
        private final String advice;

        Check(String description, String advice) {
            this.description = description;
            this.advice = advice;
        }

        boolean fails(ClusterView view, NodeId id) {
            EndpointView node = view.endpoint(id).orElse(null);
            if (node == null || node.liveness() != LivenessState.ALIVE) {
                return this == DOWN;
            }
            EndpointLoad load = node.state().attributes().load();
            Vitals vitals = Objects.requireNonNullElse(load.vitals(), new Vitals(0, 0, 0, 0, 0, 0, 0, 0));
            return switch (this) {
                case ERRORS -> vitals.errorsPerSecond() > load.requestsPerSecond() / 100;
                case DOWN -> false;
                case FAULTY -> view.faults(id).isFaulty();
                case LINK -> !view.faults(id).unreachable().isEmpty();
                case DISK -> vitals.diskFreeBytes() < vitals.diskBytes() / 5;
                case SLOW -> load.p99Micros() > 500_000;
                case CPU -> vitals.cpuPercent() > 90;
                case THROTTLED -> vitals.throttledPercent() > 25;
                // A node that has just started has yet to report its partitions.
                case REPAIR -> load.vitals() == null || vitals.partitionsToRepair() > 0;
                case HINTS -> load.hints() > 0;
            };
        }
    }

    /**
     * Checks the gossiped state of all members.
     *
     * @param localProblem what is wrong with this node, or null
     * @param unavailableReason why some keys cannot be served, or null
     */
    public static Diagnosis of(ClusterView view, @Nullable String localProblem, @Nullable String unavailableReason) {
        List<Problem> problems = new ArrayList<>();
        if (unavailableReason != null) {
            problems.add(new Problem(
                    true,
                    "Some keys are unavailable",
                    "Restore the missing nodes, and do not remove them while their disks exist (" + unavailableReason
                            + ")."));
        }
        if (localProblem != null) {
            problems.add(new Problem(false, "This node reports: " + localProblem, "If that lasts, read its log."));
        }
        Ring ring = view.ring();
        if (ring == null) {
            return new Diagnosis("unavailable", problems);
        }
        Set<Check> failed = EnumSet.noneOf(Check.class);
        problems.addAll(RingChangeProblems.of(view, ring));
        for (Check check : Check.values()) {
            List<Member> failing = ring.participants().stream()
                    .filter(member -> check.fails(view, member.id()))
                    .toList();
            if (!failing.isEmpty()) {
                failed.add(check);
            }
            String names = failing.stream()
                    .filter(member -> check != Check.DOWN || !RingChangeProblems.isEnteringOrRemoved(ring, member))
                    .map(Member::name)
                    .sorted()
                    .collect(Collectors.joining(", "));
            if (!names.isEmpty()) {
                problems.add(new Problem(check == Check.ERRORS, check.description.formatted(names), check.advice));
            }
        }
        if (ring.version() < ClusterVersion.SUPPORTED.newest()) {
            problems.add(new Problem(false, "The upgrade is not finalized", "Run `murmur upgrade status`."));
        }
        return new Diagnosis(unavailableReason == null ? replication(failed) : "unavailable", problems);
    }

    private static String replication(Set<Check> failed) {
        if (failed.contains(Check.DOWN) || failed.contains(Check.FAULTY) || failed.contains(Check.LINK)) {
            return "degraded";
        }
        return failed.contains(Check.HINTS) || failed.contains(Check.REPAIR) ? "catching up" : "complete";
    }
}
