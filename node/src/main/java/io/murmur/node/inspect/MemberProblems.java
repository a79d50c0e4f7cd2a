package io.murmur.node.inspect;

import io.murmur.engine.ClusterView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.inspect.Diagnosis.Cause;
import io.murmur.node.inspect.Diagnosis.Observer;
import io.murmur.node.inspect.Diagnosis.Problem;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The part of a {@link Diagnosis} that follows from the members' gossip. It omits the consequences of an outage. */
final class MemberProblems {

    private static final Vitals NO_VITALS = new Vitals(0, 0, 0, 0, 0, 0, 0, 0);

    private final ClusterView view;
    private final Ring ring;
    private final Observer observer;
    private final List<Member> down;
    private final List<Member> faulty;
    private final List<Member> withCutLink;
    private final List<Member> withHints;
    private final List<Member> toRepair;
    private final List<Problem> problems = new ArrayList<>();

    MemberProblems(ClusterView view, Ring ring, Observer observer) {
        this.view = view;
        this.ring = ring;
        this.observer = observer;
        this.down = ring.participants().stream()
                .filter(member -> !isAlive(member.id()))
                .toList();
        this.faulty = alive(id -> view.faults(id).isFaulty());
        this.withCutLink = alive(id -> view.faults(id).unreachable().stream().anyMatch(this::isAlive));
        this.withHints = withLoad(load -> load.hints() > 0);
        // A node that has just started has yet to report its partitions.
        this.toRepair = withLoad(load -> load.vitals() == null || vitalsOf(load).partitionsToRepair() > 0);
    }

    private boolean isAlive(NodeId node) {
        return view.liveness(node) == LivenessState.ALIVE;
    }

    private List<Member> alive(Predicate<NodeId> filter) {
        return ring.participants().stream()
                .filter(member -> isAlive(member.id()) && filter.test(member.id()))
                .toList();
    }

    private List<Member> withLoad(Predicate<EndpointLoad> filter) {
        return alive(id ->
                filter.test(view.endpoint(id).orElseThrow().state().attributes().load()));
    }

    private List<Member> withVitals(Predicate<Vitals> filter) {
        return withLoad(load -> filter.test(vitalsOf(load)));
    }

    private static Vitals vitalsOf(EndpointLoad load) {
        return Objects.requireNonNullElse(load.vitals(), NO_VITALS);
    }

    private boolean isDegraded() {
        return !down.isEmpty() || !faulty.isEmpty() || !withCutLink.isEmpty();
    }

    private boolean isUnavailable() {
        return observer.missingQuorum() != null;
    }

    String replication() {
        if (isUnavailable()) {
            return "unavailable";
        }
        if (isDegraded()) {
            return "degraded";
        }
        return withHints.isEmpty() && toRepair.isEmpty() ? "complete" : "catching up";
    }

    /** Returns the problems. Call it once. */
    List<Problem> list() {
        if (view.mayBeCutOff()) {
            addCutOff();
        } else {
            addOutages();
        }
        // Without a quorum, requests fail, or wait for their timeout.
        if (!isUnavailable()) {
            addRequests();
        }
        addResources();
        if (!isDegraded()) {
            addCatchingUp();
        }
        return problems;
    }

    private void addCutOff() {
        List<Member> reached = alive(id -> !id.equals(observer.id()));
        problems.add(new Problem(
                Cause.CUT_OFF,
                isUnavailable(),
                "This node reaches " + (reached.isEmpty() ? "no other member" : "only " + names(reached))
                        + ", so it may be cut off itself",
                "Check its network, and run `murmur status` on another node, which may still serve all keys. If "
                        + names(down) + " really failed, restore them with their disks; remove or replace none."));
        problems.addAll(RingChangeProblems.of(view, ring));
    }

