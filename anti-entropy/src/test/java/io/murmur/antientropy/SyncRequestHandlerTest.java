package io.murmur.antientropy;

import static io.murmur.antientropy.Rings.A;
import static io.murmur.antientropy.Rings.D;
import static io.murmur.antientropy.Rings.D_JOINS;
import static io.murmur.antientropy.Rings.key;
import static io.murmur.antientropy.SyncWorld.SETTINGS;
import static io.murmur.antientropy.SyncWorld.live;
import static io.murmur.antientropy.SyncWorld.tombstone;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how node a serves requests from node d, with a fake storage, clock and event loop. */
class SyncRequestHandlerTest {
    private static final SyncRequest.Selection ALL_CELLS = SyncRequest.Selection.all(1);

    /** A synchronous fake storage that can simulate pending writes. */
    private static final class FakeStorage implements Storage {
        final TreeMap<Key, Cell> stored = new TreeMap<>();
        final Deque<Runnable> unsettled = new ArrayDeque<>();
        final List<Integer> limits = new ArrayList<>();
        boolean isSettled = true;

        @Nullable
        StorageFault fault;

        @Override
        public void read(Key key, Consumer<ReadOutcome> callback) {
            callback.accept(
                    fault == null
                            ? new ReadOutcome.Found(stored.get(key))
                            : new ReadOutcome.Refused(fault, "injected"));
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            throw new AssertionError("unexpected write on the source");
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
            throw new AssertionError("unexpected promise on the source");
        }

        @Override
        public void afterPendingWrites(Runnable callback) {
            if (isSettled) {
                callback.run();
            } else {
                unsettled.add(callback);
            }
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            limits.add(limit);
            if (fault != null) {
                callback.accept(new ScanOutcome.Refused(fault, "injected"));
                return;
            }
            List<KeyedCell> page = stored.entrySet().stream()
                    .filter(entry ->
                            entry.getKey().slot() >= firstSlot && entry.getKey().slot() <= lastSlot)
                    .filter(entry -> after == null || entry.getKey().compareTo(after) > 0)
                    .limit(limit)
                    .map(entry -> new KeyedCell(entry.getKey(), entry.getValue()))
                    .toList();
            // Like real storage, report more data after any full page, even the last.
            callback.accept(new ScanOutcome.CellPage(page, page.size() == limit));
        }
    }

    private final int partition = Rings.partition(D_JOINS, D, 3);
    private final int firstSlot = D_JOINS.firstSlot(partition);
    private final int lastSlot = firstSlot + D_JOINS.slotsPerPartition() - 1;
    private final FakeStorage storage = new FakeStorage();
    private final PurgingTestStorage purging = new PurgingTestStorage(new FakeStorage());
    private final FakePromises promises = new FakePromises();
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<Message> sent = new ArrayList<>();
    private final List<NodeId> newerAt = new ArrayList<>();
    private Ring ring = D_JOINS;
    private long nanos = 1_000;
    private long lastId;
    private final RingSource rings = new RingSource() {
        @Override
        public Ring current() {
            return ring;
        }

        @Override
        public void fetchNewerFrom(NodeId node) {
            newerAt.add(node);
        }
    };
    private final SyncShard shard = new SyncShard(
            new SyncEnvironment(
                    A,
                    new Clock() {
                        @Override
                        public long monotonicNanos() {
                            return nanos;
                        }

                        @Override
                        public long wallMillis() {
                            return 5_000;
                        }
                    },
                    (delay, task) -> {
                        tasks.add(task);
                        return () -> tasks.remove(task);
                    },
                    (to, message) -> {
                        assertThat(to).isEqualTo(D);
                        sent.add(message);
                    },
                    new PeerCalls(0, rings, new Random(1)),
                    new RepairStorage(
                            storage,
                            purging,
                            new InMemoryWatermarks(),
                            purging.rebuild(),
                            purging.rebuild().bulkWrites(),
                            (cache, slot) -> null,
                            promises,
                            observer -> {}),
                    node -> true,
                    new Random(1),
                    rings),
            SETTINGS,
            (_, _) -> {});

