package io.murmur.spi.scan;

import io.murmur.model.Consistency;
import io.murmur.model.SlotSet;
import io.murmur.spi.timing.WaitRecorder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A request for the number of a cache's live keys in some slots.
 *
 * @param level the consistency level, or null for the cache's read level
 * @param deadlineNanos the deadline of the first query, on the monotonic clock; each further query has as much time
 * @param isAwaited polled on any thread before each query; the count fails once it returns false
 */
public record CountCall(
        String cache,
        SlotSet slots,

        @Nullable Consistency level,
        long deadlineNanos,
        BooleanSupplier isAwaited,
        WaitRecorder waits) {}
