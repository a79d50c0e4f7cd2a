package io.murmur.benchmarks.driver;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * A Zipf distribution with YCSB's exponent: the key of rank r, from 1, has a probability proportional to 1/r^0.99.
 *
 * <p>Samples from an exact cumulative table; the formula of Gray et al. (SIGMOD 1994) is exact for only two ranks.
 * Ranks are scattered over the key space, so that hot keys are not adjacent.
 */
public final class Zipf {

    static final double EXPONENT = 0.99;

    /** A prime larger than any key count, so that multiplying by it maps each rank to a distinct key. */
    private static final long STRIDE = 2_654_435_761L;

    /** Element r is the probability of a zero-based rank of at most r. */
    private final double[] cumulative;

    public Zipf(int keys) {
        cumulative = new double[keys];
        double sum = 0;
        for (int rank = 0; rank < keys; rank++) {
            sum += Math.pow(rank + 1, -EXPONENT);
            cumulative[rank] = sum;
        }
        for (int rank = 0; rank < keys; rank++) {
            cumulative[rank] /= sum;
        }
    }

    int[] draw(int count, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int[] drawn = new int[count];
        for (int i = 0; i < count; i++) {
            drawn[i] = next(random);
        }
        return drawn;
    }

    /** Draws one key number. Thread-safe. */
    public int next(RandomGenerator random) {
        return key(rank(random.nextDouble()));
    }

    /** Returns the key number for a zero-based rank. */
    int key(int rank) {
        return (int) (rank * STRIDE % cumulative.length);
    }

    /** Returns the lowest rank whose cumulative probability exceeds {@code chance}, which is in [0, 1). */
    private int rank(double chance) {
        int low = 0;
        int high = cumulative.length - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (cumulative[middle] > chance) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
