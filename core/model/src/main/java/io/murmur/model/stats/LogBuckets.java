package io.murmur.model.stats;

/** The buckets of a histogram that divides each power of two into {@code 2^bits} equal parts, as HdrHistogram does. */
public record LogBuckets(int bits) {

    /** Returns the bucket of a value. Negative values count as 0. */
    public int indexOf(long value) {
        if (value <= 0) {
            return 0;
        }
        int shift = Math.max(0, 63 - Long.numberOfLeadingZeros(value) - bits);
        return (shift << bits) + (int) (value >>> shift);
    }

    /** Returns the exclusive upper bound of a bucket. */
    public long upperBound(int index) {
        int shift = Math.max(0, (index >>> bits) - 1);
        return (index + 1L - ((long) shift << bits)) << shift;
    }
}
