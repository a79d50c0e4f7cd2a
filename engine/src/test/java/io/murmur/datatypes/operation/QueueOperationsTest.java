package io.murmur.datatypes.operation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the operations of a queue at exact times, each with an empty page cache. */
class QueueOperationsTest {

    private static final CollectionId ID = new CollectionId(1, 2, 3);
    private static final long VISIBILITY = 1000;
    private static final long DAY = 86_400_000;

    private final MemoryPages disk = new MemoryPages(TreeShape.DEFAULT, () -> ID);
    private Cell.@Nullable Live cell;
    private long nowMillis = 1_800_000_000_000L;
    private int pagesRead;
    private int fetches;

    @Test
    void delayedMessagesJoinTheQueueInTheOrderOfTheirDueTimes() {
        run(Opcode.QUEUE_SEND_DELAYED, List.of(message("late", 20), message("a", 10), message("b", 10)));
        run(Opcode.QUEUE_SEND_DELAYED, List.of(message("c", 10)));
        nowMillis += 10;
        run(Opcode.QUEUE_SEND, List.of(message("plain", 0)));
        assertThat(counts()).containsExactly(5L, 0L, 4L);
        assertThat(bodies(receive(10))).containsExactly("plain");

        nowMillis++;
        assertThat(bodies(receive(2))).containsExactly("a", "b");
        assertThat(bodies(receive(2))).containsExactly("c");
        assertThat(counts()).containsExactly(5L, 4L, 1L);
    }

    @Test
    void delayedReleaseIgnoresTheVisibilityTimeoutAndKeepsTheDeliveryCount() {
        send(Opcode.QUEUE_SEND, 1, 0);
        List<ViewElement> first = receive(1);
        run(Opcode.QUEUE_RELEASE_DELAYED, first, DAY);
        assertThat(counts()).containsExactly(1L, 0L, 1L);
        assertThat(run(Opcode.QUEUE_ACKNOWLEDGE, first).number()).isZero();
        nowMillis += DAY;
        assertThat(receive(1)).isEmpty();

        nowMillis++;
        ViewElement second = run(Opcode.QUEUE_RECEIVE, List.of(), 1, Long.MAX_VALUE)
                .elements()
                .getFirst();
        assertThat(second.name()).isEqualTo(first.getFirst().name());
        assertThat(second.number()).isEqualTo(2);
        assertThat(counts()).containsExactly(1L, 1L, 0L);
    }

    @Test
    void redeliversReleasedAndTimedOutMessages() {
        send(Opcode.QUEUE_SEND, 4, 0);
        List<ViewElement> messages = receive(4);
        nowMillis += VISIBILITY - 1;
        run(Opcode.QUEUE_EXTEND, messages.subList(0, 2));
        run(Opcode.QUEUE_RELEASE, messages.subList(3, 4));
        assertThat(bodies(
                        run(Opcode.QUEUE_RECEIVE, List.of(), 4, Long.MAX_VALUE).elements()))
                .containsExactly("3");
        nowMillis++;
        assertThat(bodies(receive(4))).containsExactly("2");
        boolean isIndexed = change(stream -> stream.groups().getFirst().isIndexedByTime());
        assertThat(isIndexed).isTrue();

        nowMillis += VISIBILITY - 1;
        assertThat(run(Opcode.QUEUE_AWAIT, List.of(), 0, VISIBILITY, 0).number())
                .isPositive();
        assertThat(bodies(receive(4))).containsExactly("0", "1", "3");
    }

    @Test
    void waitingMessagesDoNotSlowDownReceive() {
        assertReceiveReadsFewPages(10_000, 3000);
    }

    @Test
    @Tag("soak")
    void aMillionDelayedMessagesDoNotSlowDownReceive() {
        assertReceiveReadsFewPages(1_000_000, 10_000);
    }

    /** Half of the delivered messages are released with a delay, and the others are extended. */
    private void assertReceiveReadsFewPages(int delayed, int delivered) {
        for (int sent = 0; sent < delayed; sent += 10_000) {
            send(Opcode.QUEUE_SEND_DELAYED, 10_000, DAY);
        }
        send(Opcode.QUEUE_SEND, delivered, 0);
        List<ViewElement> messages = receive(delivered);
        assertThat(fetches).isLessThan(30);
        run(Opcode.QUEUE_RELEASE_DELAYED, messages.subList(0, delivered / 2), DAY);
        run(Opcode.QUEUE_EXTEND, messages.subList(delivered / 2, delivered));
        send(Opcode.QUEUE_SEND, 1, 0);
        for (long elapsed : new long[] {0, VISIBILITY, DAY}) {
            nowMillis += elapsed;
            assertThat(run(Opcode.QUEUE_AWAIT, List.of(), 0, VISIBILITY, 0).number())
                    .isPositive();
            assertThat(pagesRead).isLessThan(50);
            assertThat(receive(1)).hasSize(1);
            assertThat(pagesRead).isLessThan(50);
        }
    }

    @Test
    void batchOfLargeDueMessagesEndsEarly() {
        run(Opcode.QUEUE_SEND_DELAYED, Collections.nCopies(40, message("x".repeat(300_000), 1)));
        nowMillis += 2;
        assertThat(receive(40)).hasSizeBetween(2, 4);
        assertThat(pagesRead).isLessThan(10);
    }

