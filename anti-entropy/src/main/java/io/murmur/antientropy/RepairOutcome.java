package io.murmur.antientropy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The result of a repair round.
 *
 * @param completed partitions in which every replica now has all the data that any replica had at the start
 * @param incomplete partitions whose owners changed, or that had a replica that was down or rejected a request
 * @param problems the cause for each incomplete partition in which a replica failed, or a key could not be repaired
 * @param differing number of partitions in which another replica differed from this node
 * @param keysPulled number of cells repaired on this node
 * @param keysPushed number of cells sent to replicas that lacked them
 */
public record RepairOutcome(
        List<Integer> completed,
        List<Integer> incomplete,
        Map<Integer, String> problems,
        int differing,
        long keysPulled,
        long keysPushed) {
    public RepairOutcome {
        completed = List.copyOf(completed);
        incomplete = List.copyOf(incomplete);
        problems = Map.copyOf(problems);
    }

    static final RepairOutcome EMPTY = new RepairOutcome(List.of(), List.of(), Map.of(), 0, 0, 0);

    RepairOutcome plus(RepairOutcome other) {
        Map<Integer, String> allProblems = new HashMap<>(problems);
        allProblems.putAll(other.problems);
        return new RepairOutcome(
                concat(completed, other.completed),
                concat(incomplete, other.incomplete),
                allProblems,
                differing + other.differing,
                keysPulled + other.keysPulled,
                keysPushed + other.keysPushed);
    }

    private static List<Integer> concat(List<Integer> first, List<Integer> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
