package io.murmur.benchmarks.failover;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The results of the clients of one deployment, after the warm-up.
 *
 * @param countsByZone for the client of each zone, the counts by the second in which the requests were sent
 */
record Timeline(String name, List<List<Counts>> countsByZone) {

    int seconds() {
        return countsByZone.getFirst().size();
    }

    /** Returns the counts of one zone's client, from a second up to but excluding another. */
    Counts ofZone(int zone, int from, int to) {
        return Counts.sum(countsByZone.get(zone).subList(from, to));
    }

    /** Returns the counts of all clients, from a second up to but excluding another. */
    Counts ofAllZones(int from, int to) {
        return Counts.sum(IntStream.range(0, countsByZone.size())
                .mapToObj(zone -> ofZone(zone, from, to))
                .toList());
    }
}
