package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.KeySnapshot;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Verifies that a {@link KeySnapshot} stops matching exactly when its key has changed, while random nodes coordinate,
 * miss writes and lose power.
 */
class WatchTest {

    private static final List<Member> MEMBERS = Stream.of(1, 2, 3)
            .map(n -> new Member(new NodeId(n, n), "n" + n, "host" + n, 7000, "region", "zone" + n, 1))
            .toList();
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "{watched}a");
    private static final Key NEIGHBOUR = Key.of(ClusterScenario.CACHE.name(), "{watched}b");
    private static final byte[] VALUE = {1};
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final String MISSED = "missed a change";
    private static final String ABORTED = "aborted without a change";

    @Test
    void abortsTransactionExactlyWhenWatchedKeyChanged() {
        for (long seed = 1; seed <= 5; seed++) {
            assertThat(new Run(seed, Mutant.NONE).errors()).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void mutantThatComparesValuesMissesChanges() {
        assertThat(new Run(1, TransactionMutants.WATCH_COMPARES_VALUES).errors())
                .contains(MISSED);
    }

    @Test
    void mutantThatComparesVersionsAbortsAfterReads() {
        assertThat(new Run(1, TransactionMutants.REWRITE_COUNTS_AS_CHANGE).errors())
                .contains(ABORTED);
    }

    private static final class Run {

        private final World world;
        private final Random random;
        private NodeId down = MEMBERS.getFirst().id();

        Run(long seed, Mutant mutant) {
            random = new Random(seed);
            world = new World(
                    seed,
                    WorldSettings.DEFAULT,
                    MurmurProcess.with(mutant, SimulationProfile.ROUNDS_ALONE),
                    Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RingPlanner.first(16, 3, MEMBERS));
            world.startAll();
            world.run(TIMEOUT);
            world.crash(down);
            world.run(TIMEOUT);
        }

        List<String> errors() {
            List<String> errors = new ArrayList<>();
            for (int round = 0; round < 20; round++) {
                boolean hasValue = random.nextBoolean();
                write(hasValue);
                KeySnapshot snapshot = KeySnapshot.of(read(), 0);
                boolean isChanged = random.nextBoolean();
                if (isChanged) {
                    write(!hasValue || random.nextBoolean());
                    write(hasValue);
                }
                read();
                if (round % 4 == 0) {
                    crashAnotherNode();
                }
                if (snapshot.matches(read()) == isChanged) {
                    errors.add(isChanged ? MISSED : ABORTED);
                }
            }
            assertThat(world.violations()).isEmpty();
            return errors;
        }

        private void crashAnotherNode() {
            NodeId next = liveNode();
            world.crash(next);
            world.start(down);
            down = next;
            world.run(TIMEOUT);
        }

        private NodeId liveNode() {
            return world.nodes().stream().filter(world::isUp).toList().get(random.nextInt(2));
        }

        private Cell read() {
            return apply(new Update.Keep<>(true), cell -> cell);
        }

        private void write(boolean hasValue) {
            if (hasValue) {
                apply(
                        new Update.Put<>(TypedValue.string(VALUE), Cell.NEVER, true),
                        cell -> new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(VALUE)));
            } else {
                apply(new Update.Remove<>(true), cell -> new Cell.Tombstone(Version.ZERO));
            }
        }

        /** Runs either a single-key operation or the equivalent transaction, and returns the cell that it found. */
        private Cell apply(Update<Boolean> alone, UnaryOperator<Cell> inTransaction) {
            List<Cell> found = new ArrayList<>();
            UpdateFunction.OfCell<Boolean> single = (cell, now) -> {
                found.add(cell);
                return alone;
            };
            TransactionFunction<Boolean> transaction = view -> {
                Cell cell = view.get(KEY);
                found.add(cell);
                view.get(NEIGHBOUR);
                if (!(alone instanceof Update.Keep)) {
                    view.put(KEY, inTransaction.apply(cell));
                }
                return CompletableFuture.completedFuture(true);
            };
            List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
            world.runInProcess(liveNode(), process -> {
                MurmurProcess node = (MurmurProcess) process;
                long now = node.monotonicNanos();
                long deadline = now + TIMEOUT.toNanos();
                if (random.nextBoolean()) {
                    AtomicRequest<Boolean> request =
                            new AtomicRequest.OneKey<>(KEY, Consistency.SERIAL, now, deadline, null, single);
                    node.engine().shardOf(KEY).submit(request, Runnable::run, outcomes::add);
                } else {
                    node.transact(List.of(KEY, NEIGHBOUR), TIMEOUT, transaction, outcomes::add);
                }
            });
            world.runUntil(() -> !outcomes.isEmpty(), TIMEOUT);
            assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
            return found.getLast();
        }
    }
}