    private void fill(int keys, int valueBytes) {
        for (int i = 0; i < keys; i++) {
            storage.stored.put(key(partition, i), i % 7 == 0 ? tombstone(i) : live(i, valueBytes));
        }
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.removeFirst().run();
        }
    }

    private void send(SyncRequest request) {
        shard.receive(D, request);
        runTasks();
    }

    private <R extends SyncReply> R expectReply(SyncRequest request, Class<R> kind) {
        sent.clear();
        send(request);
        assertThat(sent).hasSize(1).first().isInstanceOf(kind);
        R reply = kind.cast(sent.get(0));
        assertThat(reply.id()).isEqualTo(request.id());
        assertThat(reply.epoch()).isEqualTo(ring.epoch());
        return reply;
    }

    private <F extends Failure> void assertRejected(SyncRequest request, Class<F> reason) {
        assertThat(expectReply(request, SyncReply.Refused.class).failure()).isInstanceOf(reason);
    }

    private SyncRequest.NextEntries page(@Nullable Key after, int maxBytes) {
        return new SyncRequest.NextEntries(
                ++lastId,
                ring.ownershipEpoch(partition),
                nanos + 1_000,
                partition,
                ALL_CELLS,
                firstSlot,
                lastSlot,
                after,
                maxBytes);
    }

    private SyncRequest.SlotDigests slotDigests(long epoch) {
        return new SyncRequest.SlotDigests(++lastId, epoch, nanos + 1_000, partition, ALL_CELLS);
    }

    private SyncRequest.SlotVersions slotVersions(int slot, @Nullable Key after) {
        return new SyncRequest.SlotVersions(
                ++lastId,
                ring.ownershipEpoch(partition),
                nanos + 1_000,
                partition,
                ALL_CELLS,
                slot,
                0,
                List.of(),
                after);
    }

    private SyncRequest.Cells cells(List<Key> keys) {
        return new SyncRequest.Cells(++lastId, ring.ownershipEpoch(partition), nanos + 1_000, partition, keys);
    }

    // ---- pages

    @Test
    void pagesOfAnySizeHoldEachEntryOnceInOrder() {
        fill(300, 100);
        for (int maxBytes : new int[] {0, 1, 150, 500, 1_000, 4_096, 1 << 20}) {
            TreeMap<Key, Cell> received = new TreeMap<>();
            SyncReply.Entries entries;
            Key after = null;
            do {
                entries = expectReply(page(after, maxBytes), SyncReply.Entries.class);
                for (Storage.KeyedCell entry : entries.entries()) {
                    assertThat(received.put(entry.key(), entry.cell())).isNull();
                    assertThat(received.lastKey()).isEqualTo(entry.key());
                    after = entry.key();
                }
                if (entries.entries().size() > 1) {
                    assertThat(WireBytes.of(entries)).isLessThanOrEqualTo(Math.min(maxBytes, SETTINGS.pageBytes()));
                }
                assertThat(entries.entries()).isNotEmpty();
            } while (entries.more());
            assertThat(received).isEqualTo(storage.stored);
        }
    }

    @Test
    void returnsEmptyPageForEmptyPartition() {
        SyncReply.Entries entries = expectReply(page(null, 1_000), SyncReply.Entries.class);

        assertThat(entries.entries()).isEmpty();
        assertThat(entries.more()).isFalse();
    }

    @Test
    void pageContainsOnlyRequestedSlots() {
        fill(200, 10);
        int slot = key(partition, 3).slot();

        SyncReply.Entries entries = expectReply(
                new SyncRequest.NextEntries(
                        ++lastId,
                        ring.ownershipEpoch(partition),
                        nanos + 1,
                        partition,
                        ALL_CELLS,
                        slot,
                        slot,
                        null,
                        1 << 20),
                SyncReply.Entries.class);

        assertThat(entries.entries()).isNotEmpty().allMatch(entry -> entry.key().slot() == slot);
    }

    @Test
    void slotVersionsListEachKeyOnce() {
        fill(2_000, 10);
        int slot = key(partition, 3).slot();
        TreeMap<Key, Digest> received = new TreeMap<>();
        SyncReply.SlotVersionsReply versions;
        Key after = null;
        do {
            versions = expectReply(slotVersions(slot, after), SyncReply.SlotVersionsReply.class);
            for (SyncReply.KeyDigest one : versions.keys()) {
                assertThat(received.put(one.key(), one.digest())).isNull();
                after = one.key();
            }
            assertThat(WireBytes.of(versions)).isLessThanOrEqualTo(SETTINGS.pageBytes());
        } while (versions.more());

        TreeMap<Key, Digest> expected = new TreeMap<>();
        storage.stored.forEach((key, cell) -> {
            if (key.slot() == slot) {
                expected.put(key, Digest.of(cell));
            }
        });
        assertThat(received).isEqualTo(expected).hasSizeGreaterThan(100);
    }

    @Test
    void returnsRequestedCellsInPages() {
        fill(300, 100);
        List<Key> requested = new ArrayList<>(storage.stored.keySet()).subList(20, 220);
        requested = new ArrayList<>(requested);
        requested.add(key(partition, 5_000));
        requested.sort(null);
        List<Storage.KeyedCell> received = new ArrayList<>();
        SyncReply.Entries entries;
        List<Key> left = requested;
        do {
            entries = expectReply(cells(left), SyncReply.Entries.class);
            received.addAll(entries.entries());
            assertThat(WireBytes.of(entries)).isLessThanOrEqualTo(SETTINGS.pageBytes());
            Key last = received.get(received.size() - 1).key();
            left = left.stream().filter(key -> key.compareTo(last) > 0).toList();
        } while (entries.more());

        // The absent key is omitted.
        assertThat(received)
                .extracting(Storage.KeyedCell::key)
                .isEqualTo(new ArrayList<>(storage.stored.keySet()).subList(20, 220));
        assertThat(received).allMatch(entry -> entry.cell().equals(storage.stored.get(entry.key())));
    }

    @Test
    void slotDigestsCountTombstonesAndExpiredCells() {
        storage.stored.put(key(partition, 1), tombstone(1));
        storage.stored.put(key(partition, 2), SyncWorld.expired(2, 10));
        storage.stored.put(key(partition, 3), live(3, 10));

        List<SyncReply.SlotDigest> digests = expectReply(
                        slotDigests(ring.ownershipEpoch(partition)), SyncReply.SlotDigestsReply.class)
                .digests();

        assertThat(digests).hasSize(ring.slotsPerPartition());
        assertThat(digests.stream().mapToLong(SyncReply.SlotDigest::entries).sum())
                .isEqualTo(3);
        assertThat(digests.stream().mapToLong(SyncReply.SlotDigest::sum).sum())
                .isEqualTo(storage.stored.entrySet().stream()
                        .mapToLong(entry -> EntryHash.of(entry.getKey(), Digest.of(entry.getValue())))
                        .sum());
    }

    @Test
    void rejectsRequestIfOwnershipChangesWhileItIsServed() throws RingSteps.Refused {
        fill(10, 10);
        shard.receive(D, slotDigests(ring.ownershipEpoch(partition)));

        ring = RingSteps.start(ring, new RingChange.Abort(D));
        while (!tasks.isEmpty()) {
            tasks.removeFirst().run();
        }

        assertThat(sent).singleElement().isInstanceOf(SyncReply.Refused.class);
    }

    @Test
    void longScanYieldsToEventLoop() {
        fill(5_000, 10);
        shard.receive(D, slotDigests(ring.ownershipEpoch(partition)));
        int rounds = 0;
        while (!tasks.isEmpty()) {
            tasks.removeFirst().run();
            rounds++;
        }

        assertThat(sent).hasSize(1);
        assertThat(rounds).isGreaterThan(5);
        assertThat(storage.limits).isNotEmpty().allMatch(limit -> limit <= 1_024);
    }

    @Test
    void scanBatchesShrinkWhenValuesAreLarge() {
        for (int i = 0; i < 40; i++) {
            storage.stored.put(key(partition, i), live(i, 1 << 20));
        }
        send(slotDigests(ring.ownershipEpoch(partition)));

        assertThat(storage.limits.subList(1, storage.limits.size()))
                .isNotEmpty()
                .allMatch(limit -> limit == 1);
    }

    // ---- key listings

    private SyncRequest.Heads heads(String cache, @Nullable Key after, int limit) {
        return heads(cache, after, limit, 0);
    }

    private SyncRequest.Heads heads(String cache, @Nullable Key after, int limit, long changedSinceMillis) {
        return new SyncRequest.Heads(
                ++lastId,
                ring.ownershipEpoch(partition),
                Long.MAX_VALUE,
                List.of(partition),
                cache,
                firstSlot,
                lastSlot,
                after,
                limit,
                changedSinceMillis,
                null,
                KeyKind.ENTRY,
                0);
    }

    private SyncReply.HeadsReply headsOf(SyncRequest.Heads request) {
        sent.clear();
        send(request);
        runTasks();
        return (SyncReply.HeadsReply) sent.get(0);
    }

    @Test
    void listsKeysInOrderWithMetadataOnly() {
        Key one = key(partition, 1);
        Key two = key(partition, 2);
        Key three = key(partition, 3);
        storage.stored.put(one, live(1, 1));
        storage.stored.put(two, tombstone(2));
        storage.stored.put(three, new Cell.Live(live(3, 3).version(), 77, TypedValue.string(new byte[9])));
        List<Key> inOrder = List.copyOf(storage.stored.keySet());

        SyncReply.HeadsReply all = headsOf(heads(one.cache(), null, 10));

        assertThat(all.more()).isFalse();
        assertThat(all.heads()).extracting(SyncReply.Head::key).isEqualTo(inOrder);
        assertThat(all.heads())
                .contains(
                        new SyncReply.Head(one, storage.stored.get(one).version(), Cell.NEVER, false),
                        new SyncReply.Head(two, storage.stored.get(two).version(), 0, false),
                        new SyncReply.Head(three, storage.stored.get(three).version(), 77, false));

        SyncReply.HeadsReply first = headsOf(heads(one.cache(), null, 2));
        assertThat(first.heads()).extracting(SyncReply.Head::key).isEqualTo(inOrder.subList(0, 2));
        assertThat(first.more()).isTrue();

        SyncReply.HeadsReply rest = headsOf(heads(one.cache(), inOrder.get(1), 2));
        assertThat(rest.heads()).extracting(SyncReply.Head::key).isEqualTo(inOrder.subList(2, 3));
        assertThat(rest.more()).isFalse();

        assertThat(headsOf(heads("another", null, 10)).heads()).isEmpty();
    }

    @Test
    void listsScriptsWithoutReadingAllEntries() {
        String cache = key(partition, 1).cache();
        Key script = Key.inSlot(cache, KeyKind.SCRIPT, firstSlot, "");
        storage.stored.put(script, live(1, 1));
        storage.stored.put(Key.inSlot(cache, KeyKind.DECISION, firstSlot, "decision"), live(1, 1));
        for (int i = 0; i < 1000; i++) {
            storage.stored.put(Key.inSlot(cache, KeyKind.ENTRY, firstSlot, "entry" + i), live(1, 1));
        }
        long epoch = ring.ownershipEpoch(partition);

        SyncReply.HeadsReply reply = headsOf(new SyncRequest.Heads(
                1,
                epoch,
                Long.MAX_VALUE,
                List.of(partition),
                cache,
                firstSlot,
                lastSlot,
                null,
                10,
                0,
                null,
                KeyKind.SCRIPT,
                0));

        assertThat(reply.heads()).extracting(SyncReply.Head::key).containsExactly(script);
        assertThat(storage.limits).hasSize(2);
    }

    @Test
    void listsKeysWrittenOrExpiredSinceGivenTime() {
        Key old = key(partition, 1);
        Key expired = key(partition, 2);
        Key written = key(partition, 3);
        storage.stored.put(old, live(1, 1));
        storage.stored.put(expired, new Cell.Live(live(2, 2).version(), 5_000, TypedValue.string(new byte[9])));
        storage.stored.put(
                written,
                new Cell.Tombstone(
                        new Version(5_000L << 16, live(1, 1).version().node())));

        assertThat(headsOf(heads(old.cache(), null, 10, 5_000)).heads())
                .extracting(SyncReply.Head::key)
                .containsExactlyInAnyOrder(expired, written);
        assertThat(headsOf(heads(old.cache(), null, 10, 5_001)).heads()).isEmpty();
    }

    @Test
    void evictionPreservesLastChangeTime() {
        Key evicted = key(partition, 1);
        Version written = new Version(5_000L << 16, live(1, 1).version().node());
        storage.stored.put(
                evicted,
                new Cell.Live(written.later(1_000), Cell.evictionTombstoneExpiry(written), TypedValue.EVICTED));

        assertThat(headsOf(heads(evicted.cache(), null, 10, 5_000)).heads()).hasSize(1);
        assertThat(headsOf(heads(evicted.cache(), null, 10, 5_001)).heads()).isEmpty();
    }

    // ---- admission

    @Test
    void waitsForPendingWritesBeforeReading() {
        for (SyncRequest request : List.of(
                page(null, 1_000),
                slotDigests(ring.ownershipEpoch(partition)),
                slotVersions(key(partition, 1).slot(), null),
                cells(List.of(key(partition, 1))),
                heads("cache", null, 10))) {
            storage.stored.clear();
            storage.isSettled = false;
            sent.clear();
            send(request);
            assertThat(sent).isEmpty();
            assertThat(shard.statistics().get(SyncCounter.SERVING)).isEqualTo(1);

            storage.stored.put(key(partition, 1), live(1, 1));
            storage.unsettled.removeFirst().run();
            runTasks();

            assertThat(sent).hasSize(1);
            long found = switch ((SyncReply) sent.get(0)) {
                case SyncReply.Entries m -> m.entries().size();
                case SyncReply.SlotVersionsReply m -> m.keys().size();
                case SyncReply.SlotDigestsReply m ->
                    m.digests().stream()
                            .mapToLong(SyncReply.SlotDigest::entries)
                            .sum();
                case SyncReply.LeafDigestsReply m ->
                    m.digests().stream()
                            .mapToLong(SyncReply.SlotDigest::entries)
                            .sum();
                case SyncReply.KeysCounted ignored -> 1;
                case SyncReply.HeadsReply m -> m.heads().size();
                case SyncReply.RootsReply m -> throw new AssertionError(m);
                case SyncReply.PushAck m -> throw new AssertionError(m);
                case SyncReply.Purged m -> throw new AssertionError(m);
                case SyncReply.Refused m -> throw new AssertionError(m);
            };
            assertThat(found).isEqualTo(1);
        }
    }

    @Test
    void rejectsOlderEpoch() {
        assertRejected(slotDigests(ring.ownershipEpoch(partition) - 1), Failure.StaleRing.class);
        assertThat(newerAt).isEmpty();
    }

    @Test
    void parksNewerEpochRequestUntilDeadline() {
        ring = Rings.THREE;
        SyncRequest brief = new SyncRequest.SlotDigests(++lastId, D_JOINS.epoch(), nanos + 500, partition, ALL_CELLS);
        SyncRequest longer =
                new SyncRequest.SlotDigests(++lastId, D_JOINS.epoch(), nanos + 5_000, partition, ALL_CELLS);
        send(brief);
        send(longer);
        assertThat(sent).isEmpty();
        assertThat(newerAt).containsExactly(D, D);
        assertThat(shard.statistics().get(SyncCounter.SERVING)).isEqualTo(2);

        nanos += 1_000;
        assertThat(shard.statistics().get(SyncCounter.SERVING)).isEqualTo(1);
        shard.ringChanged();
        assertThat(sent).isEmpty();
        ring = D_JOINS;
        shard.ringChanged();
        runTasks();

        assertThat(sent).hasSize(1).first().extracting(Message::id).isEqualTo(longer.id());
        assertThat(shard.statistics().get(SyncCounter.SERVING)).isZero();
    }

    @Test
    void limitsParkedRequests() {
        ring = Rings.THREE;
        for (int i = 0; i < SETTINGS.maxParked(); i++) {
            send(slotDigests(D_JOINS.epoch()));
        }
        assertThat(sent).isEmpty();

        assertRejected(slotDigests(D_JOINS.epoch()), Failure.Overloaded.class);
    }

    private void assertWaitsForVote(SyncRequest request) {
        sent.clear();
        send(request);
        assertThat(sent).isEmpty();

        promises.afterVotes.removeFirst().run();
        runTasks();

        assertThat(sent).singleElement().isNotInstanceOf(SyncReply.Refused.class);
    }

    @Test
    void waitsForOpenVotesOfRequestedPartition() {
        promises.openVoteSlot = lastSlot;
        assertWaitsForVote(slotDigests(ring.ownershipEpoch(partition)));
        assertWaitsForVote(heads("cache", null, 10));

        promises.openVoteSlot = (lastSlot + 1) % Slots.COUNT;
        expectReply(heads("cache", null, 10), SyncReply.HeadsReply.class);
    }

    @Test
    void expiredWaitsForAVoteDoNotBlockOtherRequests() {
        promises.openVoteSlot = lastSlot;
        for (int i = 0; i < SETTINGS.maxServed(); i++) {
            send(slotDigests(ring.ownershipEpoch(partition)));
        }
        assertRejected(page(null, 1_000), Failure.Overloaded.class);

        nanos += 1_000;

        expectReply(page(null, 1_000), SyncReply.Entries.class);
        sent.clear();
        promises.afterVotes.forEach(Runnable::run);
        runTasks();
        assertThat(sent).isEmpty();
        assertThat(shard.statistics().get(SyncCounter.SERVING)).isZero();
    }

    @Test
    void copyOfPartitionWaitsUntilCommitsAreForgotten() {
        promises.rememberedVoteSlot = firstSlot;

        assertWaitsForVote(slotDigests(ring.ownershipEpoch(partition)));
        expectReply(heads("cache", null, 10), SyncReply.HeadsReply.class);
    }

    @Test
    void limitsConcurrentRequests() {
        storage.isSettled = false;
        for (int i = 0; i < SETTINGS.maxServed(); i++) {
            send(page(null, 1_000));
        }
        assertThat(sent).isEmpty();

        assertRejected(page(null, 1_000), Failure.Overloaded.class);

        while (!storage.unsettled.isEmpty()) {
            storage.unsettled.removeFirst().run();
        }
        storage.isSettled = true;
        runTasks();
        expectReply(page(null, 1_000), SyncReply.Entries.class);
        assertThat(shard.statistics().get(SyncCounter.SERVING)).isZero();
    }

    @Test
    void dropsExpiredRequests() {
        fill(1_000, 10);
        shard.receive(D, slotDigests(ring.ownershipEpoch(partition)));
        tasks.removeFirst().run();

        nanos += 1_000;
        runTasks();
        send(new SyncRequest.SlotDigests(++lastId, ring.ownershipEpoch(partition), nanos, partition, ALL_CELLS));

        assertThat(sent).isEmpty();
        assertThat(shard.statistics().get(SyncCounter.SERVING)).isZero();
        assertThat(shard.statistics().get(SyncCounter.REQUESTS_EXPIRED)).isEqualTo(2);
    }

    @Test
    void rejectsRequestForUnownedPartition() {
        ring = Rings.start(Rings.FOUR, new RingChange.Relocate(A, "there", 1));
        int notOwned = 0;
        while (ring.isOwner(A, notOwned, 3)) {
            notOwned++;
        }

        assertRejected(
                new SyncRequest.SlotDigests(++lastId, ring.ownershipEpoch(notOwned), nanos + 1, notOwned, ALL_CELLS),
                Failure.StaleRing.class);
    }

    @Test
    void slotsAndKeysOfOtherPartitionsAreBadRequests() {
        long since = ring.ownershipEpoch(partition);
        Key stray = key(Rings.partition(D_JOINS, D, 9), 1);
        long deadline = nanos + 1_000;

        assertRejected(
                new SyncRequest.NextEntries(
                        ++lastId, since, deadline, partition, ALL_CELLS, firstSlot, lastSlot + 1, null, 1),
                Failure.BadRequest.class);
        assertRejected(
                new SyncRequest.NextEntries(
                        ++lastId, since, deadline, partition, ALL_CELLS, firstSlot - 1, lastSlot, null, 1),
                Failure.BadRequest.class);
        assertRejected(
                new SyncRequest.NextEntries(
                        ++lastId, since, deadline, partition, ALL_CELLS, lastSlot, firstSlot, null, 1),
                Failure.BadRequest.class);
        assertRejected(slotVersions(lastSlot + 1, null), Failure.BadRequest.class);
        assertRejected(cells(List.of(stray)), Failure.BadRequest.class);
        assertRejected(
                new SyncRequest.SlotDigests(++lastId, since, deadline, ring.partitions(), ALL_CELLS),
                Failure.BadRequest.class);
    }

    @Test
    void mapsStorageFaultsToSpecificFailures() {
        storage.fault = Storage.StorageFault.DAMAGED;
        assertRejected(page(null, 1), Failure.StorageFailed.class);
        assertRejected(cells(List.of(key(partition, 1))), Failure.StorageFailed.class);

        storage.fault = Storage.StorageFault.OVERLOADED;
        assertRejected(slotDigests(ring.ownershipEpoch(partition)), Failure.Overloaded.class);
        assertRejected(slotVersions(firstSlot, null), Failure.Overloaded.class);
        assertThat(shard.statistics().get(SyncCounter.SERVING)).isZero();
    }

    @Test
    void duplicateRequestGetsSameReply() {
        fill(5, 5);
        SyncRequest request = page(null, 1_000);
        send(request);
        send(request);

        assertThat(sent).hasSize(2);
        assertThat(sent.get(0)).isEqualTo(sent.get(1));
    }
}
