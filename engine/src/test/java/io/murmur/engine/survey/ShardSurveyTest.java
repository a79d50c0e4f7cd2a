package io.murmur.engine.survey;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.page.AtomicBackend;
import io.murmur.datatypes.page.PageSettings;
import io.murmur.datatypes.page.PageStore;
import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Loop;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests one shard in simulated time, with a storage whose scans are as slow as the test needs. */
class ShardSurveyTest {

    private static final long START_MILLIS = 1_800_000_000_000L;
    private static final NodeId SELF = new NodeId(0, 1);
    private static final Ring RING = RingPlanner.first(4, 1, List.of(new Member(SELF, "a", "host", 1, "r", "z", 1)));
    private static final String CACHE = "default";
    private static final byte[] GROUP = "group".getBytes(UTF_8);

    private final Shard shard = new Shard();
    private final MemoryPages pages = new MemoryPages(TreeShape.DEFAULT, () -> new CollectionId(0, 1, 1));
    private final ShardSurvey survey = new ShardSurvey(new SurveyEnvironment(
            SELF,
            shard,
            shard,
            shard,
            new PageStore(
                    PageSettings.of(TreeShape.DEFAULT, HeapShare.AMPLE_HEAP_BYTES),
                    unusedCluster(),
                    new KeyWaiters(() -> 0, (key, action) -> {}),
                    shard,
                    SELF),
            Caches.of(Map.of(
                    CACHE,
                    new CacheSettings(CACHE, 1, Consistency.QUORUM, Consistency.QUORUM, Durability.FSYNC, null))),
            node -> true,
            partition -> true));

    @Test
    void readsNothingUntilAskedAndScansAgainOnlyAfterAChangeOrAnExpiry() {
        putStrings(100);
        put(Key.of(CACHE, "brief"), TypedValue.string(new byte[1]), shard.wallMillis() + 120_000);
        shard.advance(60_000);
        assertThat(shard.scans).isZero();

        assertThat(space().summary().of(CACHE).keys()).isEqualTo(101);
        long scans = shard.scans;
        shard.advance(30_000);
        assertThat(space().ageMillis()).isZero();
        assertThat(shard.scans).isEqualTo(scans);

        shard.advance(30_000);
        assertThat(space().summary().of(CACHE).keys()).isEqualTo(100);
        putStrings(102);
        assertThat(space().summary().of(CACHE).keys()).isEqualTo(102);
    }

    @Test
    void showsAWrittenQueueWhileASlowScanIsIncomplete() {
        putStrings(20_000);
        shard.scanMillis = 100;
        assertThat(space().summary().scannedPartitions()).isZero();

        putStream("jobs", stream -> stream.add(new StreamId(START_MILLIS - 5_000, 0), List.of(GROUP, GROUP)));
        QueueReport report = queues();

        assertThat(report.scannedPartitions()).isEmpty();
        assertThat(report.queues()).extracting(QueueStatus::lag).containsExactly(1L);
        shard.advance(60_000);
        assertThat(queues().scannedPartitions()).hasSize(4);
    }

    @ParameterizedTest
    @CsvSource({"INTERACTIVE, 0.1", "BACKGROUND, 0.0125"})
    void limitsTheShareOfTimeThatScansTake(SurveyPace pace, double maxShare) {
        putStrings(5_000);
        shard.scanMillis = 40;
        long millis = 1_000_000;
        while (shard.millis < millis) {
            putStrings(1);
            await(survey.space(RING, pace));
            shard.advance(1_000);
        }

        assertThat((double) shard.scans * shard.scanMillis / millis).isBetween(maxShare / 2, maxShare);
    }

    @Test
    void reportsAnUnreadablePartitionAndTriesAgain() {
        putStrings(1_000);
        shard.damagedSlot = RING.firstSlot(2);
        assertThat(space().summary().scannedPartitions()).isEqualTo(3);

        shard.damagedSlot = -1;
        assertThat(space().summary().of(CACHE).keys()).isEqualTo(1_000);
    }

