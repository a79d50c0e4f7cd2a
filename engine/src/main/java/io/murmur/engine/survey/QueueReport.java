package io.murmur.engine.survey;

import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The queues and locks of some partitions.
 *
 * @param scannedPartitions the partitions that have been searched completely. In the others, only recently written keys
 *     may have been found.
 * @param ageMillis the time since the oldest value was read
 */
public record QueueReport(
        List<QueueStatus> queues, List<LockStatus> locks, Set<Integer> scannedPartitions, long ageMillis) {

    private static final int MAX_ROWS = 100;
    private static final int MAX_LISTS = 20;

    /** Maximum total size of the keys in the rows of one kind, which matters only if the keys are very long. */
    private static final int MAX_KEY_BYTES = 1 << 20;

    /**
     * Returns the most urgent queues of each kind and the most urgent locks, sorted by urgency and without duplicates.
     *
     * @param journalEnds the position after the newest entry of each change journal. Without it, a feed has no lag, and
     *     is ranked by the age of its position.
     */
    public static QueueReport mostUrgent(Collection<QueueReport> reports, Map<Long, Long> journalEnds) {
        List<QueueStatus> queues = new ArrayList<>();
        for (QueueStatus.Kind kind : QueueStatus.Kind.values()) {
            queues.addAll(firstDistinct(
                    QueueStatus.inOrderToKeep(reports.stream()
                            .flatMap(report -> report.queues.stream())
                            .filter(queue -> queue.kind() == kind)
                            .map(queue -> queue.withFeedLag(journalEnds))),
                    queue -> new RowId(new Key(queue.cache(), queue.key()), Arrays.toString(queue.group())),
                    kind == QueueStatus.Kind.LIST ? MAX_LISTS : MAX_ROWS));
        }
        queues.sort(QueueStatus.MOST_URGENT_FIRST);
        return new QueueReport(
                queues,
                firstDistinct(
                        reports.stream()
                                .flatMap(report -> report.locks.stream())
                                .sorted(LockStatus.MOST_URGENT_FIRST),
                        lock -> new RowId(new Key(lock.cache(), lock.key()), ""),
                        MAX_ROWS),
                reports.stream()
                        .flatMap(report -> report.scannedPartitions.stream())
                        .collect(Collectors.toSet()),
                reports.stream().mapToLong(QueueReport::ageMillis).max().orElse(0));
    }

    private record RowId(Key key, String group) {}

    private static <T> List<T> firstDistinct(Stream<T> rows, Function<T, RowId> idOf, int limit) {
        Map<RowId, T> first = new LinkedHashMap<>();
        long keyBytes = 0;
        for (Iterator<T> each = rows.iterator(); each.hasNext() && first.size() < limit && keyBytes < MAX_KEY_BYTES; ) {
            T row = each.next();
            RowId id = idOf.apply(row);
            first.putIfAbsent(id, row);
            keyBytes += id.key.bytes().length;
        }
        return List.copyOf(first.values());
    }
}
