package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A ring change, identified by its kind and subject.
 *
 * @param description a human-readable description
 */
public record ChangeStatus(String description, String kind, String subject) {

    /** The response of {@code POST /ring/changes}. */
    public record Started(@JsonUnwrapped ChangeStatus change, long epoch) {}

    /** A change in progress, with the names of the nodes that have received their data, and of the others. */
    public record Running(@JsonUnwrapped ChangeStatus change, List<String> caughtUp, List<String> pending) {}

    /**
     * A change that has ended.
     *
     * @param epoch the epoch of the first ring after the change
     * @param completed true if completed, false if aborted
     * @param abandonedBecause why the cluster aborted the change by itself, or null
     */
    public record Ended(
            @JsonUnwrapped ChangeStatus change,
            long epoch,
            boolean completed,
            @Nullable String abandonedBecause) {}

    /** Describes a change. {@code ring} must contain the affected nodes, to resolve their names. */
    public static ChangeStatus of(Ring ring, RingChange change) {
        return new ChangeStatus(
                RingSteps.describe(ring, change),
                change.getClass().getSimpleName(),
                change.subject().toString());
    }

    public boolean isSame(ChangeStatus other) {
        return other.kind.equals(kind) && other.subject.equals(subject);
    }
}
