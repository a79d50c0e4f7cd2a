package io.murmur.engine.survey;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Liveness;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The partitions that one shard reports: those in which its node is the first live owner. Owners that store more caches
 * come first, so the selected one has every cache that any live owner has. Immutable.
 */
final class SurveyAssignment {

    private final Ring ring;
    private final NodeId self;
    private final Map<List<NodeId>, List<Integer>> bySkippedOwners = new LinkedHashMap<>();
    private final BitSet partitions = new BitSet();

    SurveyAssignment(Ring ring, NodeId self, Liveness liveness, IntPredicate isOwnPartition) {
        this.ring = ring;
        this.self = self;
        IntStream.range(0, ring.partitions())
                .filter(partition ->
                        isOwnPartition.test(partition) && ring.owners(partition).contains(self))
                .forEach(partition -> {
                    List<NodeId> skipped = ownersBeforeSelf(partition);
                    if (skipped.stream().noneMatch(liveness::isAlive)) {
                        bySkippedOwners
                                .computeIfAbsent(skipped, ignored -> new ArrayList<>())
                                .add(partition);
                        partitions.set(partition);
                    }
                });
    }

    private List<NodeId> ownersBeforeSelf(int partition) {
        return IntStream.rangeClosed(1, ring.replicas())
                .boxed()
                .flatMap(replicas -> ring.owners(partition, replicas).stream())
                .distinct()
                .takeWhile(owner -> !owner.equals(self))
                .toList();
    }

    Ring ring() {
        return ring;
    }

    /** Returns the partitions, grouped by the preceding owners, which all seem to be down. */
    Map<List<NodeId>, List<Integer>> bySkippedOwners() {
        return bySkippedOwners;
    }

    /** Returns whether this shard reports a partition, and is a replica of the cache in it. */
    boolean covers(CacheSettings cache, int partition) {
        return partitions.get(partition)
                && ring.owners(partition, ring.replication(cache).current()).contains(self);
    }
}
