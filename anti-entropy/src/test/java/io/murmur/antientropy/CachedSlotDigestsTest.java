package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Storage;
import io.murmur.cluster.message.SyncReply.SlotDigest;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks cached slot digests against recomputed ones while writes interleave with scans. */
class CachedSlotDigestsTest {

    private static final Ring RING = Rings.THREE;

    private Map<String, Integer> caches = Map.of("cache", 3, "other", 2);
    private final ReplicationFactors replicas = new ReplicationFactors(() -> caches);
    private final int partition = 5;
    private final int firstSlot = RING.firstSlot(partition);
    private final int lastSlot = firstSlot + RING.slotsPerPartition() - 1;
    private final TreeMap<Key, Cell> cells = new TreeMap<>();
    private final List<Runnable> pendingTasks = new ArrayList<>();
    private Random random = new Random(1);
    private int maxEntries = 3;
    private int scans;
    private final CachedSlotDigests cachedDigests =
            new CachedSlotDigests(new SteppedScan(this::scan, pendingTasks::add), replicas);

    private void scan(int first, int last, @Nullable Key after, int limit, Consumer<Storage.ScanOutcome> callback) {
        scans++;
        // Like real storage, complete asynchronously and include the writes made in the meantime.
        pendingTasks.add(() -> {
            List<Storage.KeyedCell> page = (after == null ? cells : cells.tailMap(after, false))
                    .entrySet().stream()
                            .filter(entry -> entry.getKey().slot() >= first
                                    && entry.getKey().slot() <= last)
                            .limit(Math.min(limit, maxEntries))
                            .map(entry -> new Storage.KeyedCell(entry.getKey(), entry.getValue()))
                            .toList();
            callback.accept(new Storage.ScanOutcome.CellPage(page, page.size() == Math.min(limit, maxEntries)));
        });
    }

    private List<SlotDigest> sums(int minReplicas) {
        List<SlotDigest> sums = new ArrayList<>(Collections.nCopies(RING.slotsPerPartition(), SlotDigest.EMPTY));
        cells.forEach((key, cell) -> {
            int place = key.slot() - firstSlot;
            if (place >= 0 && place < sums.size() && replicas.of(key.cache()) >= minReplicas) {
                sums.set(place, Digests.plus(sums.get(place), Digests.of(new Storage.KeyedCell(key, cell))));
            }
        });
        return sums;
    }

    private List<List<SlotDigest>> query(int minReplicas) {
        List<List<SlotDigest>> results = new ArrayList<>();
        cachedDigests.of(firstSlot, lastSlot, minReplicas, () -> true, summary -> {
            if (summary instanceof SlotDigestProvider.Result.Computed are) {
                results.add(are.digests());
            }
        });
        return results;
    }

    private void change() {
        Key key = Rings.key(partition, random.nextInt(60));
        Cell cell = SyncWorld.any(random, 20);
        Cell previous = cells.get(key);
        if (previous != null && Cell.compare(previous, cell) >= 0) {
            return;
        }
        cells.put(key, cell);
        if (random.nextInt(4) == 0) {
            cachedDigests.overwritten(key, cell, false);
        } else {
            cachedDigests.changed(key, previous, cell);
        }
    }

    private void purge() {
        long purgeBoundary = random.nextInt(2);
        int slot = firstSlot + random.nextInt(16);
        cells.entrySet()
                .removeIf(entry ->
                        entry.getKey().slot() == slot && PurgeBoundaries.isPurgeable(entry.getValue(), purgeBoundary));
        cachedDigests.changed(slot, slot);
    }

    private void runOneTask() {
        if (!pendingTasks.isEmpty()) {
            pendingTasks.remove(random.nextInt(pendingTasks.size())).run();
        }
    }

    private void runAllTasks() {
        while (!pendingTasks.isEmpty()) {
            runOneTask();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void cachedDigestsMatchStoredData(long seed) {
        random = new Random(seed);
        for (int step = 0; step < 3_000; step++) {
            switch (random.nextInt(12)) {
                case 0 -> query(1 + random.nextInt(3));
                case 1 -> purge();
                case 2, 3, 4, 5 -> runOneTask();
                default -> change();
            }
        }
        runAllTasks();
        for (int minFactor = 1; minFactor <= 3; minFactor++) {
            List<List<SlotDigest>> results = query(minFactor);
            runAllTasks();
            assertThat(results).containsExactly(sums(minFactor));
        }
    }

    @Test
    void resultIncludesAllEarlierWrites() {
        for (int i = 0; i < 200; i++) {
            change();
        }
        List<SlotDigest> before = sums(1);
        List<List<SlotDigest>> results = query(1);
        Key key = cells.firstKey();
        while (!pendingTasks.isEmpty()) {
            runOneTask();
            // The query must complete even if a slot is invalidated continuously.
            cachedDigests.overwritten(key, Objects.requireNonNull(cells.get(key)), false);
        }
        assertThat(results).containsExactly(before);
        assertThat(cachedDigests.knownSlots()).isEqualTo(15);
    }

    @Test
    void recomputesWhenReplicationFactorChanges() {
        for (int i = 0; i < 200; i++) {
            change();
        }
        query(1);
        runAllTasks();
        List<List<SlotDigest>> inFlight = query(2);
        runOneTask();

        caches = Map.of("cache", 3, "other", 1, "third", 2);
        assertThat(replicas.refresh()).isTrue();
        cachedDigests.invalidateAll();
        runAllTasks();

        assertThat(inFlight).hasSize(1);
        for (int minFactor = 1; minFactor <= 3; minFactor++) {
            List<List<SlotDigest>> results = query(minFactor);
            runAllTasks();
            assertThat(results).containsExactly(sums(minFactor));
        }
    }

    @Test
    void newCacheWithSameFactorKeepsDigests() {
        caches = Map.of("cache", 3, "other", 2, "third", 3);

        assertThat(replicas.refresh()).isFalse();
        assertThat(replicas.cachesWith(3)).containsExactlyInAnyOrder("cache", "third");
    }

    @Test
    void cachedDigestsNeedNoScan() {
        for (int i = 0; i < 200; i++) {
            change();
        }
        query(1);
        runAllTasks();
        int before = scans;
        for (int i = 0; i < 200; i++) {
            Key key = Rings.key(partition, i);
            Cell cell = SyncWorld.live(10_000 + i, 5);
            cachedDigests.changed(key, cells.put(key, cell), cell);
        }
        assertThat(query(3)).containsExactly(sums(3));
        assertThat(query(1)).containsExactly(sums(1));
        assertThat(scans).isEqualTo(before);
    }
}
