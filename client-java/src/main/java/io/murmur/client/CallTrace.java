package io.murmur.client;

import io.murmur.model.ring.Ring;
import io.murmur.protocol.Trace;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's trace of one operation: its requests to the replicas, and their replies. Durations are measured
 * from the start of the operation.
 *
 * @param kind {@code get}, {@code put}, {@code delete}, or {@code change} for any atomic operation
 * @param level the effective consistency level
 * @param coordinator the name of the node that coordinated the operation
 * @param partition the key's partition
 * @param outcome a summary such as {@code succeeded on 2 replicas}, or the name of the failure
 * @param took the total duration
 * @param steps the requests, in the order in which they were sent
 * @param omitted the number of further steps that were not recorded
 */
public record CallTrace(
        String kind,
        String level,
        String coordinator,
        int partition,
        String outcome,
        Duration took,
        List<Step> steps,
        int omitted) {

    /**
     * One request to a replica or a fallback node.
     *
     * @param node the name of the node that the request was sent to
     * @param asked the request type; for a hint, also the replica that it is for
     * @param reason why the request was sent
     * @param attempt the attempt number
     * @param askedAfter when the request was sent
     * @param answeredAfter when the reply arrived; empty if there was none
     * @param answer a summary of the reply, or {@code "none"}
     */
    public record Step(
            String node,
            String asked,
            String reason,
            int attempt,
            Duration askedAfter,
            Optional<Duration> answeredAfter,
            String answer) {}

    /** Converts a wire trace. Nodes are shown by name, or by id if they are not in {@code ring}. */
    static @Nullable CallTrace of(@Nullable Trace trace, @Nullable Ring ring) {
        return trace == null
                ? null
                : new CallTrace(
                        Trace.displayName(trace.kind()),
                        trace.level().toString(),
                        Ring.nameOf(ring, trace.coordinator()),
                        trace.partition(),
                        outcome(trace.outcome()),
                        micros(trace.micros()),
                        trace.steps().stream()
                                .map(step -> step(step, trace, ring))
                                .toList(),
                        trace.omitted());
    }

    private static String outcome(Trace.Outcome outcome) {
        if (outcome instanceof Trace.Outcome.InFlight) {
            return "underway";
        }
        if (outcome instanceof Trace.Outcome.Done done) {
            return "succeeded on " + done.owners() + (done.owners() == 1 ? " replica" : " replicas");
        }
        if (outcome instanceof Trace.Outcome.Failed failed) {
            return failed.failure().name();
        }
        throw new IllegalStateException("unknown trace outcome type: " + outcome);
    }

    private static Step step(Trace.Step step, Trace trace, @Nullable Ring ring) {
        String answer = step.response() instanceof Trace.StepResponse.Refused refused
                ? "refused: " + refused.failure().message()
                : Trace.displayName(step.response());
        return new Step(
                Ring.nameOf(ring, step.node()),
                Trace.displayName(step.action())
                        + (step.target() == null ? "" : " for " + Ring.nameOf(ring, step.target())),
                Trace.displayName(step.reason()),
                step.attempt(),
                micros(step.sentMicros()),
                step.respondedMicros() == Trace.Step.NEVER
                        ? Optional.empty()
                        : Optional.of(micros(step.respondedMicros())),
                answer + (trace.isLate(step) ? ", late" : ""));
    }

    private static Duration micros(int micros) {
        return Duration.ofNanos(micros * 1_000L);
    }
}
