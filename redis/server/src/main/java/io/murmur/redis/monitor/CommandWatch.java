package io.murmur.redis.monitor;

import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.ResolvedCommand;
import java.util.concurrent.TimeUnit;

/** Watch over the commands of a node's clients. What nobody wants to know of a command costs it a comparison. From any thread. */
public final class CommandWatch {

    /** Of so many quick commands in a row only the whole is timed. */
    private static final int LONGEST_ROW = 64;

    /** So often {@link #nextTurn} is to be called. */
    public static final long TURN_MILLIS = 25;

    private static final long NEVER = Long.MAX_VALUE;

    private final SlowLog slowLog = new SlowLog();
    private final AclLog aclLog = new AclLog(System::currentTimeMillis);
    private final LatencyMonitor latencies = new LatencyMonitor();
    private final Monitors monitors = new Monitors();
    private final HotKeys hotKeys = new HotKeys();
    private volatile long turnNanos = System.nanoTime();
    private volatile long slowMicros = -1;
    private volatile long spikeMillis;

    /** What took less is neither slow nor a spike. */
    private volatile long leastNanos = NEVER;

    public SlowLog slowLog() {
        return slowLog;
    }

    public AclLog aclLog() {
        return aclLog;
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

    /** Returns whether somebody wants to know of each command, however quick. */
    public boolean wantsAll() {
        return monitors.areAny() || hotKeys.isActive();
    }

    /** Returns from how many microseconds on a command is logged; below 0 when none is. */
    public long slowMicros() {
        return slowMicros;
    }

    /** Logs commands from now on that take so long or longer; none with a number below 0. */
    public synchronized void slowMicros(long micros) {
        slowMicros = micros;
        findLeast();
    }

    /** Returns from how many milliseconds on a command is a spike of latency; 0 when none is. */
    public long spikeMillis() {
        return spikeMillis;
    }

    /** Takes commands for spikes of latency from now on that take so long or longer; none with 0. */
    public synchronized void spikeMillis(long millis) {
        spikeMillis = millis;
        findLeast();
    }

    private void findLeast() {
        long slowNanos = slowMicros < 0 ? NEVER : TimeUnit.MICROSECONDS.toNanos(slowMicros);
        long spikeNanos = spikeMillis == 0 ? NEVER : TimeUnit.MILLISECONDS.toNanos(spikeMillis);
        leastNanos = Math.min(slowNanos, spikeNanos);
    }

    /** Tells that some time has passed; see {@link #turn}. */
    public void nextTurn() {
        turnNanos = System.nanoTime();
    }

    /**
     * Returns a number that changes every {@value #TURN_MILLIS} ms. When it has changed since the command before, this one may have been slow: so that is known without
     * a look at the clock behind each.
     */
    public long turn() {
        return turnNanos;
    }

    /** Returns how many commands may be timed together: one where a slow one might begin and end in the same turn. */
    public int longestRow() {
        return leastNanos < TimeUnit.MILLISECONDS.toNanos(2 * TURN_MILLIS) ? 1 : LONGEST_ROW;
    }

    /** Returns whether anybody wants to know of a command that took so long. */
    public boolean wants(long tookNanos) {
        return tookNanos >= leastNanos || wantsAll();
    }

    /** Hears of a command that has ended, or of the last of some that were timed together. On the connection's loop. */
    public void ended(ResolvedCommand command, ClientSession session, long tookNanos) {
        if (tookNanos >= leastNanos) {
            note(command, session, tookNanos);
        }
    }

    private void note(ResolvedCommand command, ClientSession session, long tookNanos) {
        long unixSeconds = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
        long micros = TimeUnit.NANOSECONDS.toMicros(tookNanos);
        if (slowMicros >= 0 && micros >= slowMicros) {
            slowLog.add(unixSeconds, micros, ShownWords.of(command), session);
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(tookNanos);
        if (spikeMillis > 0 && millis >= spikeMillis) {
            latencies.add(
                    command.command().flags().contains(Flag.FAST) ? "fast-command" : "command", unixSeconds, millis);
        }
    }
}
