package io.murmur.quorum.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdmissionQueueTest {

    private static final int LIMIT = 16;
    private static final int GUARANTEED = 4;

    private final List<Runnable> timers = new ArrayList<>();
    private final List<Runnable> running = new ArrayList<>();

    /** Starts above the limit, because of clients that bypass the queue. */
    private int inFlight = 10 * LIMIT;

    private final AdmissionQueue queue = new AdmissionQueue(this::after, () -> 0, LIMIT, LIMIT, () -> inFlight);

    @Test
    void otherClientsCannotStarveQueuedRequests() {
        add(100, 1);
        runTimers();
        assertThat(running).hasSize(GUARANTEED);

        running.removeFirst().run();
        runTimers();

        assertThat(running).hasSize(GUARANTEED);
        assertThat(queue.size()).isEqualTo(100 - GUARANTEED - 1);
    }

    @Test
    void eachKeyCountsTowardsTheGuaranteedShare() {
        add(100, GUARANTEED);
        runTimers();

        assertThat(running).hasSize(1);
    }

    @Test
    void requestsThatEndImmediatelyDoNotUseTheGuaranteedShare() {
        for (int i = 0; i < 100; i++) {
            queue.add(Runnable::run);
        }
        runTimers();

        assertThat(queue.size()).isZero();
    }

    private void add(int requests, int keys) {
        for (int i = 0; i < requests; i++) {
            queue.add(onEnd -> {
                inFlight += keys;
                running.add(() -> {
                    inFlight -= keys;
                    queue.onRequestEnded();
                    onEnd.run();
                });
            });
        }
    }

    private Timers.Timer after(Duration unusedDelay, Runnable task) {
        timers.add(task);
        return () -> timers.remove(task);
    }

    private void runTimers() {
        List<Runnable> due = List.copyOf(timers);
        timers.clear();
        due.forEach(Runnable::run);
    }
}
