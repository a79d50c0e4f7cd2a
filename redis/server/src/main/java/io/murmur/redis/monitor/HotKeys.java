package io.murmur.redis.monitor;

import com.sun.management.OperatingSystemMXBean;
import io.murmur.model.Slots;
import io.murmur.model.sketch.TopKeys;
import io.murmur.redis.session.ResolvedCommand;
import java.lang.management.ManagementFactory;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the profiler behind {@code HOTKEYS}, which finds the keys that use the most time and network traffic on
 * this node. It uses the tables of {@link io.murmur.model.sketch.HotKeySketch}, but times every command, and therefore
 * runs only on request. Thread-safe.
 */
public final class HotKeys {

    /** As in Redis, a profile does not distinguish equal keys of different databases. */
    private static final String ALL_CACHES = "";

    /**
     * The options of a profiling run.
     *
     * @param byTime whether to rank keys by command duration
     * @param byBytes whether to rank keys by request and reply size
     * @param count the number of keys to report
     * @param millis the duration of the run, or 0 for no limit
     * @param sample one in this many commands is sampled
     * @param slots the slots to include, or null for all
     */
    public record ProfileOptions(
            boolean byTime,
            boolean byBytes,
            int count,
            long millis,
            int sample,
            @Nullable BitSet slots) {}

    /** The total duration and network traffic of a set of commands. */
    public record Cost(long nanos, long bytes) {

        static final Cost ZERO = new Cost(0, 0);

        Cost plus(long moreNanos, long moreBytes) {
            return new Cost(nanos + moreNanos, bytes + moreBytes);
        }
    }

    /**
     * The results of a profiling run.
     *
     * @param all the cost of all commands with keys
     * @param selected the cost of the commands in the selected slots
     * @param sampled the cost of the sampled commands in the selected slots
     * @param processMillis the node's CPU time since the run started
     * @param byTime the top keys by nanoseconds
     * @param byBytes the top keys by bytes
     */
    public record Report(
            ProfileOptions options,
            boolean isActive,
            long startMillis,
            long durationMillis,
            long processMillis,
            Cost all,
            Cost selected,
            Cost sampled,
            List<TopKeys.Sum> byTime,
            List<TopKeys.Sum> byBytes) {}

    private static final class Profile {
        private final ProfileOptions options;
        private final long startMillis = System.currentTimeMillis();
        private final long startNanos = System.nanoTime();
        private final long startProcessNanos = processNanos();
        private final TopKeys byTime = new TopKeys();
        private final TopKeys byBytes = new TopKeys();
        private final TopKeys byCalls = new TopKeys();
        private Cost all = Cost.ZERO;
        private Cost selected = Cost.ZERO;
        private Cost sampled = Cost.ZERO;
        private long endMillis = -1;

        Profile(ProfileOptions options) {
            this.options = options;
        }

        long durationMillis() {
            return endMillis < 0 ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) : endMillis;
        }

        void add(List<byte[]> keys, long nanos, long bytes) {
            all = all.plus(nanos, bytes);
            if (options.slots() != null && !options.slots().get(Slots.of(keys.get(0)))) {
                return;
            }
            selected = selected.plus(nanos, bytes);
            if (ThreadLocalRandom.current().nextInt(options.sample()) > 0) {
                return;
            }
            sampled = sampled.plus(nanos, bytes);
            for (byte[] key : keys) {
                byCalls.add(ALL_CACHES, key, 1, false);
                byTime.add(ALL_CACHES, key, options.byTime() ? nanos / keys.size() : 0, false);
                byBytes.add(ALL_CACHES, key, options.byBytes() ? bytes / keys.size() : 0, false);
            }
        }
    }

    private static long processNanos() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getProcessCpuTime()
                : 0;
    }

    private @Nullable Profile profile;
    private volatile boolean isActive;

    /** Returns whether profiling is active. */
    public boolean isActive() {
        return isActive;
    }

    /**
     * Starts profiling and discards the previous results. Returns false, without evaluating the options, if profiling
     * is already active.
     */
    public synchronized boolean start(Supplier<ProfileOptions> options) {
        endIfDue();
        if (isActive) {
            return false;
        }
        profile = new Profile(options.get());
        isActive = true;
        return true;
    }

    /** Stops profiling. Returns false if it was not active. */
    public synchronized boolean stop() {
        endIfDue();
        if (!isActive || profile == null) {
            return false;
        }
        profile.endMillis = profile.durationMillis();
        isActive = false;
        return true;
    }

    private void endIfDue() {
        if (isActive && profile != null) {
            long maxMillis = profile.options.millis();
            if (maxMillis > 0 && profile.durationMillis() >= maxMillis) {
                profile.endMillis = maxMillis;
                isActive = false;
            }
        }
    }

    /** Discards the results. Returns false, and does nothing, if profiling is still active. */
    public synchronized boolean reset() {
        endIfDue();
        if (isActive) {
            return false;
        }
        profile = null;
        return true;
    }

    /** Returns the results so far, or null if there is no profiling run. */
    public synchronized @Nullable Report report() {
        endIfDue();
        Profile last = profile;
        return last == null
                ? null
                : new Report(
                        last.options,
                        isActive,
                        last.startMillis,
                        last.durationMillis(),
                        TimeUnit.NANOSECONDS.toMillis(processNanos() - last.startProcessNanos),
                        last.all,
                        last.selected,
                        last.sampled,
                        last.byTime.highestFirst().limit(last.options.count()).toList(),
                        last.byBytes.highestFirst().limit(last.options.count()).toList());
    }

    /** Returns the approximate number of sampled commands that accessed a key, or -1 if there is no profiling run. */
    public synchronized long calls(byte[] key) {
        return profile == null ? -1 : profile.byCalls.sum(ALL_CACHES, key);
    }

    /**
     * Records a completed command.
     *
     * @param bytes the combined size of the request and the reply
     */
    public void add(ResolvedCommand command, long nanos, long bytes) {
        List<byte[]> keys = isActive && KeyAccesses.isAccess(command) ? command.keyArguments() : List.of();
        if (!keys.isEmpty()) {
            add(keys, nanos, bytes);
        }
    }

    private synchronized void add(List<byte[]> keys, long nanos, long bytes) {
        endIfDue();
        if (isActive && profile != null) {
            profile.add(keys, nanos, bytes);
        }
    }
}
