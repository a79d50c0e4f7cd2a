package io.murmur.datatypes.stream;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Runs each operation as a node with an empty page cache does: it decodes the root, fetches missing pages and runs
 * again.
 */
class EntryStreamTest {

    private static final CollectionId ID = new CollectionId(1, 2, 3);

    /** Names that are prefixes of each other, or end with the greatest byte. */
    private static final List<byte[]> NAMES = List.of(new byte[0], new byte[] {1}, new byte[] {1, 1}, new byte[] {-1});

    private static final byte[] GROUP = {'g'};

    private MemoryPages disk = new MemoryPages(TreeShape.TINY, () -> ID);
    private Cell.@Nullable Live cell;
    private int pagesRead;
    private int fetches;

    private <T> T run(Function<EntryStream, T> operation) {
        MemoryPages cache = new MemoryPages(disk.shape(), () -> ID);
        for (fetches = 0; ; fetches++) {
            try {
                EntryStream stream = EntryStream.of(cell, 0, cache);
                T result = operation.apply(stream);
                if (stream.isChanged()) {
                    cell = new Cell.Live(new Version(1, new NodeId(1, 2)), Cell.NEVER, disk.store(stream.encode()));
                }
                pagesRead = cache.pages().size();
                return result;
            } catch (MissingPages e) {
                e.names()
                        .forEach(name -> cache.pages()
                                .put(name, requireNonNull(disk.pages().get(name))));
            }
        }
    }

    private void change(Consumer<EntryStream> change) {
        run(stream -> {
            change.accept(stream);
            return stream;
        });
    }

    private <T> T inGroup(byte[] name, Function<ConsumerGroup, T> operation) {
        return run(stream -> operation.apply(requireNonNull(stream.group(name))));
    }

    private static StreamId id(long number) {
        return new StreamId(number, 0);
    }

    private static List<byte[]> fields(StreamId id) {
        return List.of(id.bytes(), new byte[(int) (id.millis() % 20)]);
    }

    private void fill(int count) {
        change(stream -> IntStream.rangeClosed(1, count).forEach(i -> stream.add(id(i), fields(id(i)))));
    }

    private static List<StreamId> checkedIds(List<StreamEntry> entries) {
        entries.forEach(entry -> assertThat(entry.fields()).containsExactlyElementsOf(fields(entry.id())));
        return entries.stream().map(StreamEntry::id).toList();
    }

    @Test
    void entriesMatchSortedSet() {
        Random random = new Random(1);
        TreeSet<StreamId> model = new TreeSet<>();
        for (int step = 1; step <= 600; step++) {
            StreamId added = id(step);
            change(stream -> stream.add(added, fields(added)));
            model.add(added);
            StreamId deleted = id(random.nextInt(2 * step));
            boolean isDeleted = run(stream -> stream.delete(deleted));
            assertThat(isDeleted).isEqualTo(model.remove(deleted));
            if (step % 150 == 0) {
                StreamId min = id(step / 3);
                change(stream -> stream.removeOldest(stream.countBefore(min)));
                model.headSet(min).clear();
            }
            StreamId first = id(random.nextInt(step));
            StreamId last = id(first.millis() + random.nextInt(20));
            List<StreamId> expected = List.copyOf(model.subSet(first, true, last, true));
            long from = run(stream -> stream.countBefore(first));
            long to = run(stream -> stream.countUpTo(last));
            assertThat(checkedIds(run(stream -> stream.range(from, to)))).isEqualTo(expected);
            List<StreamId> ids = run(stream -> stream.ids(from, to));
            assertThat(ids).isEqualTo(expected);
            assertThat(run(EntryStream::length)).isEqualTo(model.size());
        }
    }

    @Test
    void pendingEntriesOfEachGroupAndConsumerMatchMap() {
        fill(150);
        List<Map<StreamId, Integer>> models = new ArrayList<>();
        for (byte[] name : NAMES) {
            change(stream -> stream.createGroup(name, StreamId.MIN, 0));
            models.add(new TreeMap<>());
        }
        Random random = new Random(2);
        for (int step = 0; step < 800; step++) {
            int index = random.nextInt(NAMES.size());
            Map<StreamId, Integer> owners = models.get(index);
            changeRandomly(NAMES.get(index), owners, random);
            long count = inGroup(NAMES.get(index), ConsumerGroup::pendingCount);
            assertThat(count).isEqualTo(owners.size());
            int owner = random.nextInt(NAMES.size());
            List<StreamId> owned = inGroup(NAMES.get(index), group -> {
                List<StreamId> ids = new ArrayList<>();
                group.pending(StreamId.MIN, StreamId.MAX, NAMES.get(owner))
                        .forEachRemaining(entry -> ids.add(entry.id()));
                return ids;
            });
            assertThat(owned)
                    .isEqualTo(owners.keySet().stream()
                            .filter(id -> Objects.equals(owners.get(id), owner))
                            .toList());
        }
    }

