package io.murmur.benchmarks.loads;

import java.util.Locale;

/**
 * The amount and the shape of the data of a load.
 *
 * @param database the Redis database of the rows that need one of their own
 * @param clients the number of connections, threads or requests in flight
 * @param collections the number of collections of each type, which have {@code elements} elements each
 * @param batch the number of keys, elements or messages in an operation that has several
 */
public record Size(
        String name,
        int database,
        int clients,
        KeyPattern pattern,
        int keys,
        int minValueBytes,
        int maxValueBytes,
        int collections,
        int elements,
        int batch) {

    /** Leaves space for the header of a value, which identifies its key and its write. */
    public static final int MIN_VALUE_BYTES = 20;

    public static final Size SMALL = new Size("small", 1, 24, KeyPattern.SESSIONS, 17_000, 23, 71, 130, 37, 7);
    public static final Size LARGE = new Size("large", 2, 6, KeyPattern.TENANTS, 1_300, 6_000, 48_000, 1, 30_000, 60);

    /** How keys are named and chosen, and what their values contain. */
    public enum KeyPattern {
        UNIFORM("uniformly chosen keys, with random text"),
        SESSIONS("Zipf-distributed keys with long names, with JSON"),
        TENANTS("Zipf-distributed keys in five hash tags, with JSON");

        private final String description;

        KeyPattern(String description) {
            this.description = description;
        }
    }

    /** Returns this size with a tenth of the keys. */
    Size withFewerKeys() {
        return new Size(
                name,
                database,
                clients,
                pattern,
                Math.ceilDiv(keys, 10),
                minValueBytes,
                maxValueBytes,
                collections,
                elements,
                batch);
    }

    /** Describes the size for a result page. */
    public String description() {
        return String.format(
                Locale.ROOT,
                "%d clients; %,d %s of %,d to %,d bytes; %,d collection(s) of %,d elements; batches of %d",
                clients,
                keys,
                pattern.description,
                minValueBytes,
                maxValueBytes,
                collections,
                elements,
                batch);
    }
}
