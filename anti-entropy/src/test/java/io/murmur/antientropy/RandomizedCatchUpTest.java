package io.murmur.antientropy;

import static io.murmur.antientropy.Rings.A;
import static io.murmur.antientropy.Rings.B;
import static io.murmur.antientropy.Rings.C;
import static io.murmur.antientropy.Rings.D;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.antientropy.SyncWorld.Running;
import io.murmur.antientropy.SyncWorld.SyncMutant;
import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.spi.Storage.WriteOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs catch-ups under random crashes, network faults, staggered ring adoption and writes routed by the old ring. The
 * node must end up with every write that a majority of the old owners acknowledged, so that nothing is lost when they
 * leave (invariant 7, {@link RingSteps}).
 */
class RandomizedCatchUpTest {

    private static final int SEEDS = 150;

    private record Change(Ring before, Ring joint, List<NodeId> behind) {}

    private static final List<Change> CHANGES = List.of(
            new Change(Rings.THREE, Rings.D_JOINS, List.of(D)),
            new Change(Rings.THREE, Rings.D_REPLACES_C, List.of(D)),
            new Change(Rings.THREE, Rings.C_LEAVES, List.of(A, B)),
            new Change(Rings.FOUR, Rings.E_LEAVES, List.of(A, B, C)),
            new Change(Rings.FOUR, Rings.E_IS_REMOVED, List.of(A, B, C)));

    /** One run, fully determined by its seed and mutant. */
    private static final class Scenario {
        final Random random;
        final SyncWorld sync;
        final Change change;
        final NodeId requester;
        final int partition;
        final List<NodeId> owners;

        /** The cells written under the old ring, with the owners that acknowledged each. */
        final Map<Key, Map<Cell, List<NodeId>>> acknowledged = new LinkedHashMap<>();

        Running running = new Running();
        long written;

        Scenario(long seed, SyncMutant mutant) {
            random = new Random(seed * 7_919);
            change = CHANGES.get(random.nextInt(CHANGES.size()));
            requester = change.behind().get(random.nextInt(change.behind().size()));
            partition = Rings.partition(change.joint(), requester, random.nextInt(1000));
            owners = change.before().owners(partition);
            sync = new SyncWorld(seed, change.before(), SyncWorld.SETTINGS, mutant);
        }

        private Duration upTo(int millis) {
            return Duration.ofMillis(random.nextInt(millis));
        }

        void run() {
            NodeId removedNode = removedNode();
            int keys = 20 + random.nextInt(200);
            for (int i = 0; i < keys * 3; i++) {
                writeImmediately(random.nextInt(keys));
            }
            sync.awaitWrites();
            if (removedNode != null) {
                sync.world.kill(removedNode);
            }
            if (random.nextBoolean()) {
                adoptStaggered(keys);
            } else {
                adoptWithPendingWrites(keys);
            }
            Set<NodeId> mayFail = new LinkedHashSet<>(owners);
            mayFail.add(requester);
            for (NodeId node : mayFail) {
                if (!node.equals(removedNode) && random.nextInt(3) == 0) {
                    sync.world.after(upTo(4_000), () -> restart(node));
                }
            }
            sync.world.run(Duration.ofSeconds(5));
            heal(removedNode);
            sync.await(() -> running.outcome != null, Duration.ofMinutes(10));
            // Let the messages in flight arrive.
            sync.world.run(Duration.ofSeconds(5));
        }

        private @Nullable NodeId removedNode() {
            return RingSteps.deadMember(
                    Objects.requireNonNull(change.joint().transition()).change());
        }

        private void adoptStaggered(int keys) {
            injectFaults();
            for (int i = 0; i < 100; i++) {
                int number = random.nextInt(keys);
                sync.world.after(upTo(3_000), () -> writeOverTime(number));
            }
            for (NodeId node : Rings.ALL) {
                sync.world.after(node.equals(requester) ? upTo(300) : upTo(2_000), () -> adopt(node));
            }
        }

        /**
         * Switches all nodes to the new ring almost simultaneously, so that a write can still be pending in every
         * commit log when the catch-up reads.
         */
        private void adoptWithPendingWrites(int keys) {
            owners.forEach(owner -> sync.world.slowDisk(owner, 1_000));
            for (int i = 0; i < 30; i++) {
                int number = random.nextInt(keys);
                sync.world.after(Duration.ofMillis(200 + random.nextInt(400)), () -> writeOverTime(number));
            }
            for (NodeId node : Rings.ALL) {
                sync.world.after(Duration.ofMillis(500 + random.nextInt(100)), () -> adopt(node));
            }
        }

        private void injectFaults() {
            sync.world.conditions(sync.world
                    .conditions()
                    .withLoss(random.nextInt(3) * 0.1)
                    .withDuplication(random.nextInt(3) * 0.1)
                    .withDelays(1_000 + random.nextInt(30_000), 0.05, 100_000 + random.nextInt(2_000_000)));
            if (random.nextBoolean()) {
                sync.world.slowDisk(owners.get(random.nextInt(owners.size())), 1 + random.nextInt(400));
            }
            if (random.nextInt(3) == 0) {
                sync.world.slowDown(owners.get(random.nextInt(owners.size())), 1 + random.nextInt(50));
            }
        }

