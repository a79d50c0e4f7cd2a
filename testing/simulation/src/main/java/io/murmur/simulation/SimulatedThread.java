package io.murmur.simulation;

import io.murmur.cluster.Loop;
import io.murmur.cluster.Timers;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** One thread of one life: tasks run one at a time in the order given, each after the time it takes. */
final class SimulatedThread implements Loop {

    private final Calendar calendar;
    private final LongSupplier taskNanos;
    private final Consumer<Runnable> life;
    private final Timers timers;
    private long busyUntilNanos;
    private boolean isRunning;

    /**
     * @param taskNanos how long the next task takes
     * @param life runs a task as this life's, or not at all when that has ended
     */
    SimulatedThread(Calendar calendar, LongSupplier taskNanos, Consumer<Runnable> life) {
        this.calendar = calendar;
        this.taskNanos = taskNanos;
        this.life = life;
        this.timers = new SimulatedTimers(calendar, this);
    }

    @Override
    public void execute(Runnable task) {
        busyUntilNanos = Math.max(busyUntilNanos, calendar.nowNanos()) + taskNanos.getAsLong();
        calendar.at(
                busyUntilNanos,
                () -> life.accept(() -> {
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

    /** Does nothing for so long (SIGSTOP, a long collection). Tasks already due still run. */
    void stall(long nanos) {
        busyUntilNanos = Math.max(busyUntilNanos, calendar.nowNanos()) + nanos;
    }
}
