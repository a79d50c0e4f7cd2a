package io.murmur.engine.survey;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading one key: the status of a lock, or of at least one queue. A stream has one queue per consumer
 * group.
 *
 * @param queues the most urgent first
 * @param ends the elements at both ends of a list, if they have been read
 */
record Finding(
        List<QueueStatus> queues,
        @Nullable LockStatus lock,
        @Nullable ListEnds ends) {

    /** Orders the findings of one {@link WatchedKind}. */
    static final Comparator<Finding> MOST_URGENT_FIRST = (first, second) -> first.lock != null && second.lock != null
            ? LockStatus.MOST_URGENT_FIRST.compare(first.lock, second.lock)
            : QueueStatus.MOST_URGENT_FIRST.compare(first.queues.getFirst(), second.queues.getFirst());

    static final Comparator<Finding> OLDEST_FIRST =
            Comparator.comparingLong(Finding::groupAgeMillis).reversed().thenComparing(MOST_URGENT_FIRST);

    static Optional<Finding> of(List<QueueStatus> queues) {
        return queues.isEmpty() ? Optional.empty() : Optional.of(new Finding(queues, null, null));
    }

    static Finding of(LockStatus lock) {
        return new Finding(List.of(), lock, null);
    }

    /** Returns the age of the oldest message of any group, or 0 if there is none. */
    private long groupAgeMillis() {
        return queues.stream().mapToLong(QueueStatus::groupAgeMillis).max().orElse(0);
    }
}
