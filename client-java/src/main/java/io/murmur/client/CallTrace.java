package io.murmur.client;

import io.murmur.model.ring.Ring;
import io.murmur.protocol.Trace;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Trace of one call at the node that was asked: which owners were asked what, when and why, and when and what each answered. Durations count
 * from the call's start.
 *
 * @param kind {@code get}, {@code put}, {@code delete} or {@code change}, which is any atomic operation
 * @param level the level that counted: the call's or the cache's
 * @param coordinator the name of the node that was asked
 * @param partition the key's part of the ring
 * @param outcome {@code done with 2 owners}, or the failure's name
 * @param took the whole call
 * @param steps in the order in which owners were asked
 * @param omitted further steps, of which nothing is known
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
     * An owner, or a node that stands in for one, was asked something.
     *
     * @param node its name
     * @param asked what it was asked, and for a hint, for whom
     * @param reason why
     * @param attempt the first, or which further one
     * @param askedAfter when it was asked
     * @param answeredAfter when it answered; empty when it has not
     * @param answer what it answered; "none" when nothing
     */
    public record Step(
            String node,
            String asked,
            String reason,
            int attempt,
            Duration askedAfter,
            Optional<Duration> answeredAfter,
            String answer) {}

    /** @param ring has the nodes' names; a node that it does not know is given by its id */
    static @Nullable CallTrace of(@Nullable Trace trace, @Nullable Ring ring) {
        return trace == null
                ? null
                : new CallTrace(
                        Trace.word(trace.kind()),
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
        if (outcome instanceof Trace.Outcome.Underway) {
            return "underway";
        }
        if (outcome instanceof Trace.Outcome.Done done) {
            return "done with " + done.owners() + (done.owners() == 1 ? " owner" : " owners");
        }
        if (outcome instanceof Trace.Outcome.Failed failed) {
            return failed.failure().name();
        }
        throw new IllegalStateException("unexpected: " + outcome);
    }

    private static Step step(Trace.Step step, Trace trace, @Nullable Ring ring) {
        String answer = step.answer() instanceof Trace.Answer.Refused refused
                ? "refused: " + refused.failure().message()
                : Trace.word(step.answer());
        return new Step(
                Ring.nameOf(ring, step.node()),
                Trace.word(step.ask()) + (step.target() == null ? "" : " for " + Ring.nameOf(ring, step.target())),
                Trace.word(step.reason()),
                step.attempt(),
                micros(step.askedMicros()),
                step.answeredMicros() == Trace.Step.NEVER
                        ? Optional.empty()
                        : Optional.of(micros(step.answeredMicros())),
                answer + (trace.isLate(step) ? ", late" : ""));
    }

    private static Duration micros(int micros) {
        return Duration.ofNanos(micros * 1_000L);
    }
}
