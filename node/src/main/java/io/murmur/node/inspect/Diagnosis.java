package io.murmur.node.inspect;

import io.murmur.engine.ClusterView;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's problems as one node sees them, one for each cause. The dashboard, {@code murmur status}, the cluster's
 * health check and the metrics show them.
 *
 * @param replication {@code unavailable} if some keys lack a quorum, {@code degraded} if a member is down, faulty or
 *     cut off from another, {@code catching up} if a replica may lack writes, and otherwise {@code complete}
 * @param problems the most important first
 */
public record Diagnosis(String replication, List<Problem> problems) {

    /** The kinds of problems. */
    public enum Cause {
        CUT_OFF,
        DOWN,
        FAULTY,
        LINK,
        UNAVAILABLE,
        THIS_NODE,
        RING_CHANGE,
        ERRORS,
        DISK,
        SLOW,
        CPU,
        THROTTLED,
        HINTS,
        REPAIR,
        UPGRADE;

        /** Returns the name in JSON and in metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * One problem. It is critical if clients get errors.
     *
     * @param cause a {@link Cause#label}
     */
    public record Problem(String cause, boolean critical, String description, String advice) {

        Problem(Cause cause, boolean critical, String description, String advice) {
            this(cause.label(), critical, description, advice);
        }
    }

    /**
     * The knowledge of the observing node besides gossip.
     *
     * @param problem what is wrong with this node, or null
     * @param missingQuorum why some keys cannot be served, or null
     * @param toleratedFailures computes how many further nodes may fail before that happens
     */
    public record Observer(
            NodeId id, @Nullable String problem, @Nullable String missingQuorum, IntSupplier toleratedFailures) {}

    /** Checks the gossiped state of all members. */
    public static Diagnosis of(ClusterView view, Observer observer) {
        List<Problem> problems = new ArrayList<>();
        if (observer.problem() != null) {
            problems.add(new Problem(
                    Cause.THIS_NODE,
                    false,
                    "This node reports: " + observer.problem(),
                    "If that lasts, read its log."));
        }
        Ring ring = view.ring();
        if (ring == null) {
            return new Diagnosis("unavailable", problems);
        }
        MemberProblems members = new MemberProblems(view, ring, observer);
        problems.addAll(members.list());
        if (ring.version() < ClusterVersion.SUPPORTED.newest()) {
            problems.add(
                    new Problem(Cause.UPGRADE, false, "The upgrade is not finalized", "Run `murmur upgrade status`."));
        }
        problems.sort(Comparator.comparing(problem -> !problem.critical()));
        return new Diagnosis(members.replication(), problems);
    }

    /** Returns the first problem with a cause. */
    public Optional<Problem> find(Cause cause) {
        return problems.stream()
                .filter(problem -> cause.label().equals(problem.cause()))
                .findFirst();
    }
}
