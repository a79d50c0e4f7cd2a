package io.murmur.client.internal.result;

import io.murmur.client.RequestTrace;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Trace;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Implements {@link RequestTrace}. */
public record DefaultRequestTrace(
        String operation,
        String consistency,
        String coordinator,
        int partition,
        String outcome,
        Duration duration,
        List<ReplicaRequest> steps,
        int omittedSteps)
        implements RequestTrace {

    /** Converts a wire trace. Nodes are shown by name, or by id if they are not in {@code ring}. */
    public static @Nullable RequestTrace of(@Nullable Trace trace, @Nullable Ring ring) {
        return trace == null
                ? null
                : new DefaultRequestTrace(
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

    private static String outcome(Trace.RequestOutcome outcome) {
        if (outcome instanceof Trace.RequestOutcome.InFlight) {
            return "in-flight";
        }
        if (outcome instanceof Trace.RequestOutcome.Done done) {
            return "succeeded on " + done.owners() + (done.owners() == 1 ? " replica" : " replicas");
        }
        if (outcome instanceof Trace.RequestOutcome.Failed failed) {
            return failed.failure().name();
        }
        throw new IllegalStateException("unknown trace outcome type: " + outcome);
    }

    private static ReplicaRequest step(Trace.TracedCall step, Trace trace, @Nullable Ring ring) {
        String response = step.response() instanceof Trace.StepResponse.Refused refused
                ? "refused: " + refused.failure().message()
                : Trace.displayName(step.response());
        return new DefaultStep(
                Ring.nameOf(ring, step.node()),
                Trace.displayName(step.action())
                        + (step.target() == null ? "" : " for " + Ring.nameOf(ring, step.target())),
                Trace.displayName(step.reason()),
                step.attempt(),
                micros(step.sentMicros()),
                step.respondedMicros() == Trace.TracedCall.NEVER
                        ? Optional.empty()
                        : Optional.of(micros(step.respondedMicros())),
                response + (trace.isLate(step) ? ", late" : ""));
    }

    private static Duration micros(int micros) {
        return Duration.ofNanos(micros * 1_000L);
    }

    private record DefaultStep(
            String node,
            String request,
            String reason,
            int attempt,
            Duration sentAfter,
            Optional<Duration> respondedAfter,
            String response)
            implements ReplicaRequest {}
}
