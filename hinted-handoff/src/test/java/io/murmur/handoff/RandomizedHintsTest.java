package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.handoff.HintWorld.StoreResult;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.simulation.NetworkConditions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests hinted handoff under random crashes, disk and network faults, overloaded targets and ring changes. */
class RandomizedHintsTest {

    private static final int STEPS = 150;
    private static final int KEYS = 30;

    @Test
    void deliversStoredHintsDespiteFaults() {
        Totals totals = new Totals();
        for (long seed = 0; seed < 50; seed++) {
            new Run(seed, Duration.ofSeconds(1)).run(totals);
        }
        // Check that the seeds exercised the failure paths.
        assertThat(totals.stored).isGreaterThan(700);
        assertThat(totals.crashes).isGreaterThan(170);
        assertThat(totals.redirected).isGreaterThan(33);
    }

    @Test
    @Tag("random")
    void deliversStoredHintsUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(20), seed -> new Run(seed, Duration.ofSeconds(1)).run(new Totals()));
    }

    @Test
    void expiredHintsTriggerRepairInsteadOfDelivery() {
        Totals totals = new Totals();
        for (long seed = 0; seed < 40; seed++) {
            new Run(seed, Duration.ofSeconds(40)).run(totals);
        }
        assertThat(totals.late).isGreaterThan(20);
    }

    @Test
    void sameSeedGivesSameRun() {
        for (long seed = 0; seed < 2; seed++) {
            Run first = new Run(seed, Duration.ofSeconds(1));
            Run second = new Run(seed, Duration.ofSeconds(1));
            first.run(new Totals());
            second.run(new Totals());
            assertThat(first.cluster.world.digest()).isEqualTo(second.cluster.world.digest());
        }
    }

    private static final class Totals {
        int stored;
        int crashes;
        long redirected;
        int late;
    }

    private record SubmittedHint(NodeId target, Key key, Cell cell, StoreResult result) {}

    private static final class Run {
        final long seed;
        final Random random;
        final HintWorld cluster;
        final Duration maxPause;
        final List<SubmittedHint> hints = new ArrayList<>();
        final List<NodeId> targets = List.of(Rings.B, Rings.C, Rings.D);
        int crashes;

        Run(long seed, Duration maxPause) {
            this.seed = seed;
            this.random = new Random(seed);
            this.cluster = new HintWorld(seed);
            this.maxPause = maxPause;
        }

        void run(Totals totals) {
            cluster.world.conditions(NetworkConditions.HEALTHY.withLoss(0.1).withDuplication(0.1));
            int changesAt = random.nextInt(STEPS * 2);
            for (int step = 0; step < STEPS; step++) {
                if (step == changesAt) {
                    cluster.adoptAll(Rings.WITHOUT_D);
                }
                step();
                cluster.world.run(Duration.ofNanos(random.nextLong(maxPause.toNanos())));
            }
            heal(changesAt < STEPS);
            check(totals);
        }

        private void step() {
            NodeId other = targets.get(random.nextInt(targets.size()));
            switch (random.nextInt(20)) {
                case 0 -> {
                    crashes++;
                    cluster.world.crash(Rings.A);
                }
                case 1 -> cluster.world.kill(Rings.A);
                case 2, 3 -> {
                    crashes++;
                    cluster.disk().crashInside(1 + random.nextInt(12));
                }
                case 4 -> cluster.disk().failNextSync();
                case 5 -> cluster.disk().setFull(true);
                case 6 -> cluster.disk().heal();
                case 7, 8 -> cluster.world.kill(other);
                case 9 -> cluster.world.start(other);
                case 10 -> cluster.behaviour(other, write -> HintWorld.SILENCE);
                case 11 -> cluster.behaviour(other, write -> random.nextBoolean() ? null : busy());
                case 12 -> cluster.behaviour(other, HintWorld.Behaviour.ACCEPT);
                default -> {
                    cluster.world.start(Rings.A);
                    int several = 1 + random.nextInt(8);
                    for (int i = 0; i < several && cluster.world.isUp(Rings.A); i++) {
                        store(other);
                    }
                }
            }
        }

        private static Failure busy() {
            return new Failure.Overloaded("injected");
        }

        private void store(NodeId target) {
            Key key = Rings.key(random.nextInt(KEYS));
            Cell cell = cluster.newCell(Duration.ofSeconds(random.nextInt(60)), random.nextInt(300));
            hints.add(new SubmittedHint(target, key, cell, cluster.store(target, key, cell)));
        }

        private void heal(boolean hasChanged) {
            for (NodeId id : Rings.ALL) {
                cluster.behaviour(id, HintWorld.Behaviour.ACCEPT);
            }
            cluster.world.heal();
            cluster.world.kill(Rings.A);
            cluster.world.start(Rings.A);
            if (hasChanged) {
                cluster.adoptAll(Rings.WITHOUT_D);
            }
            cluster.await(
                    () -> cluster.world.isUp(Rings.A)
                            && cluster.shard().statistics().get(HintCounter.QUEUED) == 0
                            && cluster.files().isEmpty(),
                    Duration.ofMinutes(5));
        }

        private void check(Totals totals) {
            for (SubmittedHint hint : hints) {
                assertThat(hint.result().times).as("%d %s", seed, hint).isLessThanOrEqualTo(1);
                Boolean isStored = hint.result().isStored;
                if (isStored == null) {
                    continue;
                }
                int partition = Rings.partition(hint.key());
                if (!isStored) {
                    assertThat(cluster.repairRequests).as("%d %s", seed, hint).contains(partition);
                    continue;
                }
                totals.stored++;
                if (!hasArrived(hint, partition)) {
                    totals.late++;
                    assertThat(isOld(hint)).as("%d %s", seed, hint).isTrue();
                    assertThat(cluster.repairRequests).contains(partition);
                }
            }
            for (HintWorld.Arrived arrived : cluster.arrived) {
                assertThat(arrived.wallMillis())
                        .as("%d %s", seed, arrived)
                        .isLessThan(arrived.write().cell().version().wallMillis() + HintWorld.WINDOW.toMillis());
            }
            totals.crashes += crashes;
            totals.redirected += cluster.shard().statistics().get(HintCounter.REDIRECTED);
        }

        /** Returns whether the hint reached its target, or all of the key's new replicas. */
        private boolean hasArrived(SubmittedHint hint, int partition) {
            List<NodeId> owners = cluster.ringOf(Rings.A).owners(partition);
            return hasArrivedAt(hint.target(), hint)
                    || (!owners.contains(hint.target())
                            && owners.stream().allMatch(owner -> hasArrivedAt(owner, hint)));
        }

        private boolean hasArrivedAt(NodeId node, SubmittedHint hint) {
            Cell held = cluster.cellsOn(node).get(hint.key());
            return held != null && Cell.compare(held, hint.cell()) >= 0;
        }

        private boolean isOld(SubmittedHint hint) {
            return cluster.clock().wallMillis()
                    >= hint.cell().version().wallMillis() + HintWorld.WINDOW.toMillis() - 1_000;
        }
    }
}
