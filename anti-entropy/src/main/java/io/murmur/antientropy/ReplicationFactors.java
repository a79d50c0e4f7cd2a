package io.murmur.antientropy;

import io.murmur.model.Key;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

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

    /** Reloads the cache definitions. */
    void refresh() {
        byName = Map.copyOf(caches.get());
        counts = counts(byName);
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
}