    @Test
    void continuesAScanAfterAnOverload() {
        putStrings(1_000);
        shard.overloadedScan = 3;
        space();
        shard.advance(2_000);
        long scans = shard.scans;

        assertThat(space().summary().of(CACHE).keys()).isEqualTo(1_000);
        assertThat(shard.scans).isEqualTo(scans);
    }

    @Test
    void keepsTheSizeOfItsOwnPartitionsWhileItScansThoseOfAFailedNode() {
        putStrings(100);
        SpaceReport.Part own = space();
        SpaceReport.Part takenOver = new SpaceReport.Part(List.of("b"), List.of(4), 0, SpaceSummary.sum(List.of()));

        assertThat(new SpaceReport(List.of(own, takenOver)).sumOfCompleteParts())
                .contains(own);
        assertThat(new SpaceReport(List.of(takenOver)).sumOfCompleteParts()).isEmpty();
    }

    @Test
    void repeatsSlowReadsOfQueuesLessOftenForMetrics() {
        putStream("jobs", stream -> {});
        shard.readMillis = 500;
        queues();
        shard.advance(5_000);

        assertThat(await(survey.queues(RING, SurveyPace.BACKGROUND)).ageMillis())
                .isEqualTo(5_500);
        assertThat(queues().ageMillis()).isEqualTo(500);
    }

    @Test
    void sumsDoNotOverflowIfRootsClaimAnySize() {
        byte[] root = ByteBuffer.allocate(64).putLong(Long.MAX_VALUE).array();
        put(Key.of(CACHE, "list"), new TypedValue(TypedValue.Kind.PAGED_LIST, root), Cell.NEVER);
        putStrings(1);

        assertThat(space().summary().of(CACHE).bytes()).isPositive();
    }

    @Test
    void findsTheOldestOfMoreQueuesThanItCanKeep() {
        for (int queue = 0; queue < 3_000; queue++) {
            long millis = START_MILLIS - 3_000 + queue;
            putStream("jobs:" + queue, stream -> stream.add(new StreamId(millis, 0), List.of(GROUP, GROUP)));
        }

        QueueReport report = queues();

        assertThat(report.queues()).hasSize(WatchedKind.STREAM.capacity());
        assertThat(QueueReport.mostUrgent(List.of(report), Map.of())
                        .queues()
                        .getFirst()
                        .key())
                .asString(UTF_8)
                .isEqualTo("jobs:0");
    }

    @Test
    void keepsTheGreatestLagAndTheOldestMessage() {
        for (int queue = 0; queue < 300; queue++) {
            // The older a queue's messages are, the fewer it has.
            int number = queue;
            putStream("jobs:" + queue, stream -> {
                for (int message = 0; message <= number / 30 + number / 299; message++) {
                    stream.add(new StreamId(START_MILLIS - 300 + number, message), List.of(GROUP, GROUP));
                }
            });
        }

        List<QueueStatus> queues =
                QueueReport.mostUrgent(List.of(queues()), Map.of()).queues();

        assertThat(queues.getFirst().key()).asString(UTF_8).isEqualTo("jobs:299");
        assertThat(queues.getLast().key()).asString(UTF_8).isEqualTo("jobs:0");
    }

    @Test
    void findsTheSlowestOfManyGroups() {
        putStream("events", stream -> {
            stream.add(new StreamId(START_MILLIS - 7, 0), List.of(GROUP, GROUP));
            for (int group = 0; group < 40; group++) {
                stream.createGroup(("a" + group).getBytes(UTF_8), stream.lastId(), 1);
            }
        });

        assertThat(queues().queues().getFirst())
                .extracting(QueueStatus::group, QueueStatus::oldestAgeMillis)
                .containsExactly(GROUP, 7L);
    }

