package io.murmur.benchmarks;

import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits of memory for nodes, as containers have them: a control group for each, in which another process fills the page cache again and again. Needs root, and version 1 of Linux's
 * control groups.
 */
public final class MemoryLimits implements LocalCluster.Hosts, AutoCloseable {

    private static final String CONTROLLER = ":memory:";

    /** Enters the group $1, has as many MiB as $3 of the file $2 read there as long as it lives, and becomes the rest. */
    private static final String ENTER = """
            set -e
            echo $$ >"$1/cgroup.procs"
            truncate -s "$3"M "$2"
            while kill -0 $$ && cat "$2"; do sleep 10; done >/dev/null 2>&1 &
            shift 3
            exec "$@"
            """;

    private final List<Path> groups = new ArrayList<>();
    private final Path folder;
    private final int mebibytes;

    /** @param folder for the files that fill the page caches */
    public MemoryLimits(int nodes, int mebibytes, Path folder) throws IOException {
        this.folder = folder.toAbsolutePath();
        this.mebibytes = mebibytes;
        String own = Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .filter(line -> line.contains(CONTROLLER))
                .findAny()
                .orElseThrow(() -> new IOException(
                        "a limit of memory needs version 1 of control groups, which this machine has not"));
        Path parent = Path.of("/sys/fs/cgroup/memory", own.substring(own.indexOf(CONTROLLER) + CONTROLLER.length()));
        for (int node = 0; node < nodes; node++) {
            groups.add(Files.createDirectory(
                    parent.resolve("murmur-" + ProcessHandle.current().pid() + "-" + node)));
            Files.writeString(groups.getLast().resolve("memory.limit_in_bytes"), mebibytes + "M");
        }
    }

    @Override
    public String address(int node) {
        return "127.0.0.1";
    }

    @Override
    public List<String> run(int node, List<String> command) {
        List<String> limited = new ArrayList<>(List.of(
                "sh",
                "-c",
                ENTER,
                "sh",
                groups.get(node).toString(),
                folder.resolve("filler-" + node).toString(),
                String.valueOf(mebibytes)));
        // As the image starts it.
        limited.addAll(List.of(command.getFirst(), "-XX:MaxRAMPercentage=60"));
        limited.addAll(command.subList(1, command.size()));
        return limited;
    }

    /** To be called when the nodes have ended. */
    @Override
    public void close() throws IOException {
        for (Path group : groups) {
            for (String pid : Files.readAllLines(group.resolve("cgroup.procs"))) {
                ProcessHandle.of(Long.parseLong(pid))
                        .ifPresent(reader -> reader.onExit().join());
            }
            Files.delete(group);
        }
    }
}
