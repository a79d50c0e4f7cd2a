package io.murmur.simulation;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/** Named event counters of a simulation run. */
final class Counts {

    private final SortedMap<String, Integer> counts = new TreeMap<>();

    void add(String name) {
        add(name, 1);
    }

    void add(String name, long delta) {
        counts.merge(name, Math.toIntExact(delta), Integer::sum);
    }

    SortedMap<String, Integer> all() {
        return Collections.unmodifiableSortedMap(counts);
    }
}
