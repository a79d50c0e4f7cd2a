package io.murmur.engine.survey;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The backlog of a stream's group, a change feed's consumer group, or a list. A null value is unknown or does not
 * apply.
 *
 * @param key the key of the stream or list, or of the consumer group's state
 * @param group null for a list, and for a stream whose groups could not be read
 * @param lag the messages that are due for their first delivery or for a delayed retry
 * @param pending the messages that have been delivered and not acknowledged
 * @param oldestAgeMillis the age of the oldest unprocessed message, or 0 if there is none. It is a lower bound for a
 *     list. For a feed, it is the age of the committed position.
 * @param positions the committed position of each share of a feed's keys ({@code ConsumerGroupState.Share}); empty
 *     unless all shares read from journals
 */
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

    /** Orders by lag. Without lag, the groups with the oldest messages come first, then the lists, then idle groups. */
    static final Comparator<QueueStatus> MOST_URGENT_FIRST = Comparator.<QueueStatus>comparingLong(
                    queue -> -orZero(queue.lag))
            .thenComparingLong(queue -> -queue.groupAgeMillis())
            .thenComparing(queue -> queue.kind != Kind.LIST)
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

    /** Returns the age of a group's oldest message, or 0 if it is unknown or this is a list. */
    long groupAgeMillis() {
        return kind == Kind.LIST ? 0 : orZero(oldestAgeMillis);
    }

    /**
     * Orders queues for truncation. The group with the oldest message precedes the most urgent ones, because a stuck
     * message causes no lag, and the metrics must not miss it.
     */
    static Stream<QueueStatus> inOrderToKeep(Stream<QueueStatus> queues) {
        List<QueueStatus> sorted = queues.sorted(MOST_URGENT_FIRST).toList();
        return Stream.concat(
                        sorted.stream().max(Comparator.comparingLong(QueueStatus::groupAgeMillis)).stream(),
                        sorted.stream())
                .distinct();
    }

    /**
     * Estimates the lag of a feed: the number of changed keys after its committed positions. Assumes that each share
     * has an equal part of its journal's keys. Returns this status unchanged if it is not that of a feed, or if a
     * journal is unknown.
     */
    QueueStatus withFeedLag(Map<Long, Long> journalEnds) {
        long sum = 0;
        for (JournalPosition share : positions) {
            Long end = journalEnds.get(share.journal());
            if (end == null) {
                return this;
            }
            sum += Math.max(0, end - share.number());
        }
        return positions.isEmpty()
                ? this
                : new QueueStatus(
                        kind, cache, key, group, length, sum / positions.size(), pending, oldestAgeMillis, positions);
    }

    private static long orZero(@Nullable Long value) {
        return value == null ? 0 : value;
    }
}
