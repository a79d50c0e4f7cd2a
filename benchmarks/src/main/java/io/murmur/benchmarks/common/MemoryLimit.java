package io.murmur.benchmarks.common;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A Linux cgroup (v1 or v2) that limits the memory of its processes, including their page cache, without swap. */
public final class MemoryLimit implements AutoCloseable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    private final Path group;
    private final long bytes;

    private MemoryLimit(Path group, long bytes) {
        this.group = group;
        this.bytes = bytes;
    }

    /** Creates a cgroup, whose name must be unique in this process. */
    public static MemoryLimit create(String name, long bytes) throws IOException {
        boolean isV2 = Files.exists(ROOT.resolve("cgroup.controllers"));
        Path group = (isV2 ? ROOT : ROOT.resolve("memory"))
                .resolve("murmur-bench-" + ProcessHandle.current().pid() + "-" + name);
        try {
            Files.createDirectory(group);
            Files.writeString(group.resolve(isV2 ? "memory.max" : "memory.limit_in_bytes"), String.valueOf(bytes));
            Path swap = group.resolve(isV2 ? "memory.swap.max" : "memory.swappiness");
            if (Files.exists(swap)) {
                Files.writeString(swap, "0");
            }
        } catch (IOException e) {
            Files.deleteIfExists(group);
            throw new IOException("cannot create the cgroup " + group + " (" + e + "); run as root on Linux", e);
        }
        return new MemoryLimit(group, bytes);
    }

    /** Returns the heap size of a server, which leaves half of the memory for the JVM and the page cache. */
    public long heapBytes() {
        return bytes / 2;
    }

    /** Returns a command that joins the cgroup, and then becomes the given command. */
    public List<String> wrap(List<String> command) {
        String processes = group.resolve("cgroup.procs").toString();
        return Stream.concat(Stream.of("sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", processes), command.stream())
                .toList();
    }

    /** Deletes the cgroup, whose processes must have exited. */
    @Override
    public void close() throws IOException {
        Files.delete(group);
    }
}
