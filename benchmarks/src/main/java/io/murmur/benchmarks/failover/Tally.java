package io.murmur.benchmarks.failover;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Outcomes of one caller's calls during one act. Safe from any thread. */
final class Tally {

    private static final int LONGEST_TEXT = 110;

    private long calls;
    private long longestNanos;
    private final Map<String, Long> failures = new TreeMap<>();

    synchronized void answered(long nanos) {
        calls++;
        longestNanos = Math.max(longestNanos, nanos);
    }

    synchronized void failed(long nanos, String operation, Throwable failure) {
        answered(nanos);
        failures.merge(operation + ": " + kind(failure), 1L, Long::sum);
    }

    /** Names what is the same for all calls that fail for one reason: no address, key or duration. */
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
        return general.length() > LONGEST_TEXT ? general.substring(0, LONGEST_TEXT) + "..." : general;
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
