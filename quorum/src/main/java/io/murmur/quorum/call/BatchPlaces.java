package io.murmur.quorum.call;

import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets of the calls of a batch, as bits by their place. */
public final class BatchPlaces {
    private static final Logger LOG = LoggerFactory.getLogger(BatchPlaces.class);

    private BatchPlaces() {}

    /** Does something for each place in a set. The calls are of many clients, and a mistake in answering one must not leave the others waiting for ever. */
    public static void forEach(long places, IntConsumer action) {
        for (long left = places; left != 0; left &= left - 1) {
            try {
                action.accept(Long.numberOfTrailingZeros(left));
            } catch (RuntimeException e) {
                LOG.error("a call in a batch has failed unexpectedly", e);
            }
        }
    }
}
