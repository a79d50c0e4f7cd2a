package io.murmur.cli;

import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A control group that limits CPU time or memory as a container's limit does. Needs root, and cgroup v1 or v2. */
final class ControlGroup implements AutoCloseable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final boolean IS_VERSION_2 = Files.exists(ROOT.resolve("cgroup.controllers"));
    private static final int PERIOD_MICROS = 100_000;

    private final Path group;

    private ControlGroup(String controller) throws IOException {
        group = Files.createTempDirectory(IS_VERSION_2 ? ROOT : ROOT.resolve(controller), "murmur-");
    }

    static ControlGroup ofCores(double cores) throws IOException {
        long quotaMicros = Math.round(cores * PERIOD_MICROS);
        ControlGroup cpu = new ControlGroup("cpu");
        if (IS_VERSION_2) {
            cpu.set("cpu.max", quotaMicros + " " + PERIOD_MICROS);
        } else {
            cpu.set("cpu.cfs_quota_us", quotaMicros);
        }
        return cpu;
    }

    /** Limits the memory, including the page cache, and disables swapping. */
    static ControlGroup ofMemory(long bytes) throws IOException {
        ControlGroup memory = new ControlGroup("memory");
        memory.set(IS_VERSION_2 ? "memory.max" : "memory.limit_in_bytes", bytes);
        String swap = IS_VERSION_2 ? "memory.swap.max" : "memory.swappiness";
        if (Files.exists(memory.group.resolve(swap))) {
            memory.set(swap, 0);
        }
        return memory;
    }

    private void set(String file, Object value) throws IOException {
        Files.writeString(group.resolve(file), value.toString());
    }

    /** Returns a command that joins the group, and then becomes the given command. */
    List<String> wrap(List<String> command) {
        String processes = group.resolve("cgroup.procs").toString();
        return Stream.concat(Stream.of("sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", processes), command.stream())
                .toList();
    }

    /** Applies the limit to a process and its future children. */
    void add(Process process) throws IOException {
        set("cgroup.procs", process.pid());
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
