package io.murmur.benchmarks.peers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the CPU time, memory and disk writes of server processes on Linux. Also polls their short-lived children,
 * such as Redis' AOF rewrite; the last sample of an exited child stays in the total.
 */
final class ServerUsage implements AutoCloseable {

    private static final int POLL_MILLIS = 200;
    private static final Usage ZERO = new Usage(0, 0);

    private final List<ProcessHandle> servers;
    private final Map<ProcessHandle, Usage> lastSeen = new HashMap<>();
    private final Thread watcher;

    /** Cumulative usage since process start. Linux counts written bytes in whole dirty pages. */
    record Usage(long cpuMicros, long writtenBytes) {

        Usage plus(Usage other) {
            return new Usage(cpuMicros + other.cpuMicros, writtenBytes + other.writtenBytes);
        }

        Usage minus(Usage other) {
            return new Usage(cpuMicros - other.cpuMicros, writtenBytes - other.writtenBytes);
        }
    }

    ServerUsage(List<ProcessHandle> servers) {
        this.servers = List.copyOf(servers);
        this.watcher = Thread.ofPlatform().daemon().name("server-usage").start(this::watch);
    }

    private void watch() {
        try {
            while (true) {
                read();
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    synchronized Usage read() {
        for (ProcessHandle server : servers) {
            sample(server);
            children(server).forEach(this::sample);
        }
        return lastSeen.values().stream().reduce(ZERO, Usage::plus);
    }

    private void sample(ProcessHandle process) {
        try {
            long cpuMicros =
                    process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1000;
            Usage now = new Usage(cpuMicros, number(process, "io", "write_bytes:"));
            Usage before = lastSeen.getOrDefault(process, ZERO);
            // An exiting process reports zeros.
            if (now.cpuMicros >= before.cpuMicros && now.writtenBytes >= before.writtenBytes) {
                lastSeen.put(process, now);
            }
        } catch (IOException e) {
            // The process has exited, so its last sample stays.
        }
    }

    private static List<ProcessHandle> children(ProcessHandle process) {
        Path list = Path.of("/proc", String.valueOf(process.pid()), "task", String.valueOf(process.pid()), "children");
        try {
            String pids = Files.readString(list).strip();
            return pids.isEmpty()
                    ? List.of()
                    : List.of(pids.split(" ")).stream()
                            .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                            .toList();
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Returns the servers' total resident memory. Excludes forked children, which share most of their pages. */
    long residentBytes() throws IOException {
        long sum = 0;
        for (ProcessHandle server : servers) {
            sum += 1024 * number(server, "status", "VmRSS:");
        }
        return sum;
    }

    /** Reads a numeric field from a file in {@code /proc/PID}. */
    private static long number(ProcessHandle process, String file, String field) throws IOException {
        Path path = Path.of("/proc", String.valueOf(process.pid()), file);
        for (String line : Files.readAllLines(path)) {
            if (line.startsWith(field)) {
                return Long.parseLong(
                        line.substring(field.length()).replace("kB", "").strip());
            }
        }
        throw new NoSuchFileException(path + " has no " + field + " (this is measured on Linux only)");
    }

    @Override
    public void close() {
        watcher.interrupt();
    }
}
