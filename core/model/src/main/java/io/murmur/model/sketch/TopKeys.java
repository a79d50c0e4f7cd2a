package io.murmur.model.sketch;

import io.murmur.model.KeyHash;
import io.murmur.model.KeyKind;
import io.murmur.model.Limits;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys with the highest totals in bounded memory (Misra and Gries, "Finding repeated elements"). When the
 * table is full, its lower half is dropped. A key with more than a thousandth of the grand total is never lost, and its
 * total is too low by at most that much. Not thread-safe.
 *
 * <p>Keys are counted by their 64-bit hashes, and a long key displaces no other. If the long keys need too much
 * memory, only those with the highest totals are stored and listed.
 */
public final class TopKeys {

    static final int MAX_KEYS = 2048;

    /** Keys up to this size are always stored. */
    static final int MAX_SHORT_KEY_BYTES = 128;

    /** Maximum total size of the longer keys that are stored. */
    static final int MAX_LONG_KEYS_BYTES = 8 * Limits.KEY_CEILING_BYTES;

    /**
     * The amounts that were added for a key since it last entered the table.
     *
     * @param sum the total of the amounts, which is a lower bound on the key's true total
     * @param writes the part of {@code sum} that was added for writes
     * @param samples the number of amounts
     */
    public record Sum(String cache, byte[] key, long sum, long writes, long samples) {}

    private static final class Counter {
        private final String cache;

        /** An upper bound on the key's total before it entered the table. */
        private final long missed;

        private byte @Nullable [] key;
        private long sum;
        private long writes;
        private long samples;

        Counter(String cache, long missed) {
            this.cache = cache;
            this.missed = missed;
        }

        long upperBound() {
            return missed + sum;
        }

        int longKeyBytes() {
            return key == null || key.length <= MAX_SHORT_KEY_BYTES ? 0 : key.length;
        }
    }

    private static final Comparator<Counter> HIGHEST_FIRST = (a, b) -> Long.compare(b.sum, a.sum);

    private final Map<Long, Counter> counters = new HashMap<>();

    /** An upper bound on the total of each key that is not in the table. */
    private long droppedSum;

    /** The total that a long key must exceed to be stored. */
    private long longKeyThreshold;

    private long longKeysBytes;

    /** Adds to a key's total, and may keep the array. Ignores an amount of 0, and a key that is too long to exist. */
    public void add(String cache, byte[] key, long amount, boolean isWrite) {
        if (amount <= 0 || key.length > Limits.KEY_CEILING_BYTES) {
            return;
        }
        Counter counter = counters.computeIfAbsent(hash(cache, key), hash -> new Counter(cache, droppedSum));
        counter.sum += amount;
        counter.writes += isWrite ? amount : 0;
        counter.samples++;
        if (counter.key == null && (key.length <= MAX_SHORT_KEY_BYTES || counter.sum > longKeyThreshold)) {
            counter.key = key;
            longKeysBytes += counter.longKeyBytes();
        }
        if (counters.size() > MAX_KEYS) {
            dropLowerHalf();
        }
        if (longKeysBytes > MAX_LONG_KEYS_BYTES) {
            releaseLongKeys();
        }
    }

    private static long hash(String cache, byte[] key) {
        return KeyHash.of(cache, KeyKind.ENTRY, key);
    }

    private void dropLowerHalf() {
        droppedSum = counters.values().stream()
                .mapToLong(Counter::upperBound)
                .sorted()
                .toArray()[MAX_KEYS / 2];
        counters.values().removeIf(counter -> counter.upperBound() <= droppedSum);
        longKeysBytes =
                counters.values().stream().mapToLong(Counter::longKeyBytes).sum();
    }

    /** Frees half of the memory for long keys. Their counters remain. */
    private void releaseLongKeys() {
        List<Counter> lowestFirst = counters.values().stream()
                .filter(counter -> counter.longKeyBytes() > 0)
                .sorted(HIGHEST_FIRST.reversed())
                .toList();
        for (int index = 0; longKeysBytes > MAX_LONG_KEYS_BYTES / 2; index++) {
            Counter counter = lowestFirst.get(index);
            longKeysBytes -= counter.longKeyBytes();
            longKeyThreshold = counter.sum;
            counter.key = null;
        }
    }

    /** Returns a lower bound on the total of a key, which is 0 if the key is not in the table. */
    public long sum(String cache, byte[] key) {
        Counter counter = counters.get(hash(cache, key));
        return counter == null ? 0 : counter.sum;
    }

    /** Returns the stored keys in descending order of their totals. Consume the stream before the next change. */
    public Stream<Sum> highestFirst() {
        return counters.values().stream().sorted(HIGHEST_FIRST).mapMulti((counter, sums) -> {
            if (counter.key != null) {
                sums.accept(new Sum(counter.cache, counter.key, counter.sum, counter.writes, counter.samples));
            }
        });
    }
}
