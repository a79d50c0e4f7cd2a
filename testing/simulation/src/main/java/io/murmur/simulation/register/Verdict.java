package io.murmur.simulation.register;

import java.util.List;
import java.util.stream.Collectors;

/** The result of a linearizability check. */
public sealed interface Verdict {

    /** A sequential order exists that explains every result. */
    record Linearizable() implements Verdict {}

    /**
     * No sequential order explains the results.
     *
     * @param evidence the last operations of the shortest non-linearizable prefix, in completion order. Operations
     *     still in flight at its end have an unknown outcome
     */
    record NotLinearizable(List<RegisterOperation> evidence) implements Verdict {
        @Override
        public String toString() {
            return "no sequential order explains these operations:"
                    + evidence.stream().map(operation -> "\n    " + operation).collect(Collectors.joining());
        }
    }

    /** The search exceeded its limit before it reached a verdict. */
    record Undecided(int visitedConfigurations) implements Verdict {}
}
