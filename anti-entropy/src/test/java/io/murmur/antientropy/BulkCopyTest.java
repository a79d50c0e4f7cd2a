package io.murmur.antientropy;

import static io.murmur.antientropy.Rings.A;
import static io.murmur.antientropy.Rings.B;
import static io.murmur.antientropy.Rings.C;
import static io.murmur.antientropy.Rings.D;
import static io.murmur.antientropy.Rings.D_JOINS;
import static io.murmur.antientropy.Rings.key;
import static io.murmur.antientropy.SyncWorld.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.antientropy.SyncWorld.Running;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.SyncRequest;
import io.murmur.spi.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the catch-up of a node that lacks a partition. Node d reads node c first. */
class BulkCopyTest {

    private static final int KEYS = 800;
    private static final long BOUNDARY_MILLIS = 1_000;

    private final int partition = Rings.partition(D_JOINS, D, 3);
    private final SyncWorld sync = new SyncWorld(1, D_JOINS);
    private final Map<NodeId, Integer> scannedEntries = new HashMap<>();

    /** Writes the same cells to nodes a, b and c. One is in the first slot, which an empty node samples. */
    private void fill(int into) {
        Key inFirstSlot = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> Key.of("cache", "k" + i))
                .filter(key -> key.slot() == D_JOINS.firstSlot(into))
                .findFirst()
                .orElseThrow();
        for (NodeId owner : List.of(A, B, C)) {
            for (int i = 0; i < KEYS; i++) {
                sync.write(owner, i == 0 ? inFirstSlot : key(into, i), writtenAt(2 * BOUNDARY_MILLIS + i));
            }
        }
        sync.awaitWrites();
    }

    private static Cell writtenAt(long wallMillis) {
        return live(wallMillis << 16, 300);
    }

    private void countScannedEntries() {
        sync.storageWrapper = (id, storage) -> new SyncMutants.Forwarding(storage) {
            @Override
            public void scan(
                    int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
                super.scan(firstSlot, lastSlot, after, limit, outcome -> {
                    scannedEntries.merge(
                            id, ((ScanOutcome.CellPage) outcome).entries().size(), Integer::sum);
                    callback.accept(outcome);
                });
            }

            @Override
            public void scanSince(
                    long sinceMillis,
                    int firstSlot,
                    int lastSlot,
                    @Nullable Key after,
                    int limit,
                    Consumer<Storage.ScanOutcome> callback) {
                (sinceMillis == 0 ? this : storage).scan(firstSlot, lastSlot, after, limit, callback);
            }
        };
        for (NodeId node : Rings.ALL) {
            sync.world.kill(node);
            sync.world.start(node);
        }
    }

    private void raiseBoundary(NodeId node) {
        sync.storage(node).raise(D_JOINS.firstSlot(partition), D_JOINS.lastSlot(partition), BOUNDARY_MILLIS, () -> {});
        sync.awaitWrites();
    }

    @Test
    void hashesEachFurtherSourceOnceAndNothingElse() {
        countScannedEntries();
        fill(partition);
        List.of(A, B, C).forEach(this::raiseBoundary);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).hasSize(KEYS).isEqualTo(sync.mergeOf(partition, A, B, C));
        assertThat(sync.sent(D, C, SyncRequest.SlotDigests.class))
                .isNotEmpty()
                .allMatch(request -> request.selection().sinceMillis() > 0);
        assertThat(scannedEntries).containsEntry(A, KEYS).containsEntry(B, KEYS).containsEntry(D, 0);
    }

    @Test
    void fetchesWritesThatOnlyOneFurtherSourceHas() {
        fill(partition);
        sync.write(A, key(partition, 1_000), writtenAt(5_000));
        sync.write(B, key(partition, 7), writtenAt(5_001));
        sync.awaitWrites();

        sync.catchUp(D, partition);
        sync.world.crash(D);
        sync.world.start(D);

        assertThat(sync.storedCells(D, partition))
                .hasSize(KEYS + 1)
                .containsEntry(key(partition, 1_000), writtenAt(5_000))
                .containsEntry(key(partition, 7), writtenAt(5_001));
    }

    @Test
    void reportsEachCellToPaxosAcceptorAfterInheritingPromises() {
        fill(partition);
        sync.promises(C).timestamp = 70;
        Running running = sync.startCatchUp(D, partition);

        sync.await(() -> !sync.promises(D).writing.isEmpty(), Duration.ofMinutes(1));
        assertThat(sync.promises(D).floors).hasSize(1);
        assertThat(sync.promises(D).written).isEmpty();

        sync.caughtUp(running, Duration.ofMinutes(1));
        assertThat(sync.promises(D).writing).hasSize(KEYS).isEqualTo(sync.promises(D).written);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletesStaleLocalCellWhicheverSourceHasTheBoundary(boolean isFirstSource) {
        fill(partition);
        Key stale = key(partition, 1_000);
        sync.write(D, stale, live(5, 1));
        raiseBoundary(isFirstSource ? C : B);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).hasSize(KEYS).doesNotContainKey(stale);
    }

    @Test
    void fetchesTwoPartitionsAtATime() {
        List<Integer> partitions = IntStream.range(0, 5)
                .mapToObj(which -> Rings.partition(D_JOINS, D, which))
                .toList();
        partitions.forEach(this::fill);

        List<Running> all =
                partitions.stream().map(one -> sync.startCatchUp(D, one)).toList();
        all.forEach(running -> sync.caughtUp(running, Duration.ofMinutes(1)));

        List<Integer> pages = new ArrayList<>();
        sync.sent(D, C, SyncRequest.NextEntries.class).forEach(request -> pages.add(request.partition()));
        Set<Integer> open = new HashSet<>();
        int maxOpen = 0;
        for (int index = 0; index < pages.size(); index++) {
            open.add(pages.get(index));
            maxOpen = Math.max(maxOpen, open.size());
            if (pages.lastIndexOf(pages.get(index)) == index) {
                open.remove(pages.get(index));
            }
        }
        assertThat(maxOpen).isEqualTo(2);
        partitions.forEach(one -> assertThat(sync.storedCells(D, one)).hasSize(KEYS));
    }

    @Test
    void cancelledCopiesGiveUpTheirTurns() {
        List<Integer> partitions = IntStream.range(0, 4)
                .mapToObj(which -> Rings.partition(D_JOINS, D, which))
                .toList();
        partitions.forEach(this::fill);
        List<Running> cancelled = partitions.subList(0, 3).stream()
                .map(one -> sync.startCatchUp(D, one))
                .toList();
        sync.await(() -> sync.sent(D, C, SyncRequest.NextEntries.class).size() > 20, Duration.ofMinutes(1));

        cancelled.forEach(running -> running.handle().cancel());

        assertThat(sync.catchUp(D, partitions.getLast()).entriesReceived()).isEqualTo(KEYS);
    }
}