    @Test
    void agesDelayedMessagesAndRetriesFromTheirDueTime() {
        putStream("jobs", stream -> {
            ConsumerGroup group = Objects.requireNonNull(stream.group(GROUP));
            StreamId id = new StreamId(START_MILLIS - 900_000, 0);
            stream.add(id, List.of(GROUP, GROUP));
            group.indexByTime();
            group.deliver(GROUP, 1, true, START_MILLIS);
            group.delay(Objects.requireNonNull(group.pending(id)), START_MILLIS + 1_000);
            stream.delayed()
                    .addAll(List.of(new StreamEntry(new StreamId(START_MILLIS + 5_000, 0), List.of(GROUP, GROUP))));
        });
        assertBacklog(2, 0, 0, 0L);

        shard.advance(3_000);
        assertBacklog(2, 1, 0, 2_000L);
        shard.advance(3_000);
        assertBacklog(2, 2, 0, 5_000L);
    }

    @Test
    void reportsNoAgeForIdsThatAreNotTimes() {
        putStream("jobs", stream -> stream.add(new StreamId(17, 0), List.of(GROUP, GROUP)));

        assertBacklog(1, 1, 0, null);
    }

    @Test
    void agesAListByItsUnchangedEnd() {
        assertThat(listAgeAfter("a", "b", "c")).isEqualTo(1_000);
        assertThat(listAgeAfter("a", "b", "c", "d")).isEqualTo(2_000);
        assertThat(listAgeAfter("a", "b", "c", "d", "e")).isEqualTo(3_000);
        assertThat(listAgeAfter("b", "c", "d", "e", "f")).isEqualTo(1_000);
        assertThat(listAgeAfter("x", "x", "x")).isEqualTo(1_000);
        assertThat(listAgeAfter("x", "x", "x")).isEqualTo(1_000);
    }

    @Test
    void ignoresMalformedValues() {
        byte[] garbage = {(byte) 0xFF, 1, 2};
        for (TypedValue.Kind kind : List.of(TypedValue.Kind.LIST, TypedValue.Kind.PAGED_LIST, TypedValue.Kind.STREAM)) {
            put(Key.of(CACHE, kind.name()), new TypedValue(kind, garbage), Cell.NEVER);
        }
        put(ConsumerStateEntry.group(CACHE, "group").key(), TypedValue.string(garbage), Cell.NEVER);

        assertThat(queues().queues()).isEmpty();
        assertThat(space().summary().largest()).hasSize(3).allMatch(key -> key.elements() == null);
    }

    @Test
    void keepsExactSumsOfLargePrefixesAmongVeryManySmallOnes() {
        for (int user = 0; user < 3 * PrefixCounts.MAX_SIZE; user++) {
            put(Key.of(CACHE, user + ":name"), TypedValue.string(new byte[1]), Cell.NEVER);
            put(Key.of(CACHE, "shop::cart:" + user + ":items"), TypedValue.string(new byte[1]), Cell.NEVER);
        }

        assertThat(space().summary().prefixes().subList(0, 2))
                .allMatch(prefix -> prefix.keys() == 3 * PrefixCounts.MAX_SIZE)
                .extracting(SpaceSummary.Prefix::text)
                .containsExactly("shop::", "shop::cart:");
    }

    private void assertBacklog(long length, long lag, long pending, @Nullable Long ageMillis) {
        assertThat(queues().queues())
                .singleElement()
                .extracting(QueueStatus::length, QueueStatus::lag, QueueStatus::pending, QueueStatus::oldestAgeMillis)
                .containsExactly(length, lag, pending, ageMillis);
    }

    /** Replaces a list, and returns its age a second later. */
    private long listAgeAfter(String... elements) {
        ElementList list = ElementList.empty(pages);
        Arrays.stream(elements).forEach(element -> list.push(new BinaryString(element.getBytes(UTF_8)), false));
        put(Key.of(CACHE, "list"), list.encode(), Cell.NEVER);
        shard.advance(1_000);
        return Objects.requireNonNull(queues().queues().getFirst().oldestAgeMillis());
    }

    private void putStream(String key, Consumer<EntryStream> changes) {
        EntryStream stream = EntryStream.empty(pages);
        stream.createGroup(GROUP, StreamId.MIN, 0);
        changes.accept(stream);
        put(Key.of(CACHE, key), stream.encode(), Cell.NEVER);
    }

