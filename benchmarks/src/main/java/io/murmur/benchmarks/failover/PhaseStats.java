package io.murmur.benchmarks.failover;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The request count, failures and maximum latency of one client during one phase. Thread-safe. */
final class PhaseStats {

    private static final int MAX_TEXT_LENGTH = 110;

    private long calls;
    private long longestNanos;
    private final Map<String, Long> failures = new TreeMap<>();

    synchronized void recordRequest(long nanos) {
        calls++;
        longestNanos = Math.max(longestNanos, nanos);
    }

    synchronized void failed(long nanos, String operation, Throwable failure) {
        recordRequest(nanos);
        failures.merge(operation + ": " + kind(failure), 1L, Long::sum);
    }

    /** Describes a failure without addresses, keys and durations, so that similar failures are grouped. */
    static String kind(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        @Nullable String message = cause.getMessage();
        String text = cause.getClass().getSimpleName()
                + (message == null ? "" : " " + message.lines().findFirst().orElse(""));
        String general =
                text.replaceAll("0x[0-9a-f]+|[0-9]+(\\.[0-9]+)*", "N").replaceAll("'[^']*'|\"[^\"]*\"", "'...'");
        return general.length() > MAX_TEXT_LENGTH ? general.substring(0, MAX_TEXT_LENGTH) + "..." : general;
    }

    synchronized long calls() {
        return calls;
    }

    synchronized long longestNanos() {
        return longestNanos;
    }

    synchronized long failed() {
        return failures.values().stream().mapToLong(Long::longValue).sum();
    }

    synchronized Map<String, Long> failures() {
        return new TreeMap<>(failures);
    }
}
