package io.murmur.benchmarks.driver;

import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/** Latencies, misses and errors of a load. Not thread-safe: read it only after all requests have completed. */
public final class LoadStatistics {

    private static final long MAX_MICROS = 120_000_000;

    /** Maximum number of distinct error messages. Limits memory use if every message is different. */
    private static final int MAX_KINDS = 30;

    private final Histogram readMicros = new Histogram(MAX_MICROS, 3);
    private final Histogram writeMicros = new Histogram(MAX_MICROS, 3);
    private final Map<String, Long> errors = new TreeMap<>();
    private long misses;

    void recordSuccess(boolean isRead, long nanos, boolean isMiss) {
        (isRead ? readMicros : writeMicros).recordValue(Math.min(MAX_MICROS, nanos / 1000));
        misses += isMiss ? 1 : 0;
    }

    void recordFailure(String kind, long times) {
        errors.merge(errors.size() < MAX_KINDS || errors.containsKey(kind) ? kind : "others", times, Long::sum);
    }

    public void add(LoadStatistics other) {
        readMicros.add(other.readMicros);
        writeMicros.add(other.writeMicros);
        misses += other.misses;
        other.errors.forEach(this::recordFailure);
    }

    public Histogram readMicros() {
        return readMicros;
    }

    public Histogram writeMicros() {
        return writeMicros;
    }

    public Histogram allMicros() {
        Histogram all = readMicros.copy();
        all.add(writeMicros);
        return all;
    }

    /** Returns the number of reads that found no value, or a value of the wrong length. */
    public long misses() {
        return misses;
    }

    public Map<String, Long> errors() {
        return errors;
    }

    public long errorCount() {
        return errors.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the number of successful requests. */
    public long operations() {
        return readMicros.getTotalCount() + writeMicros.getTotalCount();
    }
}
