package io.murmur.engine.survey;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The backlog of a stream's group, a change feed's consumer group, or a list. A null value is unknown or does not apply.
 *
 * @param key the key of the stream or list, or of the consumer group's state
 * @param group null for a list, and for a stream whose groups could not be read
 * @param lag the messages that are due for their first delivery or for a delayed retry
 * @param pending the messages that have been delivered and not acknowledged
 * @param oldestAgeMillis the age of the oldest unprocessed message, or 0 if there is none. It is a lower bound for a
 *     list. For a feed, it is the age of the committed position.
 * @param positions the committed position of each share of a feed; empty unless all shares read from journals
 */
@SuppressWarnings("ArrayRecordComponent")
public record QueueStatus(
        Kind kind,
        String cache,
        byte[] key,
        byte @Nullable [] group,
        @Nullable Long length,
        @Nullable Long lag,
        @Nullable Long pending,
        @Nullable Long oldestAgeMillis,
        List<JournalPosition> positions) {

    /** Orders by kind. Then the groups with the oldest messages come first, and the longest lists. */
    static final Comparator<QueueStatus> MOST_URGENT_FIRST = Comparator.comparing(QueueStatus::kind)
            .thenComparingLong(queue -> queue.kind == Kind.LIST ? 0 : -orZero(queue.oldestAgeMillis))
            .thenComparingLong(queue -> -orZero(queue.lag))
            .thenComparingLong(queue -> -orZero(queue.length));

    /** The kinds of queues. The Java client's queues are streams. */
    public enum Kind {
        STREAM,
        FEED,
        LIST;

        /** Returns the name in HTTP responses and metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** A position in one node's journal of changed keys. */
    public record JournalPosition(long journal, long number) {}

    private static long orZero(@Nullable Long value) {
        return value == null ? 0 : value;
    }
}