    private void changeRandomly(byte[] name, Map<StreamId, Integer> owners, Random random) {
        int owner = random.nextInt(NAMES.size());
        byte[] consumer = NAMES.get(owner);
        StreamId id = id(1 + random.nextInt(150));
        int choice = random.nextInt(100);
        if (choice < 40) {
            inGroup(name, group -> group.deliver(consumer, 3, true, 0)).forEach(each -> owners.put(each, owner));
        } else if (choice < 70) {
            boolean wasPending = inGroup(name, group -> group.acknowledge(id));
            assertThat(wasPending).isEqualTo(owners.remove(id) != null);
        } else if (choice < 95) {
            change(stream -> requireNonNull(stream.group(name)).assign(new PendingEntry(id, consumer, 0, 2)));
            owners.put(id, owner);
        } else if (choice < 99) {
            long removed = inGroup(name, group -> group.deleteConsumer(consumer));
            assertThat(removed).isEqualTo(Collections.frequency(owners.values(), owner));
            owners.values().removeIf(each -> each == owner);
        } else {
            change(stream -> stream.destroyGroup(name));
            change(stream -> stream.createGroup(name, StreamId.MIN, 0));
            owners.clear();
            assertThat(inGroup(name, ConsumerGroup::consumers)).isEmpty();
        }
    }

    @Test
    void timeIndexHasThePendingEntriesAfterEachChange() {
        fill(150);
        change(stream -> stream.createGroup(GROUP, StreamId.MIN, 0));
        Random random = new Random(3);
        for (int step = 1; step <= 400; step++) {
            changeDeliveriesRandomly(random, step);
            if (step >= 50) {
                change(stream -> requireNonNull(stream.group(GROUP)).indexByTime());
                List<StreamId> expected =
                        inGroup(GROUP, group -> group.pending(StreamId.MIN, StreamId.MAX, 1000, null)).stream()
                                .sorted(Comparator.comparingLong(PendingEntry::deliveredMillis))
                                .map(PendingEntry::id)
                                .toList();
                List<StreamId> indexed = inGroup(GROUP, group -> group.longestIdle(1000, 0));
                assertThat(indexed).isEqualTo(expected);
            }
        }
    }

    private void changeDeliveriesRandomly(Random random, long nowMillis) {
        byte[] consumer = NAMES.get(random.nextInt(NAMES.size()));
        StreamId id = id(1 + random.nextInt(150));
        int choice = random.nextInt(21) / 4;
        change(stream -> {
            ConsumerGroup group = requireNonNull(stream.group(GROUP));
            switch (choice) {
                case 0 -> group.deliver(consumer, 2, true, nowMillis);
                case 1 -> group.acknowledge(id);
                case 2 -> group.release(id, 1);
                case 3 -> group.claim(consumer, group.longestIdle(2, 0), nowMillis);
                case 4 -> group.redeliver(consumer, group.pendingIds(consumer, 0, group.pendingCount(consumer)), 0);
                default -> group.deleteConsumer(consumer);
            }
        });
    }

