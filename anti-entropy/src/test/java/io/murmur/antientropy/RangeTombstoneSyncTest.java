package io.murmur.antientropy;

import static io.murmur.antientropy.Rings.A;
import static io.murmur.antientropy.Rings.D;
import static io.murmur.antientropy.Rings.D_JOINS;
import static io.murmur.antientropy.Rings.THREE;
import static io.murmur.antientropy.SyncWorld.SETTINGS;
import static io.murmur.antientropy.SyncWorld.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.antientropy.SyncWorld.Sent;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.spi.Storage.KeyedCell;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that replicas exchange range tombstones before they compare cells. */
class RangeTombstoneSyncTest {

    private final int partition = Rings.partition(D_JOINS, D, 3);
    private final List<NodeId> owners = THREE.owners(partition);
    private final int firstSlot = THREE.firstSlot(partition);
    private final Key rangeTombstone =
            RangeTombstone.key("cache", firstSlot, firstSlot + THREE.slotsPerPartition() - 1);
    private final SyncWorld sync = new SyncWorld(1, THREE, settings(), SyncWorld.SyncMutant.NONE);

    /** Returns settings that define the caches used by these tests. */
    private static SyncSettings settings() {
        return new SyncSettings(
                0,
                1,
                SETTINGS.bytesPerSecond(),
                SETTINGS.pageBytes(),
                SETTINGS.requestTimeout(),
                SETTINGS.minBackoff(),
                SETTINGS.maxBackoff(),
                SETTINGS.maxServed(),
                SETTINGS.maxParked(),
                SETTINGS.roundInterval(),
                SETTINGS.purgeAfter(),
                () -> Map.of("cache", 3, "other", 3));
    }

    private long nowMillis() {
        return Objects.requireNonNull(sync.environment.get(A)).clock().wallMillis();
    }

    private static Cell markAt(long wallMillis) {
        return RangeTombstone.cell(new Version(wallMillis << 16, A));
    }

    private List<Key> keys() {
        return IntStream.range(1, 60)
                .mapToObj(number -> Rings.key(partition, number))
                .toList();
    }

    /** Returns the keys of the transferred cells, grouped by message. */
    private List<List<Key>> sentCells() {
        List<List<Key>> sent = new ArrayList<>();
        for (Sent one : sync.sent) {
            List<KeyedCell> entries = one.message() instanceof SyncReply.Entries page
                    ? page.entries()
                    : one.message() instanceof SyncRequest.Push push ? push.entries() : List.of();
            if (!entries.isEmpty()) {
                sent.add(entries.stream().map(KeyedCell::key).toList());
            }
        }
        return sent;
    }

    @Test
    void repairTransfersRangeTombstoneFirst() {
        sync.write(owners.get(1), rangeTombstone, markAt(nowMillis()));
        keys().forEach(key -> sync.write(owners.get(2), key, live(5, 10)));
        sync.awaitWrites();
        List<RepairOutcome> outcomes = new ArrayList<>();

        sync.shard(owners.get(0)).repair(List.of(partition), false, outcomes::add);
        sync.await(() -> !outcomes.isEmpty(), Duration.ofMinutes(5));

        assertThat(owners).allMatch(owner -> sync.storedCells(owner, partition).containsKey(rangeTombstone));
        List<List<Key>> cells = sentCells();
        assertThat(cells.get(0)).containsExactly(rangeTombstone);
        assertThat(cells.get(1)).containsExactly(rangeTombstone);
    }

    @Test
    void catchUpTransfersRangeTombstoneFirst() {
        owners.forEach(owner -> sync.write(owner, rangeTombstone, markAt(nowMillis())));
        owners.forEach(owner -> keys().forEach(key -> sync.write(owner, key, live(5, 10))));
        sync.awaitWrites();
        sync.adoptAll(D_JOINS);

        sync.catchUp(D, partition);

        assertThat(sentCells().get(0)).containsExactly(rangeTombstone);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.storedCells(owners.get(0), partition));
    }

    @Test
    void catchUpFetchesMarkThatReachesSourcesDuringTransfer() {
        owners.forEach(owner -> keys().forEach(key -> sync.write(owner, key, live(5, 1_000))));
        sync.awaitWrites();
        sync.adoptAll(D_JOINS);
        SyncWorld.Running running = sync.startCatchUp(D, partition);
        sync.await(() -> sentCells().size() > 1, Duration.ofMinutes(1));

        sync.write(sync.sent.getFirst().to(), rangeTombstone, RangeTombstone.evicting(5));
        sync.caughtUp(running, Duration.ofMinutes(1));

        assertThat(sync.storedCells(D, partition)).containsKey(rangeTombstone);
    }

    @Test
    void keepsLocalOnlyEvictionMarkOlderThanPurgeBoundary() {
        sync.write(D, rangeTombstone, RangeTombstone.evicting(5));
        owners.forEach(owner ->
                sync.storage(owner).raise(firstSlot, firstSlot + THREE.slotsPerPartition() - 1, nowMillis(), () -> {}));
        sync.awaitWrites();
        sync.adoptAll(D_JOINS);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).containsEntry(rangeTombstone, RangeTombstone.evicting(5));
    }

    /** Without the range tombstone, a new cache of the same name would show the entries of the dropped one. */
    @Test
    void catchUpKeepsOldMarkOfDroppedCache() {
        int lastSlot = RangeTombstone.lastSlot(rangeTombstone);
        Key dropped = RangeTombstone.key("dropped", firstSlot, lastSlot);
        Cell cell = markAt(nowMillis() - 5_000);
        owners.forEach(owner -> sync.write(owner, dropped, cell));
        sync.awaitWrites();
        owners.forEach(owner -> sync.storage(owner).raise(firstSlot, lastSlot, nowMillis(), () -> {}));
        sync.awaitWrites();
        sync.adoptAll(D_JOINS);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).containsEntry(dropped, cell);
    }

    /** A failed clear that reached only a previous owner must not hide the current replicas' data. */
    @Test
    void deletesLocalOnlyRangeTombstoneOlderThanPurgeBoundary() {
        sync.write(D, rangeTombstone, markAt(nowMillis() - 5_000));
        owners.forEach(owner -> sync.write(owner, keys().get(0), live(5, 10)));
        sync.awaitWrites();
        owners.forEach(owner ->
                sync.storage(owner).raise(firstSlot, firstSlot + THREE.slotsPerPartition() - 1, nowMillis(), () -> {}));
        sync.awaitWrites();
        sync.adoptAll(D_JOINS);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition))
                .doesNotContainKey(rangeTombstone)
                .containsKey(keys().get(0));
    }
}
