package io.murmur.client.internal.view;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.WorkerOptions;
import io.murmur.client.internal.options.Durations;
import io.murmur.model.Backoff;
import java.time.Duration;
import java.util.Objects;

/** Implements {@link WorkerOptions}. */
public record DefaultWorkerOptions(int handlers, Duration firstBackoff, Duration maxBackoff, Duration maxStop)
        implements WorkerOptions {

    public static final WorkerOptions DEFAULTS =
            new DefaultWorkerOptions(1, Duration.ofSeconds(1), Duration.ofMinutes(5), Duration.ofSeconds(20));

    private static final int MAX_HANDLERS = 10_000;

    static DefaultWorkerOptions of(WorkerOptions given) {
        if (Objects.requireNonNull(given, "options") instanceof DefaultWorkerOptions options) {
            return options;
        }
        throw new IllegalArgumentException("the options must come from WorkerOptions.defaults()");
    }

    @Override
    public WorkerOptions concurrency(int count) {
        checkArgument(count >= 1 && count <= MAX_HANDLERS, "concurrency must be from 1 to 10,000, not %s", count);
        return new DefaultWorkerOptions(count, firstBackoff, maxBackoff, maxStop);
    }

    @Override
    public WorkerOptions backoff(Duration first, Duration max) {
        checkArgument(
                Durations.checkTtl("first", first).compareTo(Durations.checkTtl("max", max)) <= 0,
                "the first backoff must not exceed the maximum");
        return new DefaultWorkerOptions(handlers, first, max, maxStop);
    }

    @Override
    public WorkerOptions stopTimeout(Duration timeout) {
        return new DefaultWorkerOptions(handlers, firstBackoff, maxBackoff, Durations.checkTtl("stopTimeout", timeout));
    }

    /** Returns the delay after a failure of the delivery with this number, which starts at 1. */
    Duration backoffAfter(long deliveryCount) {
        return Backoff.doubling(firstBackoff, maxBackoff).after(Math.clamp(deliveryCount - 1, 0, Integer.MAX_VALUE));
    }
}
