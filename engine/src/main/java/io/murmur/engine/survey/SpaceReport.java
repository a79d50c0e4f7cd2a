package io.murmur.engine.survey;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The size of the data that one node reports. It normally has one part. While other nodes seem to be down, it has
 * further parts for the partitions that it reports in their place.
 */
public record SpaceReport(List<Part> parts) {

    /**
     * The result for the partitions in which the same owners precede the reporting node, and seem to be down.
     *
     * @param skippedOwners the ids of these owners; empty for the partitions of which the reporting node is the first
     *     owner
     * @param ageMillis the time since the scan began, or 0 if nothing has changed since
     */
    public record Part(List<String> skippedOwners, List<Integer> partitions, long ageMillis, SpaceSummary summary) {

        /** Combines parts without common partitions. The result has the skipped owners of the first. */
        static Part sum(List<Part> parts) {
            return new Part(
                    parts.isEmpty() ? List.of() : parts.getFirst().skippedOwners,
                    parts.stream().flatMap(part -> part.partitions.stream()).toList(),
                    parts.stream().mapToLong(Part::ageMillis).max().orElse(0),
                    SpaceSummary.sum(parts.stream().map(Part::summary).toList()));
        }
    }

    /** Adds up the parts whose partitions have all been read, or returns nothing if there is no such part. */
    public Optional<Part> sumOfCompleteParts() {
        List<Part> complete = parts.stream()
                .filter(part -> part.summary.scannedPartitions() == part.partitions.size())
                .toList();
        return complete.isEmpty() ? Optional.empty() : Optional.of(Part.sum(complete));
    }

    /** Combines the parts of a node's shards. */
    static SpaceReport ofShards(Stream<Part> parts) {
        return new SpaceReport(parts.collect(Collectors.groupingBy(Part::skippedOwners)).values().stream()
                .map(Part::sum)
                .toList());
    }

    /**
     * Adds up the reports of several nodes, and counts no partition twice. If two nodes report a partition, because one
     * wrongly considers the other dead, uses the part of the preferred owner.
     */
    public static Part total(Collection<SpaceReport> reports) {
        List<Part> byPreference = reports.stream()
                .flatMap(report -> report.parts.stream())
                .sorted(Comparator.comparingInt(part -> part.skippedOwners.size()))
                .toList();
        Set<Integer> counted = new HashSet<>();
        List<Part> selected = new ArrayList<>();
        for (Part part : byPreference) {
            if (part.partitions.stream().noneMatch(counted::contains)) {
                counted.addAll(part.partitions);
                selected.add(part);
            }
        }
        return Part.sum(selected);
    }
}
