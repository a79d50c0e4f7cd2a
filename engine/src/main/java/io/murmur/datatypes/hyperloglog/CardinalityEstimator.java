package io.murmur.datatypes.hyperloglog;

/**
 * Implements the improved raw estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches"
 * (2017). The names are those of the paper.
 */
final class CardinalityEstimator {
    /** The number of hash bits that determine a register's value, which is therefore at most {@code Q + 1}. */
    static final int Q = Long.SIZE - Registers.INDEX_BITS;

    private static final double M = Registers.COUNT;
    private static final double ALPHA = 0.5 / StrictMath.log(2);

    private CardinalityEstimator() {}

    static long estimate(byte[] registers) {
        int[] histogram = new int[Long.SIZE];
        for (byte value : registers) {
            histogram[value]++;
        }
        double z = M * tau(1 - histogram[Q + 1] / M);
        for (int k = Q; k > 0; k--) {
            z = (z + histogram[k]) / 2;
        }
        return Math.round(ALPHA * M * M / (z + M * sigma(histogram[0] / M)));
    }

    /** Sums the series until it converges. It diverges for 1, which makes the estimate 0. */
    private static double sigma(double x) {
        double sum = x;
        double power = x * x;
        for (double weight = 1; sum + power * weight != sum; weight *= 2) {
            sum += power * weight;
            power *= power;
        }
        return sum;
    }

    private static double tau(double x) {
        double sum = 1 - x;
        double previous = -1;
        double root = x;
        for (double weight = 0.5; sum != previous; weight /= 2) {
            previous = sum;
            root = Math.sqrt(root);
            sum -= (1 - root) * (1 - root) * weight;
        }
        return sum / 3;
    }
}
