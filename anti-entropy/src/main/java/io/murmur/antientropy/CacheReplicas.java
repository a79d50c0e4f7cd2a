package io.murmur.antientropy;

import io.murmur.model.ClearMark;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Numbers of replicas that the caches have. A key of a cache nobody knows of any more counts as one of those with the most. On the shard's
 * thread.
 */
final class CacheReplicas {

    private final Supplier<Map<String, Integer>> caches;
    private Map<String, Integer> byName;
    private List<Integer> counts;

    /** @param caches says how many replicas each cache has now, by name */
    CacheReplicas(Supplier<Map<String, Integer>> caches) {
        this.caches = caches;
        this.byName = Map.copyOf(caches.get());
        this.counts = counts(byName);
    }

    private static List<Integer> counts(Map<String, Integer> byName) {
        return byName.isEmpty()
                ? List.of(1)
                : byName.values().stream().distinct().sorted().toList();
    }

    /** Goes by the caches that there are now, and returns whether a key may count as one of another number of replicas than before. */
    boolean renew() {
        Map<String, Integer> next = Map.copyOf(caches.get());
        if (next.equals(byName)) {
            return false;
        }
        Set<String> names = new HashSet<>(byName.keySet());
        names.addAll(next.keySet());
        List<Integer> formerCounts = counts;
        Map<String, Integer> former = names.stream().collect(Collectors.toMap(name -> name, this::of));
        byName = next;
        counts = counts(next);
        return !counts.equals(formerCounts)
                || names.stream().anyMatch(name -> former.getOrDefault(name, 0) != of(name));
    }

    /** All such numbers, in ascending order. */
    List<Integer> counts() {
        return counts;
    }

    /** Returns the caches with at least so many replicas. */
    List<String> cachesWith(int leastReplicas) {
        return byName.keySet().stream()
                .filter(cache -> of(cache) >= leastReplicas)
                .toList();
    }

    int of(String cache) {
        Integer known = byName.get(ClearMark.cacheOf(cache));
        return known == null ? counts.get(counts.size() - 1) : known;
    }

    /** The place of a cache's number in {@link #counts}. */
    int placeOf(String cache) {
        return counts.size() == 1 ? 0 : counts.indexOf(of(cache));
    }
}
