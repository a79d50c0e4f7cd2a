package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PacedScansTest {

    private static final int STEPS = 20;

    @ParameterizedTest
    @CsvSource({"10, 20", "40, 80", "1000, 1050"})
    void runsOneStepAtATimeAndPausesAsLongUpToALimit(long stepMillis, long intervalMillis) {
        SyncWorld sync = new SyncWorld(1, Rings.THREE);
        NodeEnvironment node = Objects.requireNonNull(sync.environment.get(Rings.A));
        PacedScans pace = new PacedScans(node.clock(), node.timers());
        List<Long> endNanos = new ArrayList<>();

        for (int step = 0; step < STEPS; step++) {
            pace.submit(
                    onRead -> node.timers()
                            .after(
                                    Duration.ofMillis(stepMillis),
                                    () -> onRead.accept(new ScanOutcome.CellPage(List.of(), false))),
                    outcome -> endNanos.add(sync.world.nowNanos()));
        }
        sync.await(() -> endNanos.size() == STEPS, Duration.ofMinutes(1));

        assertThat((endNanos.getLast() - endNanos.getFirst()) / 1e6 / (STEPS - 1))
                .isBetween(intervalMillis - 1.0, intervalMillis + 4.0);
    }

    @ParameterizedTest
    @CsvSource({"1, 10", "100000, 100", "1000000, 200"})
    void pausesLongerWhileTimersAreLateAndRecovers(int stepBytes, long busyPauseMillis) {
        ScanOutcome page = new ScanOutcome.CellPage(
                List.of(new KeyedCell(Key.of("cache", "key"), SyncWorld.live(1, stepBytes))), false);
        SyncWorld sync = new SyncWorld(1, Rings.THREE);
        NodeEnvironment node = Objects.requireNonNull(sync.environment.get(Rings.A));
        int busySteps = 30;
        int allSteps = 300;
        List<Duration> pauses = new ArrayList<>();
        PacedScans pace = new PacedScans(node.clock(), (delay, task) -> {
            pauses.add(delay);
            return node.timers().after(delay.plusMillis(pauses.size() <= busySteps ? 5 : 0), task);
        });

        for (int step = 0; step < allSteps; step++) {
            pace.submit(onRead -> node.timers().after(Duration.ofMillis(10), () -> onRead.accept(page)), _ -> {});
        }
        sync.await(() -> pauses.size() == allSteps, Duration.ofMinutes(1));

        assertThat(pauses.get(busySteps))
                .isBetween(Duration.ofMillis(busyPauseMillis), Duration.ofMillis(busyPauseMillis + 5));
        assertThat(pauses.getLast()).isBetween(Duration.ofMillis(10), Duration.ofMillis(15));
    }
}
