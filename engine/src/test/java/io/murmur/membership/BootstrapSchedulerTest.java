package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.RingMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BootstrapSchedulerTest {

    private static final NodeId A = Nodes.id(0);
    private static final NodeId B = Nodes.id(1);
    private static final Ring STABLE = RingPlanner.first(Nodes.PARTITIONS, 3, Nodes.members(2));
    private static final RingChange JOIN = new RingChange.Join(Nodes.member(2));
    private static final Ring JOINT = step(STABLE, JOIN);

    private final ConsensusFixture fixture = new ConsensusFixture(Nodes.id(2));
    private final Map<Integer, Consumer<@Nullable String>> running = new LinkedHashMap<>();
    private final List<Integer> startedPartitions = new ArrayList<>();
    private final List<Integer> cancelled = new ArrayList<>();
    private BootstrapScheduler catchUp = start(2);

    private BootstrapScheduler start(int maxConcurrency) {
        Clock clock = new Clock() {
            @Override
            public long monotonicNanos() {
                return 1_000_000 * fixture.timers.nowMillis();
            }

            @Override
            public long wallMillis() {
                return 1_000 + fixture.timers.nowMillis();
            }
        };
        BootstrapScheduler started = new BootstrapScheduler(
                fixture.self, fixture.consensus, this::sync, clock, fixture.timers, fixture.random(), maxConcurrency);
        started.start();
        return started;
    }

    private PartitionSyncs.Handle sync(int partition, Consumer<@Nullable String> callback) {
        startedPartitions.add(partition);
        running.put(partition, callback);
        return () -> {
            running.remove(partition);
            cancelled.add(partition);
        };
    }

    private void end(int partition, @Nullable String failure) {
        Objects.requireNonNull(running.remove(partition)).accept(failure);
        fixture.runPending();
    }

    private void endAll() {
        while (!running.isEmpty()) {
            end(running.keySet().iterator().next(), null);
        }
    }

    @Test
    void staysIdleWithoutRingChange() {
        fixture.receive(A, new RingMessage.Decided(1, STABLE));

        assertThat(startedPartitions).isEmpty();
        assertThat(catchUp.progress()).isNull();
    }

    @Test
    void fetchesWithLimitedConcurrencyThenReportsCompletion() {
        fixture.receive(A, new RingMessage.Decided(1, JOINT));
        assertThat(startedPartitions).containsExactly(0, 1);
        assertThat(catchUp.progress()).isEqualTo(new BootstrapProgress(JOIN, 0, 8, 1_000, null));

        end(1, null);
        assertThat(startedPartitions).containsExactly(0, 1, 2);
        assertThat(catchUp.progress()).isEqualTo(new BootstrapProgress(JOIN, 1, 8, 1_000, null));
        fixture.advance(1_000);
        assertThat(fixture.take(RingMessage.Prepare.class)).isEmpty();
        endAll();

        assertThat(startedPartitions).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
        assertThat(Objects.requireNonNull(catchUp.progress()).partitionsDone()).isEqualTo(8);
        assertThat(fixture.receivers(RingMessage.Prepare.class)).containsExactly(A);
        fixture.receive(A, new RingMessage.Decided(1, synced(JOINT)));
        assertThat(catchUp.progress()).isNull();
    }

    @Test
    void raisesConcurrencyUntilAPartitionIsSlow() {
        fixture.restart();
        catchUp = start(3);
        fixture.receive(A, new RingMessage.Decided(1, JOINT));

        end(0, null);
        assertThat(running).containsOnlyKeys(1, 2, 3);
        end(1, null);
        assertThat(running).containsOnlyKeys(2, 3, 4);
        fixture.advance(5_000);
        end(2, null);
        assertThat(running).containsOnlyKeys(3, 4);
    }

    @Test
    void retriesFailedPartitionAfterBackoff() {
        fixture.receive(A, new RingMessage.Decided(1, JOINT));

        end(0, "only 1 of 2 sources answered");
        assertThat(startedPartitions).containsExactly(0, 1);
        assertThat(Objects.requireNonNull(catchUp.progress()).lastFailure()).contains("only 1 of 2");
        end(1, null);
        endAll();
        fixture.advance(1_000);
        endAll();

        assertThat(startedPartitions).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 0);
        assertThat(fixture.receivers(RingMessage.Prepare.class)).contains(A);
    }

    @Test
    void keepsProgressAcrossUnrelatedRingChange() {
        fixture.receive(A, new RingMessage.Decided(1, JOINT));
        end(0, null);

        fixture.receive(A, new RingMessage.Decided(1, step(JOINT, new RingChange.Relocate(B, "elsewhere", 1))));

        assertThat(cancelled).isEmpty();
        assertThat(Objects.requireNonNull(catchUp.progress()).partitionsDone()).isEqualTo(1);
    }

    @Test
    void abortCancelsCatchUpsAndResetsProgress() {
        fixture.receive(A, new RingMessage.Decided(1, JOINT));
        end(0, null);
        Ring aborted = step(JOINT, new RingChange.Abort(Nodes.id(2)));
        Consumer<@Nullable String> late = Objects.requireNonNull(running.get(1));

        fixture.receive(A, new RingMessage.Decided(1, aborted));
        assertThat(cancelled).containsExactly(1, 2);
        assertThat(catchUp.progress()).isNull();
        startedPartitions.clear();
        fixture.receive(A, new RingMessage.Decided(1, step(aborted, JOIN)));
        late.accept(null);

        assertThat(startedPartitions).containsExactly(0, 1);
        assertThat(Objects.requireNonNull(catchUp.progress()).partitionsDone()).isZero();
    }

    @Test
    void startsOverAfterRestart() {
        fixture.receive(A, new RingMessage.Decided(1, JOINT));
        endAll();
        fixture.restart();
        startedPartitions.clear();

        catchUp = start(2);
        endAll();
        fixture.runPending();

        assertThat(startedPartitions).hasSize(8);
        assertThat(fixture.receivers(RingMessage.Prepare.class)).containsExactly(A);
    }

    private static Ring step(Ring ring, RingChange change) {
        try {
            return RingSteps.start(ring, change);
        } catch (RingSteps.Refused e) {
            throw new IllegalArgumentException(e);
        }
    }

    private static Ring synced(Ring ring) {
        try {
            return RingSteps.synced(ring, Nodes.id(2));
        } catch (RingSteps.Refused e) {
            throw new IllegalArgumentException(e);
        }
    }
}
