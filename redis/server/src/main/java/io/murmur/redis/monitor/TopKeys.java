package io.murmur.redis.monitor;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keys with the greatest sums, found in bounded memory: when too many keys are counted, a half of them is dropped, and the others lose as much as the greatest of those (Misra and
 * Gries, "Finding repeated elements"). Keys of more than 4 KiB are left out. For one thread at a time.
 */
public final class TopKeys {

    private static final int MAX_KEYS = 2048;
    private static final int MAX_KEY_BYTES = 4 << 10;

    /**
     * A key and its sum.
     *
     * @param sum at most as much as was added
     */
    public record Sum(byte[] key, long sum) {}

    private final Map<ByteBuffer, Long> sums = new HashMap<>();

    void add(byte[] key, long amount) {
        if (key.length <= MAX_KEY_BYTES && amount > 0) {
            sums.merge(ByteBuffer.wrap(key), amount, Long::sum);
        }
        if (sums.size() > MAX_KEYS) {
            long middle = sums.values().stream()
                    .sorted()
                    .skip(MAX_KEYS / 2)
                    .findFirst()
                    .orElseThrow();
            sums.replaceAll((counted, sum) -> sum - middle);
            sums.values().removeIf(sum -> sum <= 0);
        }
    }

    /** Returns the sum of a key; 0 when it is not among them. */
    long sum(byte[] key) {
        return sums.getOrDefault(ByteBuffer.wrap(key), 0L);
    }

    /** Returns those with the greatest sums, the greatest first. */
    List<Sum> greatest(int most) {
        return sums.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(most)
                .map(entry -> new Sum(entry.getKey().array(), entry.getValue()))
                .toList();
    }
}