    @Test
    void buildsLargeTimeIndexInStepsAndThenReadsFewPages() {
        disk = new MemoryPages(TreeShape.DEFAULT, () -> ID);
        int count = ConsumerGroup.MAX_INDEXED_AT_ONCE + 100;
        fill(count);
        change(stream -> stream.createGroup(GROUP, StreamId.MIN, 0).deliver(GROUP, count, true, 5));
        change(stream -> requireNonNull(stream.group(GROUP)).indexByTime());
        assertThat(inGroup(GROUP, ConsumerGroup::isIndexedByTime)).isFalse();
        inGroup(GROUP, group -> group.acknowledge(id(1)) && group.acknowledge(id(count)));
        change(stream -> requireNonNull(stream.group(GROUP)).indexByTime());
        long idle = inGroup(GROUP, group -> group.idleCount(1, 6));
        assertThat(idle).isEqualTo(count - 2);
        assertThat(disk.pages()).hasSizeGreaterThan(100);

        List<Consumer<EntryStream>> operations = List.of(
                stream -> requireNonNull(stream.group(GROUP)).release(id(5000), 0),
                stream -> {
                    ConsumerGroup group = requireNonNull(stream.group(GROUP));
                    group.claim(GROUP, group.longestIdle(2, 0), 9);
                },
                stream -> stream.referenced(List.of(id(7000))),
                stream -> stream.removeReferences(List.of(id(7000))),
                stream -> stream.removeOldestWithReferences(5));
        for (Consumer<EntryStream> operation : operations) {
            change(operation);
            assertThat(pagesRead).isLessThan(25);
        }
    }

    @Test
    void trimsOnlyEntriesThatAllGroupsHaveAcknowledged() {
        fill(300);
        Random random = new Random(4);
        TreeSet<StreamId> model = new TreeSet<>();
        IntStream.rangeClosed(1, 300).forEach(i -> model.add(id(i)));
        TreeSet<StreamId> pending = new TreeSet<>();
        for (byte[] name : NAMES) {
            change(stream -> stream.createGroup(name, id(280 + name.length), 0));
            for (int i = 0; i < 25; i++) {
                StreamId id = id(1 + random.nextInt(280));
                change(stream -> requireNonNull(stream.group(name)).assign(new PendingEntry(id, name, 0, 1)));
                pending.add(id);
            }
        }
        for (int step = 0; step < 40; step++) {
            StreamId deleted = id(random.nextInt(300));
            change(stream -> stream.delete(deleted));
            model.remove(deleted);
            int maxCount = random.nextInt(20);
            StreamId end = id(random.nextInt(400));
            List<StreamId> expected = model.headSet(end).stream()
                    .filter(id -> id.millis() <= 280 && !pending.contains(id))
                    .limit(maxCount)
                    .toList();
            long removed = run(stream -> stream.removeOldestUnreferenced(maxCount, stream.countBefore(end)));
            expected.forEach(model::remove);
            assertThat(removed).isEqualTo(expected.size());
            List<StreamId> remaining = run(stream -> stream.ids(0, stream.length()));
            assertThat(remaining).containsExactlyElementsOf(model);
        }
    }

    @Test
    void readsFewPagesWithManyEntriesGroupsAndConsumers() {
        disk = new MemoryPages(TreeShape.DEFAULT, () -> ID);
        fill(30_000);
        change(stream -> {
            // Fetch all entries together, or the loop would restart for each page.
            stream.after(StreamId.MIN, Long.MAX_VALUE);
            ConsumerGroup group = stream.createGroup(GROUP, StreamId.MIN, 0);
            for (int i = 0; i < 2000; i++) {
                group.deliver(id(i).bytes(), 10, true, 0);
                stream.createGroup(id(i).bytes(), StreamId.MIN, 0);
            }
        });
        assertThat(disk.pages()).hasSizeGreaterThan(400);
        inGroup(
                GROUP,
                group -> group.consumers().stream()
                        .map(each -> group.pendingCount(each.name()))
                        .toList());
        assertThat(fetches).isLessThan(20);
        List<Consumer<EntryStream>> operations = List.of(
                stream -> stream.add(id(40_000), fields(id(40_000))),
                stream -> requireNonNull(stream.group(GROUP)).deliver(id(700).bytes(), 1, true, 0),
                stream -> requireNonNull(stream.group(GROUP)).acknowledge(id(9000)),
                stream -> requireNonNull(stream.group(GROUP)).deleteConsumer(id(300).bytes()),
                stream -> stream.removeOldest(15_000),
                stream -> stream.destroyGroup(GROUP));
        for (Consumer<EntryStream> operation : operations) {
            change(operation);
            assertThat(pagesRead).isLessThan(25);
            assertThat(requireNonNull(cell).value().length()).isLessThan(8192);
        }
    }

    @Test
    void generatesIncreasingIdsWhenClockGoesBack() {
        EntryStream stream = EntryStream.empty(disk);
        stream.add(new StreamId(100, -1), fields(id(1)));
        assertThat(stream.nextId(50)).isEqualTo(id(101));
        assertThat(stream.nextId(200)).isEqualTo(id(200));
    }
}
