package io.murmur.simulation;

import io.murmur.spi.Loop;
import io.murmur.spi.Timers;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A simulated thread that runs tasks one at a time in submission order. Each task consumes simulated time. */
final class SimulatedThread implements Loop {

    private final EventScheduler scheduler;
    private final LongSupplier taskNanos;
    private final Supplier<CpuQuota> quota;
    private final Consumer<Runnable> taskRunner;
    private final Timers timers;
    private long busyUntilNanos;
    private boolean isRunning;

    /**
     * Creates a thread whose tasks run as events of {@code scheduler}.
     *
     * @param taskNanos supplies the duration of the next task
     * @param taskRunner runs a task in the owning process, or drops it if the process has exited
     */
    SimulatedThread(
            EventScheduler scheduler,
            Oscillator oscillator,
            LongSupplier taskNanos,
            Supplier<CpuQuota> quota,
            Consumer<Runnable> taskRunner) {
        this.scheduler = scheduler;
        this.taskNanos = taskNanos;
        this.quota = quota;
        this.taskRunner = taskRunner;
        this.timers = new SimulatedTimers(scheduler, oscillator, this);
    }

    @Override
    public void execute(Runnable task) {
        busyUntilNanos =
                quota.get().nextRunnableNanos(Math.max(busyUntilNanos, scheduler.nowNanos()) + taskNanos.getAsLong());
        scheduler.at(
                busyUntilNanos,
                () -> taskRunner.accept(() -> {
                    isRunning = true;
                    try {
                        task.run();
                    } finally {
                        isRunning = false;
                    }
                }));
    }

    @Override
    public boolean isCurrent() {
        return isRunning;
    }

    @Override
    public Timers timers() {
        return timers;
    }

    /**
     * Pauses the thread for {@code nanos}, like SIGSTOP or a long GC pause. Tasks that are already queued still run.
     */
    void stall(long nanos) {
        busyUntilNanos = Math.max(busyUntilNanos, scheduler.nowNanos()) + nanos;
    }
}
