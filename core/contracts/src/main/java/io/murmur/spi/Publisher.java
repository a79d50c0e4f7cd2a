package io.murmur.spi;

import io.murmur.model.MessageStamps;
import java.util.stream.LongStream;

/**
 * Publishes the messages of a change, in the order of its keys' commits (docs/design/changes.md#order-of-messages).
 * Called on a shard.
 */
@FunctionalInterface
public interface Publisher {

    /**
     * The place of one run of a function in the order of messages.
     *
     * @param stamp the {@linkplain MessageStamps stamp} to store in each written key
     * @param onCommit runs before the request completes, if this run has taken effect
     */
    record Reservation(long stamp, Runnable onCommit) {}

    /**
     * Stamps a run that has written keys.
     *
     * @param first this node's {@linkplain MessageStamps#first lowest stamp} at the current time
     * @param replaced the {@linkplain MessageStamps#recent stamp} of each written key before the run
     */
    Reservation reserve(long first, LongStream replaced);
}
