package io.murmur.redis.monitor;

import com.sun.management.OperatingSystemMXBean;
import io.murmur.model.Slots;
import io.murmur.redis.session.ResolvedCommand;
import java.lang.management.ManagementFactory;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Search for the keys on which this node spends most, while HOTKEYS has it done. From any thread. */
public final class HotKeys {

    /**
     * What is searched for.
     *
     * @param byTime whether keys are wanted by the time that their commands took
     * @param byBytes whether keys are wanted by the bytes of their commands and answers
     * @param count of keys that are wanted
     * @param millis after which the search ends; 0 for never
     * @param sample one of so many commands is looked at
     * @param slots of the keys; null for all
     */
    public record Wanted(
            boolean byTime,
            boolean byBytes,
            int count,
            long millis,
            int sample,
            @Nullable BitSet slots) {}

    /** What commands took together. */
    public record Spent(long nanos, long bytes) {

        static final Spent NOTHING = new Spent(0, 0);

        Spent and(long moreNanos, long moreBytes) {
            return new Spent(nanos + moreNanos, bytes + moreBytes);
        }
    }

    /**
     * What has been found.
     *
     * @param all what all commands with keys took
     * @param selected those of the slots that were wanted
     * @param sampled those of them that were looked at
     * @param processMillis of processor time that the node has used since it began
     * @param byTime keys and nanoseconds
     * @param byBytes keys and bytes
     */
    public record Found(
            Wanted wanted,
            boolean isActive,
            long startMillis,
            long durationMillis,
            long processMillis,
            Spent all,
            Spent selected,
            Spent sampled,
            List<TopKeys.Sum> byTime,
            List<TopKeys.Sum> byBytes) {}

    private static final class Search {
        private final Wanted wanted;
        private final long startMillis = System.currentTimeMillis();
        private final long startNanos = System.nanoTime();
        private final long startProcessNanos = processNanos();
        private final TopKeys byTime = new TopKeys();
        private final TopKeys byBytes = new TopKeys();
        private final TopKeys byCalls = new TopKeys();
        private Spent all = Spent.NOTHING;
        private Spent selected = Spent.NOTHING;
        private Spent sampled = Spent.NOTHING;
        private long endMillis = -1;

        Search(Wanted wanted) {
            this.wanted = wanted;
        }

        long durationMillis() {
            return endMillis < 0 ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) : endMillis;
        }

        void add(List<byte[]> keys, long nanos, long bytes) {
            all = all.and(nanos, bytes);
            if (wanted.slots() != null && !wanted.slots().get(Slots.of(keys.get(0)))) {
                return;
            }
            selected = selected.and(nanos, bytes);
            if (ThreadLocalRandom.current().nextInt(wanted.sample()) > 0) {
                return;
            }
            sampled = sampled.and(nanos, bytes);
            for (byte[] key : keys) {
                byCalls.add(key, 1);
                byTime.add(key, wanted.byTime() ? nanos / keys.size() : 0);
                byBytes.add(key, wanted.byBytes() ? bytes / keys.size() : 0);
            }
        }
    }

    private static long processNanos() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getProcessCpuTime()
                : 0;
    }

    private @Nullable Search search;
    private volatile boolean isActive;

    /** Returns whether commands are looked at. */
    public boolean isActive() {
        return isActive;
    }

    /** Begins a search in place of the last one; returns false when that goes on still, and does not ask what is wanted then. */
    public synchronized boolean start(Supplier<Wanted> wanted) {
        endIfDue();
        if (isActive) {
            return false;
        }
        search = new Search(wanted.get());
        isActive = true;
        return true;
    }

    /** Ends the search; returns false when there is none that goes on. */
    public synchronized boolean stop() {
        endIfDue();
        if (!isActive || search == null) {
            return false;
        }
        search.endMillis = search.durationMillis();
        isActive = false;
        return true;
    }

    private void endIfDue() {
        if (isActive && search != null) {
            long most = search.wanted.millis();
            if (most > 0 && search.durationMillis() >= most) {
                search.endMillis = most;
                isActive = false;
            }
        }
    }

    /** Forgets what was found; returns false when the search goes on still. */
    public synchronized boolean forget() {
        endIfDue();
        if (isActive) {
            return false;
        }
        search = null;
        return true;
    }

    /** Returns what has been found so far; null when nothing was searched for. */
    public synchronized @Nullable Found found() {
        endIfDue();
        Search last = search;
        return last == null
                ? null
                : new Found(
                        last.wanted,
                        isActive,
                        last.startMillis,
                        last.durationMillis(),
                        TimeUnit.NANOSECONDS.toMillis(processNanos() - last.startProcessNanos),
                        last.all,
                        last.selected,
                        last.sampled,
                        last.byTime.greatest(last.wanted.count()),
                        last.byBytes.greatest(last.wanted.count()));
    }

    /** Returns how many of the commands that were looked at have named a key, about; -1 when nothing was searched for. */
    public synchronized long calls(byte[] key) {
        return search == null ? -1 : search.byCalls.sum(key);
    }

    /**
     * Looks at a command that has ended.
     *
     * @param bytes of the command and its answer
     */
    public void add(ResolvedCommand command, long nanos, long bytes) {
        // Who asks how often a key is used, as redis-cli --hotkeys does of all keys, does not use it.
        boolean isOfUse = isActive && !command.command().name().equals("object|freq");
        List<byte[]> keys = isOfUse ? command.keyWords() : List.of();
        if (!keys.isEmpty()) {
            add(keys, nanos, bytes);
        }
    }

    private synchronized void add(List<byte[]> keys, long nanos, long bytes) {
        endIfDue();
        if (isActive && search != null) {
            search.add(keys, nanos, bytes);
        }
    }
}