    private void putStrings(int count) {
        for (int index = 0; index < count; index++) {
            put(Key.of(CACHE, "key" + index), TypedValue.string(new byte[1]), Cell.NEVER);
        }
    }

    private void put(Key key, TypedValue value, long expiresAtMillis) {
        Cell cell = new Cell.Live(new Version(shard.wallMillis() << 16, SELF), expiresAtMillis, value);
        survey.observer().changed(key, shard.cells.put(key, cell), cell);
    }

    private SpaceReport.Part space() {
        return await(survey.space(RING, SurveyPace.INTERACTIVE)).getFirst();
    }

    private QueueReport queues() {
        return await(survey.queues(RING, SurveyPace.INTERACTIVE));
    }

    private <T> T await(CompletableFuture<T> future) {
        while (!future.isDone()) {
            shard.runNext();
        }
        return future.join();
    }

    private static AtomicBackend unusedCluster() {
        return (AtomicBackend) Proxy.newProxyInstance(
                AtomicBackend.class.getClassLoader(),
                new Class<?>[] {AtomicBackend.class},
                (proxy, method, arguments) -> {
                    throw new AssertionError("all pages are inline");
                });
    }

    /** The event loop, clock and read-only storage of the shard. */
    private static final class Shard implements Loop, Clock, Storage {

        private record Task(long dueMillis, long order, Runnable action) {}

        private final NavigableMap<Key, Cell> cells = new TreeMap<>();
        private final PriorityQueue<Task> tasks =
                new PriorityQueue<>(Comparator.comparingLong(Task::dueMillis).thenComparingLong(Task::order));
        private long millis;
        private long order;
        private long scans;
        private long scanMillis;
        private long readMillis;
        private long overloadedScan;
        private int damagedSlot = -1;

        void runNext() {
            Task task = tasks.remove();
            millis = task.dueMillis();
            task.action().run();
        }

        void advance(long duration) {
            long end = millis + duration;
            while (!tasks.isEmpty() && tasks.element().dueMillis() <= end) {
                runNext();
            }
            millis = end;
        }

        @Override
        public boolean isCurrent() {
            return true;
        }

        @Override
        public Timers timers() {
            return (delay, action) -> {
                Task task = new Task(millis + delay.toMillis(), order++, action);
                tasks.add(task);
                return () -> tasks.remove(task);
            };
        }

        @Override
        public void execute(Runnable action) {
            timers().after(Duration.ZERO, action);
        }

        @Override
        public long monotonicNanos() {
            return millis * 1_000_000;
        }

        @Override
        public long wallMillis() {
            return START_MILLIS + millis;
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> callback) {
            timers().after(Duration.ofMillis(readMillis), () -> callback.accept(new ReadOutcome.Found(cells.get(key))));
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            if (++scans == overloadedScan) {
                callback.accept(new ScanOutcome.Refused(StorageFault.OVERLOADED, "overloaded"));
                return;
            }
            List<KeyedCell> page = (after == null ? cells : cells.tailMap(after, false))
                    .entrySet().stream()
                            .dropWhile(entry -> entry.getKey().slot() < firstSlot)
                            .takeWhile(entry -> entry.getKey().slot() <= lastSlot)
                            .limit(limit)
                            .map(entry -> new KeyedCell(entry.getKey(), entry.getValue()))
                            .toList();
            ScanOutcome outcome = firstSlot == damagedSlot
                    ? new ScanOutcome.Refused(StorageFault.DAMAGED, "damaged")
                    : new ScanOutcome.CellPage(page, page.size() == limit);
            timers().after(Duration.ofMillis(scanMillis), () -> callback.accept(outcome));
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            throw new AssertionError("a survey must not write");
        }

        @Override
        public void afterPendingWrites(Runnable callback) {
            callback.run();
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
            throw new AssertionError("a survey must not write");
        }
    }
}
