package io.murmur.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.handoff.HintEnvironment;
import io.murmur.handoff.HintSettings;
import io.murmur.handoff.HintShard;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerCalls;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Disk;
import io.murmur.spi.HeapShare;
import io.murmur.spi.RingSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that dropped hints trigger anti-entropy repair of locally owned partitions. */
class ShardHintsTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final NodeId SELF = new NodeId(0, 1);
    private static final NodeId UNREACHABLE = new NodeId(0, 2);
    private static final Ring RING = RingPlanner.first(
            8, 2, Stream.of(1, 2, 3).map(ShardHintsTest::member).toList());
    private static final Ring WITHOUT_SELF = RingPlanner.first(
            8, 2, Stream.of(2, 3, 4).map(ShardHintsTest::member).toList());
    private static final Key OWNED = keyOf(true);
    private static final int OWNED_PARTITION = RING.partitionOf(OWNED.slot());
    private static final Key NOT_OWNED = keyOf(false);

    private final Deque<Runnable> blocking = new ArrayDeque<>();
    private final List<Integer> repairRequests = new ArrayList<>();
    private final List<Boolean> stored = new ArrayList<>();
    private Ring ring = RING;
    private long nowNanos;

    private static Member member(int id) {
        return new Member(new NodeId(0, id), "n" + id, "host", 7000, "region", "zone-" + id, 1);
    }

    private static Key keyOf(boolean isOwned) {
        return Stream.iterate(0, i -> i + 1)
                .map(i -> Key.of("cache", "key " + i))
                .filter(key -> RING.isOwner(SELF, RING.partitionOf(key.slot()), RING.replicas()) == isOwned)
                .findFirst()
                .orElseThrow();
    }

    private ShardHints hintsOn(Disk disk) {
        Clock clock = new Clock() {
            @Override
            public long wallMillis() {
                return NOW;
            }

            @Override
            public long monotonicNanos() {
                return nowNanos;
            }
        };
        RingSource rings = new RingSource() {
            @Override
            public Ring current() {
                return ring;
            }

            @Override
            public void fetchNewerFrom(NodeId node) {
                throw new AssertionError("no node should have a newer ring");
            }
        };
        return new ShardHints(
                new HintEnvironment(
                        SELF,
                        clock,
                        (delay, task) -> () -> {},
                        (to, message) -> {},
                        new PeerCalls(0, rings, new Random(1)),
                        node -> !node.equals(UNREACHABLE),
                        new Random(1),
                        rings,
                        disk,
                        blocking::add,
                        Runnable::run,
                        (reason, cause) -> {
                            throw new AssertionError(reason, cause);
                        }),
                HintSettings.of(0, 1, HeapShare.AMPLE_HEAP_BYTES, Duration.ofHours(3)));
    }

    private ShardHints opening(Disk disk) {
        ShardHints hints = hintsOn(disk);
        hints.open(repairRequests::add);
        return hints;
    }

    private void runBlockingTasks() {
        while (!blocking.isEmpty()) {
            blocking.remove().run();
        }
    }

    private void storeHint(ShardHints hints, Key key, long writtenMillis) {
        hints.store(UNREACHABLE, key, new Cell.Tombstone(new Version(writtenMillis << 16, SELF)), stored::add);
    }

    private static Disk failing(Exception failure) {
        return new ForwardingDisk(new SimulatedDisk(new Random(1))) {
            @Override
            public List<String> list(String folder) throws IOException {
                switch (failure) {
                    case IOException e -> throw e;
                    case RuntimeException e -> throw e;
                    default -> throw new AssertionError(failure);
                }
            }
        };
    }

    // ---- hint store unavailable

    @Test
    void requestsRepairWhileHintsAreLoading() {
        ShardHints hints = opening(new SimulatedDisk(new Random(1)));

        storeHint(hints, OWNED, NOW);

        assertThat(stored).containsExactly(false);
        assertThat(repairRequests).containsExactly(OWNED_PARTITION);

        runBlockingTasks();
        storeHint(hints, OWNED, NOW + 1);
        runBlockingTasks();

        assertThat(stored).containsExactly(false, true);
        assertThat(repairRequests).containsExactly(OWNED_PARTITION);
    }

    @Test
    void requestsRepairWhenLoadingThrowsIoException() {
        assertOneRepairRequestWhenOpenThrows(new IOException("a bad sector"));
    }

    @Test
    void requestsRepairWhenLoadingThrowsRuntimeException() {
        assertOneRepairRequestWhenOpenThrows(new IllegalStateException("a surprise"));
    }

    private void assertOneRepairRequestWhenOpenThrows(Exception failure) {
        ShardHints hints = opening(failing(failure));
        runBlockingTasks();

        storeHint(hints, OWNED, NOW);
        storeHint(hints, OWNED, NOW + 1);

        assertThat(hints.hintStore()).isNull();
        assertThat(stored).containsExactly(false, false);
        assertThat(repairRequests).containsExactly(OWNED_PARTITION);
    }

    @Test
    void hintDroppedDuringRepairTriggersAnotherRound() {
        ShardHints hints = opening(failing(new IOException("a bad sector")));
        runBlockingTasks();
        storeHint(hints, OWNED, NOW);

        long startNanos = nowNanos++;
        storeHint(hints, OWNED, NOW + 1);
        repairRequests.clear();
        hints.onCompleted(OWNED_PARTITION, startNanos);
        assertThat(repairRequests).containsExactly(OWNED_PARTITION);

        repairRequests.clear();
        hints.onCompleted(OWNED_PARTITION, nowNanos);
        assertThat(repairRequests).isEmpty();
    }

    /**
     * Each repair request starts a round immediately, so repeated requests would retry a failing round in a tight loop.
     */
    @Test
    void doesNotRepeatRepairRequestUntilRoundCompletes() {
        ShardHints hints = opening(failing(new IOException("a bad sector")));
        runBlockingTasks();
        for (int round = 0; round < 3; round++) {
            storeHint(hints, OWNED, NOW + round);
            nowNanos++;
        }
        assertThat(repairRequests).containsExactly(OWNED_PARTITION);

        hints.onCompleted(OWNED_PARTITION, nowNanos);
        storeHint(hints, OWNED, NOW + 3);

        assertThat(repairRequests).as("repair is requested again").containsExactly(OWNED_PARTITION, OWNED_PARTITION);
    }

    @Test
    void reportsDroppedHintOfUnownedPartition() {
        ShardHints hints = opening(failing(new IOException("a bad sector")));
        runBlockingTasks();

        storeHint(hints, NOT_OWNED, NOW);

        assertThat(stored).containsExactly(false);
        assertThat(repairRequests).containsExactly(RING.partitionOf(NOT_OWNED.slot()));
    }

    // ---- ring changes

    @Test
    void dropsRepairRequestWhenOwnershipIsLost() {
        ShardHints hints = opening(new SimulatedDisk(new Random(1)));
        runBlockingTasks();
        HintShard opened = Objects.requireNonNull(hints.hintStore());
        storeHint(hints, OWNED, 0);
        assertThat(repairRequests).containsExactly(OWNED_PARTITION);

        adopt(hints, RING);
        assertThat(opened.partitionsToRepair()).as("the owners are the same").containsExactly(OWNED_PARTITION);
        adopt(hints, WITHOUT_SELF);
        assertThat(opened.partitionsToRepair()).isEmpty();
        adopt(hints, RING);
        storeHint(hints, OWNED, 0);

        assertThat(repairRequests).as("repair is requested again").containsExactly(OWNED_PARTITION, OWNED_PARTITION);
    }

    @Test
    void dropsRepairRequestWhenOwnershipIsLostWithoutHintStore() {
        ShardHints hints = opening(failing(new IOException("a bad sector")));
        runBlockingTasks();
        storeHint(hints, OWNED, NOW);

        adopt(hints, WITHOUT_SELF);
        adopt(hints, RING);
        storeHint(hints, OWNED, NOW + 1);

        assertThat(repairRequests).as("repair is requested again").containsExactly(OWNED_PARTITION, OWNED_PARTITION);
    }

    private void adopt(ShardHints hints, Ring next) {
        ring = next;
        hints.ringChanged();
    }
}
