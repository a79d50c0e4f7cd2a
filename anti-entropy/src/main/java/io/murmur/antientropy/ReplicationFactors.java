package io.murmur.antientropy;

import io.murmur.model.Key;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Tracks the replication factor of each cache. An unknown cache is treated as having the highest factor. Use only on
 * the shard's thread.
 */
final class ReplicationFactors {

    private final Supplier<Map<String, Integer>> caches;
    private Map<String, Integer> byName;
    private List<Integer> counts;

    /**
     * Loads the current replication factors.
     *
     * @param caches supplies the current replication factor for each cache name
     */
    ReplicationFactors(Supplier<Map<String, Integer>> caches) {
        this.caches = caches;
        this.byName = Map.copyOf(caches.get());
        this.counts = counts(byName);
    }

    private static List<Integer> counts(Map<String, Integer> byName) {
        return byName.isEmpty()
                ? List.of(1)
                : byName.values().stream().distinct().sorted().toList();
    }

    /** Reloads the cache definitions, and returns whether the replication factor of any key may have changed. */
    boolean refresh() {
        Map<String, Integer> next = Map.copyOf(caches.get());
        if (next.equals(byName)) {
            return false;
        }
        Set<String> names = new HashSet<>(byName.keySet());
        names.addAll(next.keySet());
        List<Integer> previousCounts = counts;
        Map<String, Integer> previous = names.stream().collect(Collectors.toMap(name -> name, this::of));
        byName = next;
        counts = counts(next);
        return !counts.equals(previousCounts)
                || names.stream().anyMatch(name -> previous.getOrDefault(name, 0) != of(name));
    }

    /** Returns the distinct replication factors in ascending order. */
    List<Integer> counts() {
        return counts;
    }

    /** Returns the names of the caches with at least the given replication factor. */
    List<String> cachesWith(int minReplicas) {
        return byName.keySet().stream()
                .filter(cache -> of(cache) >= minReplicas)
                .toList();
    }

    int of(String cache) {
        Integer known = byName.get(Key.baseCache(cache));
        return known == null ? counts.get(counts.size() - 1) : known;
    }

    /** Returns the index of the cache's replication factor in {@link #counts}. */
    int indexOf(String cache) {
        return counts.size() == 1 ? 0 : counts.indexOf(of(cache));
    }
}
