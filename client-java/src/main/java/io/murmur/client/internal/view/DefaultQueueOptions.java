package io.murmur.client.internal.view;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.QueueOptions;
import io.murmur.client.QueueView;
import io.murmur.client.internal.options.Durations;
import io.murmur.model.Key;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link QueueOptions}.
 *
 * @param deadLetterKey null if there is no limit on deliveries
 */
public record DefaultQueueOptions(
        long visibilityMillis, long deliveryLimit, @Nullable Key deadLetterKey) implements QueueOptions {

    public static final QueueOptions DEFAULTS = new DefaultQueueOptions(30_000, Long.MAX_VALUE, null);

    /** Returns the options for the queue at a key, or throws if that queue cannot use them. */
    static DefaultQueueOptions of(QueueOptions given, Key queue) {
        if (!(Objects.requireNonNull(given, "options") instanceof DefaultQueueOptions options)) {
            throw new IllegalArgumentException("the options must come from QueueOptions.defaults()");
        }
        Key target = options.deadLetterKey;
        checkArgument(
                target == null || (!target.equals(queue) && target.cache().equals(queue.cache())),
                "the dead-letter queue must be another queue of the cache '%s'",
                queue.cache());
        return options;
    }

    @Override
    public QueueOptions visibilityTimeout(Duration timeout) {
        return new DefaultQueueOptions(
                Durations.checkTtl("visibilityTimeout", timeout).toMillis(), deliveryLimit, deadLetterKey);
    }

    @Override
    public QueueOptions maxDeliveries(int count, QueueView<?> deadLetterQueue) {
        checkArgument(count >= 1, "maxDeliveries must be at least 1, not %s", count);
        if (!(Objects.requireNonNull(deadLetterQueue, "deadLetterQueue") instanceof DefaultQueueView<?> target)) {
            throw new IllegalArgumentException("the dead-letter queue must come from Cache.queueView");
        }
        return new DefaultQueueOptions(visibilityMillis, count, target.key());
    }
}
