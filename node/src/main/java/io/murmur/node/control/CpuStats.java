package io.murmur.node.control;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import io.murmur.redis.backend.NodeInfo.CpuTime;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/** Reads from Linux how much CPU time a process has used, may use, and has waited for. Thread-safe. */
public final class CpuStats {

    public static final CpuStats THIS_PROCESS = new CpuStats(Path.of("/proc/self"), Path.of("/sys/fs/cgroup"));

    /** The unit of {@code /proc/PID/stat}, which is the same on all common architectures. */
    private static final double TICKS_PER_SECOND = 100;

    private final Path process;
    private final Path cgroups;
    private Map<String, Long> waitNanosByThread = Map.of();
    private long waitNanos;

    /**
     * The CPU limit of a control group, and its effect since the group was created.
     *
     * @param periods the scheduling periods, usually of 100 ms, in which the group has run
     * @param throttledPeriods the periods in which it was stopped because it had used up its quota
     */
    public record Quota(double cores, long periods, long throttledPeriods, double throttledSeconds) {}

    CpuStats(Path process, Path cgroups) {
        this.process = process;
        this.cgroups = cgroups;
    }

    /** Returns the CPU time used so far, or nothing outside Linux. */
    public Optional<CpuTime> used() {
        List<String> stat = words(process.resolve("stat"));
        // Counts from the end of the name, which may contain spaces. The times are the fields 14 and 15.
        int name = Iterables.indexOf(stat, word -> word.endsWith(")"));
        return name < 0
                ? Optional.empty()
                : Optional.of(new CpuTime(
                        Long.parseLong(stat.get(name + 12)) / TICKS_PER_SECOND,
                        Long.parseLong(stat.get(name + 13)) / TICKS_PER_SECOND));
    }

    /**
     * Returns the total time for which threads were ready to run but had no core, or nothing outside Linux. It never
     * decreases, although threads end.
     */
    public synchronized OptionalDouble waitSeconds() {
        Map<String, Long> current = new HashMap<>();
        for (File thread :
                Objects.requireNonNullElse(process.resolve("task").toFile().listFiles(), new File[0])) {
            List<String> schedstat = words(thread.toPath().resolve("schedstat"));
            if (schedstat.size() > 1) {
                long nanos = Long.parseLong(schedstat.get(1));
                current.put(thread.getName(), nanos);
                waitNanos += Math.max(0, nanos - waitNanosByThread.getOrDefault(thread.getName(), 0L));
            }
        }
        waitNanosByThread = current;
        return current.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(waitNanos / 1e9);
    }

    /** Returns the lowest limit of the process's control group and its ancestors, or else all cores. */
    public Quota quota() {
        Quota lowest = null;
        for (String line : words(process.resolve("cgroup"))) {
            // A line is id:controllers:path. Version 2 lists no controllers.
            String[] fields = line.split(":", 3);
            if (fields.length == 3 && fields[1].matches("|(.*,)?cpu(,.*)?")) {
                Path root = fields[1].isEmpty() ? cgroups : cgroups.resolve("cpu");
                // In a container, the path may not exist, because the root is the container's own group.
                for (Path group = Path.of(root + fields[2]);
                        group != null && group.startsWith(root);
                        group = group.getParent()) {
                    Quota quota = quotaOf(group);
                    lowest = quota != null && (lowest == null || quota.cores() < lowest.cores()) ? quota : lowest;
                }
            }
        }
        int processors = Runtime.getRuntime().availableProcessors();
        return lowest == null || lowest.cores() > processors ? new Quota(processors, 0, 0, 0) : lowest;
    }

    private static @Nullable Quota quotaOf(Path group) {
        List<String> limit =
                words(group.resolve("cpu.max"), group.resolve("cpu.cfs_quota_us"), group.resolve("cpu.cfs_period_us"));
        if (limit.size() != 2 || !limit.getFirst().matches("\\d+")) {
            return null;
        }
        List<String> stat = words(group.resolve("cpu.stat"));
        return new Quota(
                Double.parseDouble(limit.get(0)) / Double.parseDouble(limit.get(1)),
                valueOf("nr_periods", stat),
                valueOf("nr_throttled", stat),
                valueOf("throttled_usec", stat) / 1e6 + valueOf("throttled_time", stat) / 1e9);
    }

    private static long valueOf(String name, List<String> stat) {
        return stat.contains(name) ? Long.parseLong(stat.get(stat.indexOf(name) + 1)) : 0;
    }

    /** Returns the words of those files that can be read. */
    private static List<String> words(Path... files) {
        StringBuilder text = new StringBuilder();
        for (Path file : files) {
            try {
                text.append(Files.readString(file)).append(' ');
            } catch (IOException e) {
                // This kernel or cgroup version has no such file, or the thread has ended.
            }
        }
        return Splitter.on(CharMatcher.whitespace()).omitEmptyStrings().splitToList(text);
    }
}
