package io.murmur.engine.survey;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The size of the data in some partitions. Each key counts as it does towards a size limit, with its pages.
 *
 * @param scannedPartitions the number of partitions that have been read completely
 * @param caches the sizes by cache name; empty caches may be absent
 * @param largest the largest keys, in descending order
 * @param prefixes the largest prefixes, in descending order. Their sizes are lower bounds if there are very many.
 */
public record SpaceSummary(
        int scannedPartitions, Map<String, CacheSpace> caches, List<LargeKey> largest, List<Prefix> prefixes) {

    static final int MAX_LARGEST = 20;

    /**
     * Maximum number of prefixes in a summary. It is far more than are shown, so that every summary contributes to the
     * totals of the largest prefixes.
     */
    private static final int MAX_PREFIXES = 200;

    /**
     * The size of one cache.
     *
     * @param missedPartitions the scanned partitions in which the scanning node is not a replica of this cache
     */
    public record CacheSpace(long keys, long bytes, long largestKeyBytes, int missedPartitions) {

        private static final CacheSpace EMPTY = new CacheSpace(0, 0, 0, 0);

        CacheSpace plus(CacheSpace other) {
            return new CacheSpace(
                    keys + other.keys,
                    bytes + other.bytes,
                    Math.max(largestKeyBytes, other.largestKeyBytes),
                    missedPartitions + other.missedPartitions);
        }
    }

    /**
     * One of the largest keys.
     *
     * @param type the name that {@code TYPE} reports
     * @param elements the number of elements; null for a string, and if counting them would require reading pages
     */
    public record LargeKey(
            String cache,
            byte[] key,
            String type,
            long bytes,
            @Nullable Long elements) {}

    /**
     * The keys of a cache that share a prefix.
     *
     * @param text the prefix, with one character for each byte (ISO 8859-1)
     */
    public record Prefix(String cache, String text, long keys, long bytes) {

        private Prefix plus(Prefix other) {
            return new Prefix(cache, text, keys + other.keys, bytes + other.bytes);
        }
    }

    /** Sorts and truncates the lists. */
    public SpaceSummary {
        largest = largest.stream()
                .sorted(Comparator.comparingLong(LargeKey::bytes).reversed())
                .limit(MAX_LARGEST)
                .toList();
        prefixes = prefixes.stream()
                .sorted(Comparator.comparingLong(Prefix::bytes).reversed().thenComparing(Prefix::text))
                .limit(MAX_PREFIXES)
                .toList();
    }

    /** Adds up the summaries of different partitions. */
    public static SpaceSummary sum(List<SpaceSummary> summaries) {
        int scanned = 0;
        Map<String, CacheSpace> caches = new TreeMap<>();
        List<LargeKey> largest = new ArrayList<>();
        Map<List<String>, Prefix> prefixes = new HashMap<>();
        for (SpaceSummary summary : summaries) {
            scanned += summary.scannedPartitions;
            summary.caches.forEach((name, space) -> caches.merge(name, space, CacheSpace::plus));
            largest.addAll(summary.largest);
            summary.prefixes.forEach(
                    prefix -> prefixes.merge(List.of(prefix.cache, prefix.text), prefix, Prefix::plus));
        }
        return new SpaceSummary(scanned, caches, largest, List.copyOf(prefixes.values()));
    }

    /** Returns the size of a cache, which is zero if it is unknown. */
    public CacheSpace of(String cache) {
        return caches.getOrDefault(cache, CacheSpace.EMPTY);
    }
}
