package io.murmur.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.page.RootSteps;
import io.murmur.engine.EngineShard;
import io.murmur.engine.feed.ChangeTracker;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.TrackingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Loop;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that client-side caches are notified of every change, and of nothing else
 * (docs/design/changes.md#client-side-caching).
 */
class InvalidationsTest {

    /** Coordinates all requests, unless a test names another node. */
    private static final NodeId A = new NodeId(1, 1);

    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final List<NodeId> NODES = List.of(A, B, C);

    private static final String CACHE = ClusterScenario.CACHE.name();
    private static final Key KEY = Key.of(CACHE, "{a}1");
    private static final Key ABSENT = Key.of(CACHE, "{a}2");
    private static final Key OTHER = Key.of(CACHE, "{a}3");
    private static final Duration SETTLE = Duration.ofSeconds(4);
    private static final String CLEARED = "cleared";

    @Test
    void keysThatTransactionOnlyReadsAreNotInvalidated() {
        Cluster cluster = new Cluster(Mutant.NONE).track();

        cluster.transact(List.of(KEY, ABSENT, OTHER), OTHER);

        cluster.assertEventsUnlessMutant(OTHER.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REPORT_REWRITES"})
    void fenceOfPresentOrClearedKeyIsNotInvalidated(Mutant mutant) {
        Cluster cluster = new Cluster(mutant).track();

        cluster.fence();
        cluster.clear(A);
        cluster.fence();

        cluster.assertEventsUnlessMutant(CLEARED);
    }

    /** A Paxos round completes a write that these replicas never received. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_CHANGES_IN_REWRITES"})
    void rewriteOfMissedChangeIsInvalidated(Mutant mutant) {
        Cluster cluster = new Cluster(mutant).track();

        cluster.store(new Cell.Live(cluster.version.later(2), Cell.NEVER, value("new"), cluster.version.later(1)));

        cluster.assertEventsUnlessMutant(KEY.toString());
    }

    @Test
    void commitOfALostCoordinatorIsInvalidated() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        List<String> events = new ArrayList<>();
        cluster.world.runInProcess(
                B,
                process -> cluster.engine(B).withChangeTracker(tracker -> {
                    tracker.setListener(new Recorder(events));
                    tracker.track(CACHE, () -> {});
                }));
        cluster.world.run(SETTLE);
        cluster.hold(sent -> sent.is(TransactionStage.RESOLVE));

        cluster.increment(A, List.of(KEY)).result();
        cluster.lose(A);
        cluster.world.run(SETTLE);

        assertThat(events).contains(KEY.toString());
    }

    @Test
    void slowClearIsInvalidatedOnceOnEachNode() {
        Cluster cluster = new Cluster(Mutant.NONE).track();
        NODES.forEach(node -> cluster.world.slowDisk(node, 50));

        cluster.clear(A);

        cluster.assertEventsUnlessMutant(CLEARED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REPEAT_OWN_CLEAR"})
    void lateReportsOfOwnClearBeforeTrackingAreIgnored(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.world.slowDisk(C, 200);
        cluster.clear(A);

        cluster.track().world.run(SETTLE);

        assertThat(cluster.events.get(B)).as("the reports came late").containsExactly(CLEARED);
        assertThat(cluster.events.get(A)).isEqualTo(mutant == Mutant.NONE ? List.of() : List.of(CLEARED));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_CLEARS_AFTER_OWN"})
    void clearThroughAnotherNodeIsInvalidatedAfterOwnClear(Mutant mutant) {
        Cluster cluster = new Cluster(mutant).track();

        cluster.clear(A);
        cluster.world.run(SETTLE);
        cluster.events.values().forEach(List::clear);
        cluster.clear(B);

        cluster.assertEventsUnlessMutant(CLEARED);
    }

    private static TypedValue value(String text) {
        return TypedValue.string(text.getBytes(UTF_8));
    }

    /** Three nodes without anti-entropy that store {@link #KEY}. */
    private static final class Cluster {
        private final Map<NodeId, List<String>> events = new HashMap<>();
        private final Mutant mutant;
        private final World world;
        private final Version version;

        Cluster(Mutant mutant) {
            this.mutant = mutant;
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    MurmurProcess.with(mutant, SimulationProfile.HINTS_ALONE),
                    Transcript.NONE);
            List<Member> members = NODES.stream()
                    .map(id -> new Member(id, "n" + id.low(), "host", 7000, "region", "zone", 1))
                    .toList();
            members.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RingPlanner.first(16, 3, members));
            // A constant delay keeps the reports in order, as TCP does.
            world.conditions(new NetworkConditions(0, 0, 200, 200, 0, 200));
            world.startAll();
            world.run(SETTLE);
            long nowMillis = world.addClient(new NodeId(9, 9), "writer", (from, reply) -> {})
                    .clock()
                    .wallMillis();
            version = new Version(Version.before(nowMillis - 1000).timestamp(), A);
            store(new Cell.Live(version, Cell.NEVER, value("old")));
        }

        /** Records the notifications of all nodes from now on. */
        Cluster track() {
            for (NodeId node : NODES) {
                await(
                        node,
                        (process, done) -> process.engine().withChangeTracker(tracker -> {
                            List<String> received = new ArrayList<>();
                            events.put(node, received);
                            tracker.setListener(new Recorder(received));
                            tracker.track(CACHE, done);
                        }));
            }
            return this;
        }

        void assertEventsUnlessMutant(String... expected) {
            world.run(SETTLE);
            boolean isAsExpected =
                    NODES.stream().allMatch(node -> List.of(expected).equals(events.get(node)));
            assertThat(isAsExpected).as("%s with %s", events, mutant).isEqualTo(mutant == Mutant.NONE);
        }

        /** Stores a cell of {@link #KEY} on all replicas. */
        void store(Cell cell) {
            for (NodeId node : NODES) {
                await(node, (process, done) -> {
                    EngineShard shard = process.engine().shardOf(KEY);
                    shard.loop()
                            .run(() -> process.engine()
                                    .store()
                                    .shard(shard.index())
                                    .write(KEY, cell, Durability.FSYNC, outcome -> done.run()));
                });
            }
        }

        void transact(List<Key> keys, Key written) {
            TransactionFunction<Boolean> function = view -> {
                keys.forEach(view::get);
                view.put(written, new Cell.Live(Version.ZERO, Cell.NEVER, value("new")));
                return CompletableFuture.completedFuture(true);
            };
            await(A, (process, done) -> process.transact(keys, SETTLE, function, succeeded(done)));
        }

        /** Rewrites {@link #KEY} as the page sweeper does. */
        void fence() {
            await(A, (process, done) -> {
                EngineShard shard = process.engine().shardOf(KEY);
                shard.loop()
                        .run(() -> shard.quorum()
                                .update(KEY, deadline(process), new RootSteps.Read(true), succeeded(done)));
            });
        }

        void clear(NodeId coordinator) {
            await(coordinator, (process, done) -> {
                ClientRequest clear = new ClientRequest.Clear(0, 0, deadline(process), CACHE, null, null);
                Loop loop = process.engine().shardOf(KEY).loop();
                loop.run(() -> process.engine().call(clear, process.monotonicNanos(), loop, reply -> {
                    assertThat(((ClientReply.One) reply).result()).isInstanceOf(ClientReply.Written.class);
                    done.run();
                }));
            });
        }

        private static <R> Consumer<CasOutcome<R>> succeeded(Runnable done) {
            return outcome -> {
                assertThat(outcome).isInstanceOf(CasOutcome.Done.class);
                done.run();
            };
        }

        private static long deadline(MurmurProcess process) {
            return process.monotonicNanos() + SETTLE.toNanos();
        }

        /** Starts a task on a node, and runs the simulation until the task calls its callback. */
        private void await(NodeId node, BiConsumer<MurmurProcess, Runnable> task) {
            boolean[] isDone = {false};
            world.runInProcess(node, process -> task.accept((MurmurProcess) process, () -> isDone[0] = true));
            assertThat(world.runUntil(() -> isDone[0], SETTLE)).isTrue();
        }
    }

    private record Recorder(List<String> received) implements ChangeTracker.Listener {
        @Override
        public void changed(List<TrackingMessage.Change> changes) {
            changes.forEach(change -> received.add(change.key().toString()));
        }

        @Override
        public void cleared(String cache) {
            received.add(CLEARED);
        }

        @Override
        public void lost() {
            received.add("lost");
        }
    }
}
