package io.murmur.engine.survey;

import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.feed.ConsumerGroupState;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Computes the backlog of a stream, a list or a change feed's consumer group. Methods may throw {@code MissingPages}. */
final class QueueReader {

    /** The start of the year 2010. Smaller stream IDs are not times, but were chosen by the application. */
    private static final long MIN_ID_MILLIS = 1_262_304_000_000L;

    /** Stream IDs that are further than this in the future are not times either. */
    private static final long MAX_ID_LEAD_MILLIS = 60_000;

    /** Limits the search for the oldest pending entry among those that wait for a later retry. */
    private static final int MAX_PENDING_READ = 256;

    private QueueReader() {}

    /** Returns the status of a stream whose groups cannot be read. */
    static QueueStatus ofStream(Key key, EntryStream stream) {
        return new QueueStatus(
                QueueStatus.Kind.STREAM, key.cache(), key.bytes(), null, length(stream), null, null, null, List.of());
    }

    static QueueStatus ofGroup(Key key, EntryStream stream, ConsumerGroup group, long nowMillis) {
        long undelivered = group.undeliveredCount();
        long due = stream.delayed().dueCount(nowMillis);
        List<Long> times = pendingTimes(group, nowMillis);
        if (undelivered > 0) {
            long index = stream.length() - undelivered;
            times.add(stream.ids(index, index + 1).getFirst().millis());
        }
        if (due > 0) {
            times.add(stream.delayed().firstDueMillis());
        }
        boolean areTimes =
                times.stream().allMatch(millis -> millis >= MIN_ID_MILLIS && millis <= nowMillis + MAX_ID_LEAD_MILLIS);
        return new QueueStatus(
                QueueStatus.Kind.STREAM,
                key.cache(),
                key.bytes(),
                group.name(),
                length(stream),
                undelivered + due + (group.delayedCount() == 0 ? 0 : group.dueCount(nowMillis)),
                group.pendingCount() - group.delayedCount(),
                areTimes ? Long.valueOf(nowMillis - times.stream().reduce(nowMillis, Math::min)) : null,
                List.of());
    }

    private static long length(EntryStream stream) {
        return stream.length() + stream.delayed().size();
    }

    /** Returns since when the first pending entries have waited. A delayed retry starts to wait when it is due. */
    private static List<Long> pendingTimes(ConsumerGroup group, long nowMillis) {
        long limit = Math.min(group.delayedCount() + 1, MAX_PENDING_READ);
        return group.pending(StreamId.MIN, StreamId.MAX, limit, null).stream()
                .map(entry -> entry.isDelayed()
                        ? Math.min(entry.deliveredMillis(), nowMillis)
                        : entry.id().millis())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /**
     * Reads a list.
     *
     * @param known the ends that an earlier version had, or null to read no element
     */
    static Finding ofList(Key key, Cell.Live cell, @Nullable ListEnds known, long nowMillis, PageContext pages) {
        ElementList list = ElementList.of(cell, nowMillis, pages);
        long changedMillis = cell.lastChange().wallMillis();
        ListEnds ends = known == null ? ListEnds.UNKNOWN : known.update(list, changedMillis);
        long ageMillis = Math.max(0, nowMillis - ends.oldestMillis(changedMillis));
        QueueStatus status = new QueueStatus(
                QueueStatus.Kind.LIST,
                key.cache(),
                key.bytes(),
                null,
                (long) list.size(),
                null,
                null,
                ageMillis,
                List.of());
        return new Finding(List.of(status), null, ends);
    }

    /** Reads the state of a change feed's consumer group, and returns nothing if the group has been deleted. */
    static Optional<Finding> ofFeed(Key key, Cell.Live cell, long nowMillis) {
        String name = Objects.requireNonNull(ConsumerStateEntry.groupOf(key));
        ConsumerGroupState group = ConsumerStateEntry.group(key.cache(), name).decode(cell.bytes());
        if (group.equals(ConsumerGroupState.NEW)) {
            return Optional.empty();
        }
        List<ChangePosition> positions =
                group.shares().stream().map(ConsumerGroupState.Share::position).toList();
        long caughtUpToMillis = group.caughtUpToMillis();
        return Finding.of(List.of(new QueueStatus(
                QueueStatus.Kind.FEED,
                key.cache(),
                key.bytes(),
                name.getBytes(StandardCharsets.UTF_8),
                null,
                null,
                null,
                caughtUpToMillis == 0 ? null : Long.valueOf(Math.max(0, nowMillis - caughtUpToMillis)),
                positions.stream().anyMatch(ChangePosition::isScanning)
                        ? List.of()
                        : positions.stream()
                                .map(position -> new QueueStatus.JournalPosition(position.journal(), position.number()))
                                .toList())));
    }
}
