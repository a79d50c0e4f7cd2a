package io.murmur.benchmarks.loads;

import com.google.common.base.Verify;
import com.google.common.collect.Iterables;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Records what the acknowledged writes of a turn must have stored, to detect a write that was lost or applied twice.
 * Thread-safe, except that no write may be in flight during {@link #verify}.
 *
 * @param <K> identifies a stored value
 */
final class Ledger<K> {
    private static final int KEYS_PER_READ = 200;
    private static final AtomicLong STAMPS = new AtomicLong();

    /** Reads values, in the order of their keys. */
    interface Reader<K> {
        List<?> read(List<K> keys) throws Exception;
    }

    /** Returns a reader that reads one value at a time on each of several threads. */
    static <K> Reader<K> onThreads(int threads, Function<K, Object> read) {
        return keys -> {
            Object[] values = new Object[keys.size()];
            Turn.forEach(values.length, threads, i -> values[i] = read.apply(keys.get(i)));
            return Arrays.asList(values);
        };
    }

    private final Map<K, Long> totals = new ConcurrentHashMap<>();
    private final Map<K, Long> expected = new ConcurrentHashMap<>();
    private volatile long stamp = STAMPS.incrementAndGet();

    /** Returns the stamp for the values of this turn, which no other turn or ledger has. */
    long stamp() {
        return stamp;
    }

    /** Records a write of a value with this turn's stamp. */
    void wrote(K key) {
        wrote(key, stamp);
    }

    /** Records a write of a number. */
    void wrote(K key, long number) {
        expected.put(key, number);
    }

    /** Records an increase of a counter that only this ledger's load changes, and that started at {@code initial}. */
    void added(K key, long initial, long delta) {
        expected.compute(key, (_, _) -> initial + totals.merge(key, delta, Long::sum));
    }

    void incremented(K key) {
        added(key, 0, 1);
    }

    /** Reads back every key of this turn, and starts the next turn. */
    void verify(Reader<K> reader) throws Exception {
        Verify.verify(!expected.isEmpty(), "no write was acknowledged");
        for (List<K> keys : Iterables.partition(expected.keySet(), KEYS_PER_READ)) {
            List<?> values = reader.read(keys);
            for (int i = 0; i < keys.size(); i++) {
                long stored = Data.stampOrNumber(values.get(i));
                Long wanted = expected.get(keys.get(i));
                Verify.verify(
                        Objects.equals(stored, wanted),
                        "%s has the number or stamp %s instead of %s",
                        keys.get(i),
                        stored,
                        wanted);
            }
        }
        expected.clear();
        stamp = STAMPS.incrementAndGet();
    }
}