    @Test
    void fullCacheRejectsDelayedMessagesButDeliversThem() {
        send(Opcode.QUEUE_SEND, 1, 0);
        StoredRoot before = root();
        send(Opcode.QUEUE_SEND_DELAYED, 1, 1);
        StoredRoot withDelayed = root();
        nowMillis += 2;
        assertThat(receive(2)).hasSize(2);

        assertThat(withDelayed.addsTo(before)).isTrue();
        assertThat(root().addsTo(withDelayed)).isFalse();
    }

    @Test
    void keepsDelayedMessagesIfRedisReplacesTheHistory() {
        run(Opcode.QUEUE_SEND_DELAYED, List.of(message("a", 1)));
        setHistory(new StreamHistory(StreamId.MIN, StreamId.MIN, -1));
        run(Opcode.QUEUE_SEND_DELAYED, List.of(message("b", 1)));
        setHistory(new StreamHistory(StreamId.MAX.previous(), StreamId.MIN, 0));
        nowMillis += 2;

        assertThat(bodies(receive(2))).containsExactly("a");
        assertThat(run(Opcode.QUEUE_AWAIT, List.of(), 0, VISIBILITY, 0).number())
                .isZero();
        assertThat(counts()).containsExactly(2L, 1L, 1L);
        assertThatThrownBy(() -> send(Opcode.QUEUE_SEND_DELAYED, 1, 1)).hasMessageContaining("last possible ID");
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void restoresManyDelayedEntriesWithOneIdInLinearTime() {
        StreamEntry entry = new StreamEntry(new StreamId(nowMillis, 0), List.of(new byte[1], new byte[1]));

        long dueCount = change(stream -> {
            stream.delayed().addAll(Collections.nCopies(50_000, entry));
            return stream.delayed().dueCount(nowMillis);
        });

        assertThat(dueCount).isEqualTo(50_000);
    }

    @Test
    void drainedQueueIsUnusedAfterTenSecondsUnlessItHasDelayedMessages() {
        send(Opcode.QUEUE_SEND, 3000, 0);
        run(Opcode.QUEUE_RELEASE_DELAYED, receive(1), 0);
        nowMillis++;
        for (int batch = 0; batch < 30; batch++) {
            assertThat(isUnusedAfter(DAY)).isFalse();
            run(Opcode.QUEUE_ACKNOWLEDGE, receive(100));
        }

        assertThat(isUnusedAfter(9_000)).isFalse();
        assertThat(isUnusedAfter(10_000)).isTrue();
        send(Opcode.QUEUE_SEND_DELAYED, 1, 2 * DAY);
        assertThat(isUnusedAfter(DAY)).isFalse();
    }

    private boolean isUnusedAfter(long millis) {
        return EmptyQueues.isUnused(requireNonNull(cell), nowMillis + millis);
    }

    private void setHistory(StreamHistory history) {
        change(stream -> {
            stream.setHistory(history);
            return history;
        });
    }

    private StoredRoot root() {
        return StoredRoot.of(requireNonNull(cell).value());
    }

    /** Returns the numbers of all messages, of those in flight, and of the delayed ones. */
    private List<Long> counts() {
        return Stream.of(Opcode.QUEUE_SIZE, Opcode.QUEUE_IN_FLIGHT, Opcode.QUEUE_DELAYED)
                .map(type -> run(type, List.of()).number())
                .toList();
    }

    private static ViewElement message(String body, long delayMillis) {
        return new ViewElement(new byte[0], body.getBytes(UTF_8), delayMillis);
    }

    private static List<String> bodies(List<ViewElement> messages) {
        return messages.stream()
                .map(message -> new String(requireNonNull(message.value()), UTF_8))
                .toList();
    }

    private void send(Opcode type, int count, long delayMillis) {
        run(
                type,
                IntStream.range(0, count)
                        .mapToObj(i -> message(Integer.toString(i), delayMillis))
                        .toList());
    }

    private List<ViewElement> receive(int count) {
        return run(Opcode.QUEUE_RECEIVE, List.of(), count, VISIBILITY).elements();
    }

    private Elements run(Opcode type, List<ViewElement> elements, long... parameters) {
        Arguments arguments = new Arguments(ViewOperation.of(type, elements, parameters));
        return change(stream -> new QueueOperations(stream, arguments, nowMillis, nowMillis).apply());
    }

    private <T> T change(Function<EntryStream, T> function) {
        MemoryPages cache = new MemoryPages(disk.shape(), () -> ID);
        for (fetches = 0; ; fetches++) {
            try {
                EntryStream stream = EntryStream.of(cell, nowMillis, cache);
                T result = function.apply(stream);
                cell = stream.isChanged() ? new Cell.Live(Version.ZERO, Cell.NEVER, disk.store(stream.encode())) : cell;
                pagesRead = cache.pages().size();
                return result;
            } catch (MissingPages e) {
                e.names().forEach(name -> cache.add(requireNonNull(disk.page(name))));
            }
        }
    }
}
