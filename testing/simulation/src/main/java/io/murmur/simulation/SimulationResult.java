package io.murmur.simulation;

import java.util.List;
import java.util.SortedMap;

/**
 * The result of simulating one seed.
 *
 * @param scenario a description of the generated topology, workload and faults
 * @param violations the invariant violations, empty if the run passed
 * @param digest a hash of all events, which differs between runs of a seed only if the code is nondeterministic
 * @param counts event counters, such as {@code reads done}, {@code writes failed: timeout} and {@code crashes}
 */
public record SimulationResult(
        long seed, String scenario, List<Violation> violations, long digest, SortedMap<String, Integer> counts) {

    public int count(String name) {
        return counts.getOrDefault(name, 0);
    }
}
