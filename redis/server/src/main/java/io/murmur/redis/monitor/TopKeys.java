package io.murmur.redis.monitor;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the keys with the highest totals in bounded memory (Misra and Gries, "Finding repeated elements"). When the
 * table is full, the median is subtracted from all totals, which drops the lower half. Keys larger than 4 KiB are
 * ignored. Not thread-safe.
 */
public final class TopKeys {

    private static final int MAX_KEYS = 2048;
    private static final int MAX_KEY_BYTES = 4 << 10;

    /**
     * A key and its estimated total.
     *
     * @param sum a lower bound on the true total
     */
    public record Sum(byte[] key, long sum) {}

    private final Map<ByteBuffer, Long> sums = new HashMap<>();

    void add(byte[] key, long amount) {
        if (key.length <= MAX_KEY_BYTES && amount > 0) {
            sums.merge(ByteBuffer.wrap(key), amount, Long::sum);
        }
        if (sums.size() > MAX_KEYS) {
            long median = sums.values().stream()
                    .sorted()
                    .skip(MAX_KEYS / 2)
                    .findFirst()
                    .orElseThrow();
            sums.replaceAll((counted, sum) -> sum - median);
            sums.values().removeIf(sum -> sum <= 0);
        }
    }

    /** Returns the estimated total of a key, or 0 if the key is not tracked. */
    long sum(byte[] key) {
        return sums.getOrDefault(ByteBuffer.wrap(key), 0L);
    }

    /** Returns the keys with the highest totals, in descending order. */
    List<Sum> top(int limit) {
        return sums.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(limit)
                .map(entry -> new Sum(entry.getKey().array(), entry.getValue()))
                .toList();
    }
}
