package io.murmur.quorum.call;

import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Iterates over bit masks in which each bit selects one request of a batch. */
public final class BatchMasks {
    private static final Logger LOG = LoggerFactory.getLogger(BatchMasks.class);

    private BatchMasks() {}

    /**
     * Runs {@code action} for the index of each set bit. Logs and swallows exceptions: a batch mixes requests of many
     * clients, and one failure must not leave the others waiting forever.
     */
    public static void forEach(long mask, IntConsumer action) {
        for (long left = mask; left != 0; left &= left - 1) {
            try {
                action.accept(Long.numberOfTrailingZeros(left));
            } catch (RuntimeException e) {
                LOG.error("a batched request failed unexpectedly; continuing with the rest of the batch", e);
            }
        }
    }
}
