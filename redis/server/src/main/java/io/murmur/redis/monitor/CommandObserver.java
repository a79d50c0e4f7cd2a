package io.murmur.redis.monitor;

import java.util.concurrent.TimeUnit;

/**
 * Holds the state of {@code MONITOR} and {@code HOTKEYS}, and decides which commands to record in them and in the node's
 * {@link SlowLog}. A command that is not recorded costs one comparison. Thread-safe.
 */
public final class CommandObserver {

    /** Maximum number of consecutive fast commands that are timed as one batch. */
    private static final int MAX_BATCH_SIZE = 64;

    /** The interval at which {@link #tick} must be called. */
    public static final long TICK_MILLIS = 25;

    private final SlowLog slowLog;

    private final Monitors monitors = new Monitors();
    private final HotKeys hotKeys = new HotKeys();
    private volatile long tickNanos = System.nanoTime();

    CommandObserver(SlowLog slowLog) {
        this.slowLog = slowLog;
    }

    public SlowLog slowLog() {
        return slowLog;
    }

    public Monitors monitors() {
        return monitors;
    }

    public HotKeys hotKeys() {
        return hotKeys;
    }

    /** Returns whether {@code MONITOR} or {@code HOTKEYS} is active, so that every command must be recorded. */
    public boolean recordsAll() {
        return monitors.hasMonitors() || hotKeys.isActive();
    }

    /** Advances the coarse clock; see {@link #currentTick}. */
    public void tick() {
        tickNanos = System.nanoTime();
    }

    /**
     * Returns a coarse clock that changes every {@value #TICK_MILLIS} ms. A change during a command shows that it may
     * have been slow, without reading the system clock after every command.
     */
    public long currentTick() {
        return tickNanos;
    }

    /**
     * Returns how many consecutive commands may share one clock reading. Returns 1 if the slow log or latency threshold
     * is so low that {@link #currentTick} could miss a slow command.
     */
    public int maxBatchSize() {
        return slowLog.isSlow(TimeUnit.MILLISECONDS.toNanos(2 * TICK_MILLIS) - 1) ? 1 : MAX_BATCH_SIZE;
    }

    /** Returns whether a command of this duration must be recorded. */
    public boolean shouldRecord(long durationNanos) {
        return slowLog.isSlow(durationNanos) || recordsAll();
    }
}
