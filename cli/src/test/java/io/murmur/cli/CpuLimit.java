package io.murmur.cli;

import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A control group that limits CPU time as a container's limit does. Needs root, and cgroup v1 or v2. */
final class CpuLimit implements AutoCloseable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final int PERIOD_MICROS = 100_000;

    private final Path group;

    CpuLimit(double cores) throws IOException {
        long quotaMicros = Math.round(cores * PERIOD_MICROS);
        boolean isVersion2 = Files.exists(ROOT.resolve("cgroup.controllers"));
        group = Files.createTempDirectory(isVersion2 ? ROOT : ROOT.resolve("cpu"), "murmur-");
        if (isVersion2) {
            Files.writeString(group.resolve("cpu.max"), quotaMicros + " " + PERIOD_MICROS);
        } else {
            Files.writeString(group.resolve("cpu.cfs_quota_us"), String.valueOf(quotaMicros));
        }
    }

    /** Applies the limit to a process and its future children. */
    void add(Process process) throws IOException {
        Files.writeString(group.resolve("cgroup.procs"), String.valueOf(process.pid()));
    }

    /** Deletes the group when its processes have exited. */
    @Override
    public void close() {
        Await.until(
                "the processes of " + group + " exit",
                Duration.ofMinutes(1),
                () -> group.toFile().delete());
    }
}
