package io.murmur.redis.monitor;

import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.ResolvedCommand;
import java.util.concurrent.TimeUnit;

/**
 * Holds the state of {@code SLOWLOG}, {@code LATENCY}, {@code MONITOR} and {@code HOTKEYS}, and
 * decides which commands to record. A command that is not recorded costs one comparison. Thread-safe.
 */
public final class CommandObserver {

    /** Maximum number of consecutive fast commands that are timed as one batch. */
    private static final int MAX_BATCH_SIZE = 64;

    /** The interval at which {@link #tick} must be called. */
    public static final long TICK_MILLIS = 25;

    private static final long NEVER = Long.MAX_VALUE;

    private final SlowLog slowLog = new SlowLog();
    private final LatencyMonitor latencies = new LatencyMonitor();
    private final Monitors monitors = new Monitors();
    private final HotKeys hotKeys = new HotKeys();
    private volatile long tickNanos = System.nanoTime();
    private volatile long slowMicros = -1;
    private volatile long spikeMillis;

    /** The lower of the slow log threshold and the latency monitor threshold. */
    private volatile long minThresholdNanos = NEVER;

    public SlowLog slowLog() {
        return slowLog;
    }

    public LatencyMonitor latencies() {
        return latencies;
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

    /** Returns the slow log threshold in microseconds; negative if the log is disabled. */
    public long slowMicros() {
        return slowMicros;
    }

    /** Sets the slow log threshold in microseconds. A negative value disables the log. */
    public synchronized void slowMicros(long micros) {
        slowMicros = micros;
        updateMinThreshold();
    }

    /** Returns the latency monitor threshold in milliseconds; 0 if the monitor is disabled. */
    public long spikeMillis() {
        return spikeMillis;
    }

    /** Sets the latency monitor threshold in milliseconds. 0 disables the monitor. */
    public synchronized void spikeMillis(long millis) {
        spikeMillis = millis;
        updateMinThreshold();
    }

    private void updateMinThreshold() {
        long slowNanos = slowMicros < 0 ? NEVER : TimeUnit.MICROSECONDS.toNanos(slowMicros);
        long spikeNanos = spikeMillis == 0 ? NEVER : TimeUnit.MILLISECONDS.toNanos(spikeMillis);
        minThresholdNanos = Math.min(slowNanos, spikeNanos);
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
        return minThresholdNanos < TimeUnit.MILLISECONDS.toNanos(2 * TICK_MILLIS) ? 1 : MAX_BATCH_SIZE;
    }

    /** Returns whether a command of this duration must be recorded. */
    public boolean shouldRecord(long durationNanos) {
        return durationNanos >= minThresholdNanos || recordsAll();
    }

    /**
     * Adds a completed command to the slow log and the latency monitor if its duration reaches their thresholds. For
     * commands that were timed together, pass the last one. Runs on the connection's event loop.
     */
    public void onCompleted(ResolvedCommand command, ClientSession session, long durationNanos) {
        if (durationNanos >= minThresholdNanos) {
            recordSlow(command, session, durationNanos);
        }
    }

    private void recordSlow(ResolvedCommand command, ClientSession session, long durationNanos) {
        long unixSeconds = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
        long micros = TimeUnit.NANOSECONDS.toMicros(durationNanos);
        if (slowMicros >= 0 && micros >= slowMicros) {
            slowLog.add(unixSeconds, micros, RedactedArguments.of(command), session);
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(durationNanos);
        if (spikeMillis > 0 && millis >= spikeMillis) {
            latencies.add(
                    command.command().flags().contains(Flag.FAST) ? "fast-command" : "command", unixSeconds, millis);
        }
    }
}
