package io.murmur.antientropy;

import static io.murmur.antientropy.Rings.A;
import static io.murmur.antientropy.Rings.D;
import static io.murmur.antientropy.Rings.D_JOINS;
import static io.murmur.antientropy.Rings.THREE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaVoteTest {

    private static final long BOUNDARY_MILLIS = 1_000;
    private static final Version OLD = new Version(500L << 16, A);
    private static final Cell RIGHT = cell(1);
    private static final Cell WRONG = cell(9);

    private final int partition = Rings.partition(D_JOINS, D, 3);
    private final List<NodeId> owners = THREE.owners(partition);
    private final Key key = Rings.key(partition, 1);
    private final SyncWorld sync = new SyncWorld(
            1,
            THREE,
            new SyncSettings(
                    0,
                    1,
                    SyncWorld.SETTINGS.bytesPerSecond(),
                    SyncWorld.SETTINGS.pageBytes(),
                    Duration.ofSeconds(30),
                    SyncWorld.SETTINGS.minBackoff(),
                    SyncWorld.SETTINGS.maxBackoff(),
                    SyncWorld.SETTINGS.maxServed(),
                    SyncWorld.SETTINGS.maxParked(),
                    SyncWorld.SETTINGS.roundInterval(),
                    SyncWorld.SETTINGS.purgeAfter(),
                    SyncWorld.SETTINGS.replicas()),
            SyncWorld.SyncMutant.NONE);

    private static Cell cell(int value) {
        return new Cell.Live(OLD, Cell.NEVER, TypedValue.string(new byte[] {(byte) value}));
    }

    private void writeExceptOn(int index, Key written, Cell cell) {
        owners.stream()
                .filter(owner -> owners.indexOf(owner) != index)
                .forEach(owner -> sync.write(owner, written, cell));
    }

    private void raiseBoundaries() {
        owners.forEach(owner -> sync.storage(owner)
                .raise(THREE.firstSlot(partition), THREE.lastSlot(partition), BOUNDARY_MILLIS, () -> {}));
        sync.awaitWrites();
    }

    private List<RepairOutcome> startRepair() {
        List<RepairOutcome> outcomes = new ArrayList<>();
        sync.shard(owners.getFirst()).repair(List.of(partition), true, outcomes::add);
        return outcomes;
    }

    private RepairOutcome await(List<RepairOutcome> outcomes) {
        sync.await(() -> !outcomes.isEmpty(), Duration.ofMinutes(10));
        return outcomes.getFirst();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void restoresManyPagesOfLostKeys(int loser) {
        IntStream.range(0, 300)
                .forEach(number -> writeExceptOn(loser, Rings.key(partition, number), SyncWorld.live(1 + number, 200)));
        raiseBoundaries();

        assertThat(await(startRepair()).completed()).containsExactly(partition);

        assertThat(sync.storedCells(owners.get(loser), partition))
                .hasSize(300)
                .isEqualTo(sync.storedCells(owners.get((loser + 1) % 3), partition));
    }

    @Test
    void leavesConflictWithoutMajorityAndSaysWhy() {
        sync.write(owners.get(0), key, RIGHT);
        sync.write(owners.get(1), key, WRONG);
        raiseBoundaries();

        assertThat(await(startRepair()).problems().get(partition)).contains(Conflicts.UNRESOLVED);

        assertThat(owners.stream()
                        .map(owner -> sync.storedCells(owner, partition).get(key)))
                .containsExactly(RIGHT, WRONG, null);
    }

    /** The key could have been deleted, and its tombstone purged, while the cell was in flight. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void restoresNoCellThatWasReadLongAgo(int loser) {
        writeExceptOn(loser, key, RIGHT);
        raiseBoundaries();
        List<SyncWorld.Sent> delayed = new ArrayList<>();
        sync.messageFilter = sent -> {
            boolean isDelayed =
                    sent.message() instanceof SyncRequest.Push || sent.message() instanceof SyncReply.Entries;
            return !(isDelayed && delayed.add(sent));
        };
        List<RepairOutcome> outcomes = startRepair();

        while (outcomes.isEmpty()) {
            sync.world.run(SyncWorld.SETTINGS.purgeAfter());
            List<SyncWorld.Sent> due = List.copyOf(delayed);
            delayed.clear();
            due.forEach(sync::release);
        }

        assertThat(outcomes.getFirst().incomplete()).containsExactly(partition);
        assertThat(sync.storedCells(owners.get(loser), partition)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void newOwnerKeepsKeyThatOneSourceHasLost(int loser) {
        writeExceptOn(loser, key, RIGHT);
        raiseBoundaries();
        sync.adoptAll(D_JOINS);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).containsOnlyKeys(key).containsValue(RIGHT);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void newOwnerKeepsLostKeyIfVotesGetNoAnswer(int loser) {
        writeExceptOn(loser, key, RIGHT);
        raiseBoundaries();
        sync.adoptAll(D_JOINS);
        sync.messageFilter = sent ->
                !(sent.message() instanceof SyncRequest.Cells) || sent.to().equals(owners.get(loser));

        SyncWorld.Running running = sync.startCatchUp(D, partition);
        sync.world.run(Duration.ofMinutes(10));
        sync.messageFilter = sent -> true;
        sync.caughtUp(running, Duration.ofMinutes(5));

        assertThat(sync.storedCells(D, partition)).containsOnlyKeys(key).containsValue(RIGHT);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void newOwnerGetsTheCopyOfTheMajority(int damaged) {
        writeExceptOn(damaged, key, RIGHT);
        sync.write(owners.get(damaged), key, WRONG);
        raiseBoundaries();
        sync.adoptAll(D_JOINS);

        sync.catchUp(D, partition);

        assertThat(Objects.requireNonNull(sync.storedCells(D, partition).get(key))
                        .checksum())
                .isEqualTo(RIGHT.checksum());
    }
}
