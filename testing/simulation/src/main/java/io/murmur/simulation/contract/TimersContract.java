package io.murmur.simulation.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Clock;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Contract tests for {@link Timers}. Subclasses provide the timers and their event loop. */
public abstract class TimersContract {

    private final Queue<String> events = new ConcurrentLinkedQueue<>();

    /** Returns the timers under test. */
    protected abstract Timers timers();

    /** Returns the clock of the timers' event loop. */
    protected abstract Clock clock();

    /** Runs a task, possibly asynchronously, on the timers' event loop. */
    protected abstract void runOnEventLoop(Runnable task);

    /** Returns whether the current thread is the timers' event loop. */
    protected abstract boolean isOnEventLoop();

    /** Waits until the condition holds, and throws after a timeout of several seconds. */
    protected abstract void await(BooleanSupplier condition);

    @Test
    void runsTaskOnceAfterDelay() {
        AtomicLong dueNanos = new AtomicLong();
        AtomicLong ranNanos = new AtomicLong();
        runOnEventLoop(() -> {
            dueNanos.set(clock().monotonicNanos() + Duration.ofMillis(20).toNanos());
            timers().after(Duration.ofMillis(20), () -> {
                ranNanos.set(clock().monotonicNanos());
                events.add("task");
            });
            timers().after(Duration.ofMillis(60), () -> events.add("much later"));
        });

        await(() -> events.contains("much later"));

        assertThat(events).containsExactly("task", "much later");
        assertThat(ranNanos.get()).isGreaterThanOrEqualTo(dueNanos.get());
    }

    @Test
    void cancelledTaskNeverRuns() {
        runOnEventLoop(() -> {
            Timers.Timer timer = timers().after(Duration.ofMillis(10), () -> events.add("cancelled"));
            timers().after(Duration.ofMillis(40), () -> events.add("later"));
            timer.cancel();
        });

        await(() -> events.contains("later"));

        assertThat(events).containsExactly("later");
    }

    @Test
    void taskCanCancelAnotherDueAtSameTime() {
        runOnEventLoop(() -> {
            Timers.Timer[] timers = new Timers.Timer[2];
            for (int i = 0; i < 2; i++) {
                int other = 1 - i;
                timers[i] = timers().after(Duration.ofMillis(10), () -> {
                    events.add("one");
                    timers[other].cancel();
                });
            }
            timers().after(Duration.ofMillis(40), () -> events.add("later"));
        });

        await(() -> events.contains("later"));

        assertThat(events).containsExactly("one", "later");
    }

    @Test
    void cancellingCompletedTaskHasNoEffect() {
        runOnEventLoop(() -> {
            Timers.Timer timer = timers().after(Duration.ofMillis(1), () -> events.add("task"));
            timers().after(Duration.ofMillis(30), () -> {
                timer.cancel();
                events.add("later");
            });
        });

        await(() -> events.contains("later"));

        assertThat(events).containsExactly("task", "later");
    }

    @Test
    void nonPositiveDelayRunsAfterCurrentTask() {
        for (Duration delay : List.of(Duration.ZERO, Duration.ofMillis(-5))) {
            events.clear();
            runOnEventLoop(() -> {
                timers().after(delay, () -> events.add("timer"));
                events.add("task ends");
            });

            await(() -> events.contains("timer"));

            assertThat(events).containsExactly("task ends", "timer");
        }
    }

    @Test
    void runsTasksOnEventLoop() {
        runOnEventLoop(
                () -> timers().after(Duration.ofMillis(1), () -> events.add(isOnEventLoop() ? "owner" : "stranger")));

        await(() -> !events.isEmpty());

        assertThat(events).containsExactly("owner");
    }
}