        private void heal(@Nullable NodeId removedNode) {
            sync.world.heal();
            if (removedNode != null) {
                sync.world.kill(removedNode);
            }
            if (running.handle == null || running.outcome == null) {
                start();
            }
        }

        private void adopt(NodeId node) {
            sync.adopt(node, change.joint());
            if (node.equals(requester) && sync.world.isUp(requester)) {
                start();
            }
        }

        /** Starts a catch-up, replacing any from before a restart. */
        private void start() {
            running = sync.startCatchUp(requester, partition);
        }

        private void restart(NodeId node) {
            if (node.equals(requester) && running.outcome == null) {
                running = new Running();
            }
            if (random.nextBoolean()) {
                sync.world.kill(node);
            } else {
                sync.world.crash(node);
            }
            sync.world.after(upTo(2_000), () -> {
                sync.world.start(node);
                if (node.equals(requester) && Objects.equals(sync.rings.get(requester), change.joint())) {
                    start();
                }
            });
        }

        private Cell cell() {
            Version version = new Version(++written, Rings.A);
            return switch (random.nextInt(4)) {
                case 0 -> new Cell.Tombstone(version);
                case 1 -> new Cell.Live(version, 1, TypedValue.string(new byte[random.nextInt(100)]));
                default -> new Cell.Live(version, Cell.NEVER, TypedValue.string(new byte[random.nextInt(400)]));
            };
        }

        /** Writes immediately to a random subset of the owners. */
        private void writeImmediately(int number) {
            Cell cell = cell();
            Key key = Rings.key(partition, number);
            owners.stream().filter(owner -> random.nextInt(4) > 0).forEach(owner -> write(owner, key, cell));
        }

        private void writeOverTime(int number) {
            Cell cell = cell();
            Key key = Rings.key(partition, number);
            owners.forEach(owner -> sync.world.after(upTo(400), () -> write(owner, key, cell)));
        }

        /** Simulates a write routed by the old ring, which a replica accepts until it adopts the new ring. */
        private void write(NodeId owner, Key key, Cell cell) {
            if (sync.world.isUp(owner) && Objects.equals(sync.rings.get(owner), change.before())) {
                sync.storage(owner).write(key, cell, Durability.FSYNC, outcome -> {
                    if (outcome instanceof WriteOutcome.Stored) {
                        acknowledged
                                .computeIfAbsent(key, none -> new LinkedHashMap<>())
                                .computeIfAbsent(cell, none -> new ArrayList<>())
                                .add(owner);
                    }
                });
            }
        }

        List<String> lost() {
            List<String> lost = new ArrayList<>();
            Map<Key, Cell> held = sync.storedCells(requester, partition);
            acknowledged.forEach((key, cells) -> cells.forEach((cell, by) -> {
                Cell found = held.get(key);
                if (2 * by.size() > owners.size() && (found == null || Cell.compare(found, cell) < 0)) {
                    lost.add(key + " = " + cell + " of " + by.size() + " owners, but " + found);
                }
            }));
            return lost;
        }
    }

    @Test
    void fetchesEveryMajorityAcknowledgedWrite() {
        assertThat(LongStream.rangeClosed(1, 15)
                        .map(RandomizedCatchUpTest::assertNothingLost)
                        .sum())
                .isGreaterThan(150);
    }

    @Test
    @Tag("random")
    void losesNothingUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(10), RandomizedCatchUpTest::assertNothingLost);
    }

    /** Returns the number of acknowledged writes. */
    private static int assertNothingLost(long seed) {
        Scenario scenario = new Scenario(seed, SyncMutant.NONE);
        scenario.run();

        assertThat(scenario.running.outcome).as("seed %d", seed).isInstanceOf(BootstrapTask.CaughtUp.class);
        assertThat(scenario.lost()).as("seed %d", seed).isEmpty();
        assertThat(scenario.sync.world.violations()).as("seed %d", seed).isEmpty();
        assertThat(scenario.sync.calls(scenario.requester).size())
                .as("seed %d", seed)
                .isZero();
        return scenario.acknowledged.size();
    }

    @Test
    void equalSeedsGiveEqualRuns() {
        for (long seed = 1; seed <= 10; seed++) {
            Scenario once = new Scenario(seed, SyncMutant.NONE);
            once.run();
            Scenario again = new Scenario(seed, SyncMutant.NONE);
            again.run();

            assertThat(again.sync.world.digest()).as("seed %d", seed).isEqualTo(once.sync.world.digest());
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void detectsMutant(SyncMutant mutant) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            Scenario scenario = new Scenario(seed, mutant);
            scenario.run();
            if (!scenario.lost().isEmpty()) {
                return;
            }
        }
        throw new AssertionError(mutant + " was not detected within " + SEEDS + " seeds");
    }
}
