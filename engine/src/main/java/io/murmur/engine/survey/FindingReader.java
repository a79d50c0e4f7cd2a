package io.murmur.engine.survey;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns one value into a {@link Finding}, and fetches the few pages that this needs. A malformed value yields no
 * finding and no error, because clients can store any bytes. Confined to the shard's thread.
 */
final class FindingReader {

    private static final Logger LOG = LoggerFactory.getLogger(FindingReader.class);

    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(1);

    /** The number of a stream's groups that are read in one event-loop task. */
    private static final int GROUPS_PER_STEP = 16;

    private static final int MAX_GROUPS_KEPT = 20;

    private final SurveyEnvironment environment;
    private final Key key;
    private final Cell.Live cell;
    private final long nowMillis;
    private final Consumer<Optional<Finding>> callback;

    /** Creates a reader whose callback runs once, possibly before {@link #read} returns. */
    FindingReader(SurveyEnvironment environment, Key key, Cell.Live cell, Consumer<Optional<Finding>> callback) {
        this.environment = environment;
        this.key = key;
        this.cell = cell;
        this.nowMillis = environment.clock().wallMillis();
        this.callback = callback;
    }

    /**
     * Reads the value.
     *
     * @param ends the ends of an earlier version if the value is a list, or null to read none of its elements
     */
    void read(WatchedKind kind, @Nullable ListEnds ends) {
        switch (kind) {
            case STREAM -> readGroups(0, List.of());
            case FLAT_LIST, PAGED_LIST ->
                withPages(
                        (list, pages) -> QueueReader.ofList(key, list, ends, nowMillis, pages),
                        found -> callback.accept(found.or(() -> withoutPages(() ->
                                Optional.of(QueueReader.ofList(key, cell, null, nowMillis, MemoryPages.none()))))));
            case FEED -> callback.accept(withoutPages(() -> QueueReader.ofFeed(key, cell, nowMillis)));
            case LEASES -> callback.accept(withoutPages(() -> LockReader.ofLeases(key, cell, nowMillis)));
            case REDISSON_LOCK -> callback.accept(withoutPages(() -> LockReader.ofRedissonLock(key, cell, nowMillis)));
        }
    }

    private void readGroups(long from, List<QueueStatus> earlier) {
        withPages(
                (value, pages) -> {
                    EntryStream stream = EntryStream.of(value, nowMillis, pages);
                    return stream.groups(from, GROUPS_PER_STEP).stream()
                            .map(group -> QueueReader.ofGroup(key, stream, group, nowMillis))
                            .toList();
                },
                found -> found.ifPresentOrElse(
                        groups -> onGroups(from, earlier, groups),
                        () -> callback.accept(withoutPages(() -> Finding.of(List.of(
                                QueueReader.ofStream(key, EntryStream.of(cell, nowMillis, MemoryPages.none()))))))));
    }

    private void onGroups(long from, List<QueueStatus> earlier, List<QueueStatus> groups) {
        List<QueueStatus> kept = QueueStatus.inOrderToKeep(Stream.concat(earlier.stream(), groups.stream()))
                .limit(MAX_GROUPS_KEPT)
                .sorted(QueueStatus.MOST_URGENT_FIRST)
                .toList();
        if (groups.size() < GROUPS_PER_STEP) {
            callback.accept(Finding.of(kept));
        } else {
            environment.loop().timers().after(Duration.ZERO, () -> readGroups(from + GROUPS_PER_STEP, kept));
        }
    }

    /**
     * Runs a function, and repeats it after fetching any pages that it lacks. The result is empty if the pages are
     * unavailable.
     */
    private <T> void withPages(BiFunction<Cell.Live, PageContext, T> function, Consumer<Optional<T>> onDone) {
        AtomicExecutor operation = environment.pages().newOperation(environment.loop());
        operation.<Optional<T>>read(
                key,
                cell,
                environment.clock().monotonicNanos() + PAGE_TIMEOUT.toNanos(),
                current -> decode(
                        () -> Optional.ofNullable(current).map(value -> function.apply(value, operation.pages(key)))),
                outcome -> onDone.accept(
                        outcome instanceof CasOutcome.Done<Optional<T>> done ? done.result() : Optional.empty()));
    }

    private <T> Optional<T> withoutPages(Supplier<Optional<T>> decoder) {
        try {
            return decode(decoder);
        } catch (MissingPages e) {
            return Optional.empty();
        }
    }

    private <T> Optional<T> decode(Supplier<Optional<T>> decoder) {
        try {
            return decoder.get();
        } catch (MissingPages e) {
            throw e;
        } catch (RuntimeException e) {
            LOG.debug("cannot decode {} as a queue or lock", key, e);
            return Optional.empty();
        }
    }
}
