package io.murmur.simulation;

import static io.murmur.simulation.NodeHarness.A;
import static io.murmur.simulation.NodeHarness.B;
import static io.murmur.simulation.NodeHarness.C;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Clock;
import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Message;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WorldTest {

    private static final Message MESSAGE = new PeerReply.ReadReply(1, 1, null);
    private static final Duration RUN_TIME = Duration.ofSeconds(3);

    private final List<String> events = new ArrayList<>();
    private final NodeHarness harness = new NodeHarness(7);
    private final World world = harness.world;

    private void send(NodeId from, NodeId to) {
        harness.environment(from).network().send(to, MESSAGE);
    }

    @Test
    void killedProcessRunsNoTasksAndSendsNoMessages() {
        NodeEnvironment environment = harness.environment(A);
        environment.timers().after(Duration.ofMillis(5), () -> events.add("timer"));
        environment.shard().execute(() -> events.add("shard"));
        environment.log().execute(() -> events.add("log"));
        environment.background().execute(() -> events.add("background"));
        world.kill(A);
        world.start(A);

        environment.network().send(B, MESSAGE);
        environment.shard().execute(() -> events.add("late"));
        world.run(RUN_TIME);

        assertThat(events).isEmpty();
        assertThat(harness.arrivals).isEmpty();
    }

    @Test
    void clockRateAppliesToMonotonicClockAndTimers() {
        Clock clock = harness.environment(A).clock();
        long startNanos = clock.monotonicNanos();
        long startMillis = clock.wallMillis();
        world.setClockRate(A, 1.25);
        harness.environment(A).timers().after(Duration.ofSeconds(1), () -> events.add("timer"));

        harness.await(() -> !events.isEmpty());

        assertThat(Duration.ofNanos(clock.monotonicNanos() - startNanos).toMillis())
                .isEqualTo(1_000);
        assertThat(clock.wallMillis() - startMillis).isEqualTo(800);
    }

    @Test
    void suspensionStopsTasksAndMonotonicClockButNotWallClock() {
        Clock clock = harness.environment(A).clock();
        long startNanos = clock.monotonicNanos();
        long startMillis = clock.wallMillis();
        harness.environment(A).timers().after(Duration.ofSeconds(1), () -> events.add("timer"));
        world.suspend(A, Duration.ofSeconds(2));
        send(B, A);

        harness.await(() -> !harness.arrivals.isEmpty());
        assertThat(clock.wallMillis() - startMillis).isEqualTo(2_000);
        harness.await(() -> !events.isEmpty());

        assertThat(Duration.ofNanos(clock.monotonicNanos() - startNanos).toMillis())
                .isEqualTo(1_000);
        assertThat(clock.wallMillis() - startMillis).isEqualTo(3_000);
    }

    @Test
    void timersDoNotRetainKilledProcess() {
        WeakReference<Object> store = referencedByTimers(harness.environment(A));
        WeakReference<Object> cancelled = referencedByCancelledTimer(harness.environment(B));
        world.run(RUN_TIME);

        world.kill(A);
        System.gc();

        assertThat(store.refersTo(null))
                .as("the killed process's state is collected")
                .isTrue();
        assertThat(cancelled.refersTo(null))
                .as("the cancelled timer's task is collected")
                .isTrue();
    }

    private static WeakReference<Object> referencedByTimers(NodeEnvironment environment) {
        Object store = new Object();
        environment.timers().after(Duration.ofDays(1), () -> assertThat(store).isNotNull());
        environment
                .background()
                .execute(() -> environment
                        .timers()
                        .after(Duration.ofDays(1), () -> assertThat(store).isNotNull()));
        return new WeakReference<>(store);
    }

    private static WeakReference<Object> referencedByCancelledTimer(NodeEnvironment environment) {
        Object store = new Object();
        environment
                .timers()
                .after(Duration.ofDays(1), () -> assertThat(store).isNotNull())
                .cancel();
        return new WeakReference<>(store);
    }

    @Test
    void inFlightMessageReachesRestartedNode() {
        send(A, B);
        world.kill(B);
        world.start(B);
        world.run(RUN_TIME);

        assertThat(harness.arrivalsAt(B)).isOne();
    }

    @Test
    void oneWayCutBlocksOneDirectionUntilHealed() {
        Runnable heal = world.cut(Set.of(A), Set.of(B, C));
        send(A, B);
        send(B, A);
        world.run(RUN_TIME);
        assertThat(harness.arrivalsAt(A)).isOne();
        assertThat(harness.arrivalsAt(B)).isZero();

        heal.run();
        send(A, B);
        world.run(RUN_TIME);
        assertThat(harness.arrivalsAt(B)).isOne();
    }

    @Test
    void losesAndDuplicatesMessagesAtConfiguredRates() {
        world.conditions(NetworkConditions.HEALTHY.withLoss(0.2));
        for (int i = 0; i < 1_000; i++) {
            send(A, B);
        }
        world.run(RUN_TIME);
        assertThat(harness.arrivalsAt(B)).isBetween(750L, 850L);

        world.conditions(NetworkConditions.HEALTHY.withDuplication(0.2));
        for (int i = 0; i < 1_000; i++) {
            send(A, C);
        }
        world.run(RUN_TIME);
        assertThat(harness.arrivalsAt(C)).isBetween(1_150L, 1_250L);
    }

    @Test
    void reordersMessages() {
        for (int i = 0; i < 20; i++) {
            harness.environment(A).network().send(B, new PeerReply.ReadReply(i, 1, null));
        }
        world.run(RUN_TIME);

        List<Long> order =
                harness.arrivals.stream().map(arrival -> arrival.message().id()).toList();
        assertThat(order).hasSize(20).isNotEqualTo(order.stream().sorted().toList());
    }

    @Test
    void skewAffectsWallClockButNotMonotonicClock() {
        long monotonic = harness.environment(A).clock().monotonicNanos();
        world.skew(A, -200);
        world.skew(B, 100);

        long wallA = harness.environment(A).clock().wallMillis();
        long wallB = harness.environment(B).clock().wallMillis();

        assertThat(wallB - wallA).isEqualTo(300);
        assertThat(harness.environment(A).clock().monotonicNanos()).isEqualTo(monotonic);
    }

    @Test
    void stallDelaysMessageHandling() {
        world.stall(B, Duration.ofSeconds(1));
        send(A, B);
        world.run(Duration.ofMillis(900));
        assertThat(harness.arrivalsAt(B)).isZero();

        world.run(Duration.ofMillis(200));
        assertThat(harness.arrivalsAt(B)).isOne();
    }

    @Test
    void detectsCrashesAndCutsAfterDelay() {
        world.kill(B);
        world.cut(Set.of(C), Set.of(A));
        assertThat(harness.environment(A).liveness().isAlive(B)).isTrue();
        assertThat(harness.environment(A).liveness().isAlive(C)).isTrue();

        world.run(RUN_TIME);
        assertThat(harness.environment(A).liveness().isAlive(B)).isFalse();
        assertThat(harness.environment(A).liveness().isAlive(C)).isFalse();
        assertThat(harness.environment(C).liveness().isAlive(A)).isFalse();

        world.heal();
        assertThat(harness.environment(A).liveness().isAlive(B)).isTrue();
        assertThat(harness.environment(A).liveness().isAlive(C)).isTrue();
    }

    @Test
    void fatalErrorAbortsTaskAndRestartsNode() {
        harness.environment(A).shard().execute(() -> {
            harness.environment(A).fatal().stop("the disk is broken", new IOException("broken"));
            events.add("went on");
        });
        harness.await(() -> !world.isUp(A));
        harness.await(() -> world.isUp(A));

        assertThat(events).isEmpty();
        assertThat(world.violations()).isEmpty();
    }

    @Test
    void restartsNodeAfterCrashInDiskOperation() {
        world.disk(A).crashInside(1);
        harness.environment(A).log().execute(() -> {
            try {
                harness.environment(A).disk().create("file");
            } catch (IOException e) {
                events.add("was a fault");
            }
        });
        harness.await(() -> !world.isUp(A));
        harness.await(() -> world.isUp(A));

        assertThat(events).isEmpty();
        assertThat(world.violations()).isEmpty();
    }

    @Test
    void reportsUncaughtExceptionAsViolation() {
        harness.environment(A).shard().execute(() -> {
            throw new IllegalStateException("a bug");
        });
        world.run(RUN_TIME);

        assertThat(world.violations()).hasSize(1);
        assertThat(world.violations().get(0).detail()).contains("a threw", "a bug");
        assertThat(world.isUp(A)).isFalse();
    }

    @Test
    void retriesStartAfterDiskError() {
        List<String> starts = new ArrayList<>();
        NodeHarness refused = new NodeHarness(1, environment -> {
            starts.add(environment.id().toString());
            if (starts.size() == 1) {
                throw new IOException("not now");
            }
            return (from, message) -> {};
        });
        assertThat(refused.world.isUp(A)).isFalse();

        refused.await(() -> refused.world.isUp(A));

        assertThat(starts).hasSize(4);
        assertThat(refused.world.violations()).isEmpty();
    }

    @Test
    void transcriptRecordsMessagesAndFaults() {
        world.cut(Set.of(A), Set.of(C));
        send(A, B);
        send(A, C);
        world.kill(B);
        world.run(RUN_TIME);

        assertThat(harness.lines).anySatisfy(line -> assertThat(line).contains("a -> b", "ReadReply nothing  (0."));
        assertThat(harness.lines)
                .anySatisfy(line -> assertThat(line).contains("a -> c", "ReadReply nothing  (cut off)"));
        assertThat(harness.lines).anySatisfy(line -> assertThat(line).endsWith("is killed"));
        assertThat(harness.lines).anySatisfy(line -> assertThat(line).endsWith("is down: dropped a message from a"));
    }

    @Test
    void failedCheckIsViolationEvenIfFutureCatchesIt() {
        NodeEnvironment environment = harness.environment(A);
        var onOwnLoop = CompletableFuture.runAsync(environment.shard()::checkCurrent, environment.shard());
        var onOtherLoop = CompletableFuture.runAsync(environment.shard()::checkCurrent, environment.control());
        world.run(RUN_TIME);

        assertThat(onOwnLoop).isCompleted();
        assertThat(onOtherLoop).isCompletedExceptionally();
        assertThat(world.violations()).singleElement().asString().contains("on another thread");
    }

    @Test
    void failedCheckKillsProcess() {
        harness.environment(A).background().execute(() -> Invariants.check(false, "planted"));
        world.run(RUN_TIME);

        assertThat(world.isUp(A)).isFalse();
        assertThat(world.violations()).singleElement().asString().contains("planted");
    }
}
