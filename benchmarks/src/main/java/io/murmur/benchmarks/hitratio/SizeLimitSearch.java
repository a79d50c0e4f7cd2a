package io.murmur.benchmarks.hitratio;

import java.io.IOException;
import java.util.function.ToLongFunction;

/** Finds the size limit, in a cache's own accounting, at which it stores a given number of key and value bytes. */
final class SizeLimitSearch {

    private static final int MAX_TRIALS = 6;
    private static final double TOLERANCE = 0.02;

    private SizeLimitSearch() {}

    /** Runs the cache with a given size limit. */
    interface Trial<T> {
        T with(long bound) throws IOException, InterruptedException;
    }

    /** Tries up to six limits, until the stored bytes are within 2 % of the target. Returns the closest result. */
    static <T> T search(long target, long first, ToLongFunction<T> heldBytes, Trial<T> trial)
            throws IOException, InterruptedException {
        long bound = first;
        T best = trial.with(bound);
        long held = heldBytes.applyAsLong(best);
        for (int attempt = 1;
                attempt < MAX_TRIALS && distance(heldBytes.applyAsLong(best), target) > TOLERANCE;
                attempt++) {
            bound = held == 0 ? 2 * bound : Math.max(1, (long) (bound * (double) target / held));
            T next = trial.with(bound);
            held = heldBytes.applyAsLong(next);
            if (distance(held, target) < distance(heldBytes.applyAsLong(best), target)) {
                best = next;
            }
        }
        return best;
    }

    private static double distance(long held, long target) {
        return Math.abs(held / (double) target - 1);
    }
}
