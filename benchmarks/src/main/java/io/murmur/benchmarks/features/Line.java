package io.murmur.benchmarks.features;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.murmur.benchmarks.loads.Row;
import io.murmur.benchmarks.loads.Size;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The turns of one row with one size, by the name of the server. Not thread-safe. */
final class Line {
    private final Row row;
    private final Size size;
    private final ListMultimap<String, Sample> turns = LinkedListMultimap.create();
    private final Map<String, String> failures = new LinkedHashMap<>();
    private final Set<String> skipped = new HashSet<>();

    Line(Row row, Size size) {
        this.row = row;
        this.size = size;
    }

    Row row() {
        return row;
    }

    Size size() {
        return size;
    }

    void add(String server, Sample turn) {
        turns.put(server, turn);
    }

    /** Records that a server lacks the feature. */
    void skip(String server) {
        skipped.add(server);
    }

    /** Records an error or a wrong result, which discards the server's turns. */
    void fail(String server, String failure) {
        turns.removeAll(server);
        failures.put(server, failure);
    }

    boolean hasEnded(String server) {
        return skipped.contains(server) || failures.containsKey(server);
    }

    /** Returns a server's turns in their order, or none if it has failed or lacks the feature. */
    List<Sample> turns(String server) {
        return List.copyOf(turns.get(server));
    }

    /** Returns the median of each server that has turns. */
    Map<String, Sample> medians() {
        return Sample.medians(turns);
    }

    Map<String, String> failures() {
        return Collections.unmodifiableMap(failures);
    }
}