    private void addOutages() {
        List<Member> missing = down.stream()
                .filter(member -> !RingChangeProblems.isEnteringOrRemoved(ring, member))
                .toList();
        // The observer reports its own fault with the reason.
        List<Member> otherFaulty = faulty.stream()
                .filter(member -> observer.problem() == null || !member.id().equals(observer.id()))
                .toList();
        addOutage(
                Cause.DOWN,
                missing,
                "Not responding: %s",
                isUnavailable()
                        ? "Restore the missing nodes, and do not remove them while their disks exist."
                        : "Start the node or repair the network; it then receives the writes that it has missed. If its"
                                + " disk is lost, start a new node with `--replace NAME`.");
        addOutage(
                Cause.FAULTY,
                otherFaulty,
                "Faulty disk, clock, data or certificate on %s",
                "`/health/ready` on that node gives the reason.");
        if (problems.isEmpty() && isUnavailable()) {
            problems.add(new Problem(
                    Cause.UNAVAILABLE,
                    true,
                    "Some keys are unavailable",
                    "Restore the missing nodes, or lower the cache's levels (" + observer.missingQuorum() + ")."));
        }
        problems.addAll(RingChangeProblems.of(view, ring));
        add(
                Cause.LINK,
                withCutLink,
                "Some running members cannot be reached from %s",
                "Check the network between them, which `/gossip` lists as `unreachable`. Stop no node.");
    }

    /** Adds a problem of some members. The first such problem starts with what still works. */
    private void addOutage(Cause cause, List<Member> members, String description, String advice) {
        if (members.isEmpty()) {
            return;
        }
        boolean isFirst = problems.isEmpty();
        problems.add(new Problem(
                cause,
                isFirst && isUnavailable(),
                (isFirst ? availability() + ". " : "") + description.formatted(names(members)),
                isFirst && isUnavailable() ? advice + " For example, " + observer.missingQuorum() + "." : advice));
    }

    private String availability() {
        // Unlike the missing quorum, this number does not count on an observer that has a problem itself.
        int failures = isUnavailable() ? -1 : observer.toleratedFailures().getAsInt();
        if (failures < 0) {
            return "Some keys are unavailable";
        }
        return "All keys can still be read and written, "
                + (failures == 0
                        ? "but not after another failure, so stop no other node"
                        : "even after " + failures + (failures == 1 ? " more failure" : " more failures"));
    }

    private void addRequests() {
        add(
                Cause.ERRORS,
                withLoad(load -> vitalsOf(load).errorsPerSecond() > load.requestsPerSecond() / 100),
                "Requests fail on %s",
                "If all nodes are up, find the reason in `murmur_request_failures_total` at `/metrics`.");
        add(
                Cause.SLOW,
                withLoad(load -> load.p99Micros() > 500_000),
                "More than 1 %% of the requests take over 500 ms on %s",
                "Find them in the Data view or with `murmur top`.");
    }

    private void addResources() {
        add(
                Cause.DISK,
                withVitals(vitals -> vitals.diskFreeBytes() < vitals.diskBytes() / 5),
                "The disk is more than 80 %% full on %s",
                "Enlarge the volume, add nodes, or set TTLs or size limits.");
        add(
                Cause.CPU,
                withVitals(vitals -> vitals.cpuPercent() > 90),
                "The CPU is more than 90 %% busy on %s",
                "If that lasts, look for hot keys with `murmur top`, or add nodes.");
        add(
                Cause.THROTTLED,
                withVitals(vitals -> vitals.throttledPercent() > 25),
                "The CPU limit is reached in more than 25 %% of its periods on %s",
                "If that lasts, raise or remove the limit of the container or the service.");
    }

    private void addCatchingUp() {
        add(
                Cause.HINTS,
                withHints,
                "Reads at a quorum are current, while replicas receive the writes that wait as hints on %s",
                "If the hints do not decrease, find their target at `/hints` and check it.");
        add(
                Cause.REPAIR,
                withHints.isEmpty() ? toRepair : List.of(),
                "Reads at a quorum are current, but the replicas on %s have yet to be compared",
                "A repair follows within `repair-interval`. `murmur repair` starts one now.");
    }

    private void add(Cause cause, List<Member> members, String description, String advice) {
        if (!members.isEmpty()) {
            problems.add(new Problem(cause, cause == Cause.ERRORS, description.formatted(names(members)), advice));
        }
    }

    private static String names(List<Member> members) {
        return members.stream().map(Member::name).sorted().collect(Collectors.joining(", "));
    }
}
