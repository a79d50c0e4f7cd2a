package io.murmur.benchmarks.drills;

import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

/** Drill in which the disk of one node is filled, then those of all, and then room is made. Each node has a small file system in memory, which ends with it. */
final class FullDisk implements LocalCluster.Hosts {

    private static final int CALLS = 300;
    private static final int MAX_RECOVERY_MILLIS = 10_000;

    private final Path data;

    private FullDisk(Path data) {
        this.data = data.toAbsolutePath();
    }

    static void play(Drill drill) throws IOException, InterruptedException {
        FullDisk disks = new FullDisk(drill.cluster.data());
        try (LocalCluster nodes = drill.cluster.start(disks);
                Jedis redis = Drill.jedis(nodes, 0)) {
            disks.fill(nodes, 0);
            drill.atMost("one disk full: writes refused, of " + CALLS, refused(redis, "key-"), 0);

            disks.fill(nodes, 1);
            disks.fill(nodes, 2);
            drill.atLeast(
                    "all disks full: writes refused as 'IOERR storage failed', of " + CALLS,
                    refused(redis, "other-"),
                    CALLS);
            drill.atLeast(
                    "reads answered meanwhile",
                    IntStream.range(0, CALLS)
                            .filter(key -> "value".equals(redis.get("key-" + key)))
                            .count(),
                    CALLS);

            for (int node = 0; node < Drill.NODES; node++) {
                Files.delete(disks.filler(nodes, node));
            }
            long freed = System.nanoTime();
            while (isRefused(redis, "again") && Drill.millisSince(freed) <= MAX_RECOVERY_MILLIS) {
                TimeUnit.MILLISECONDS.sleep(10);
            }
            drill.atMost(
                    "room again: time until a write is taken, without a restart, ms",
                    Drill.millisSince(freed),
                    MAX_RECOVERY_MILLIS);
        }
    }

    private static long refused(Jedis redis, String prefix) {
        return IntStream.range(0, CALLS)
                .filter(key -> isRefused(redis, prefix + key))
                .count();
    }

    private static boolean isRefused(Jedis redis, String key) {
        try {
            redis.set(key, "value");
            return false;
        } catch (JedisDataException e) {
            if (!String.valueOf(e.getMessage()).startsWith("IOERR storage failed")) {
                throw e;
            }
            return true;
        }
    }

    @Override
    public String address(int node) {
        return "127.0.0.1";
    }

    @Override
    public List<String> run(int node, List<String> command) {
        String script = "mkdir -p \"$0\" && mount -t tmpfs -o size=256m tmpfs \"$0\" && exec \"$@\"";
        List<String> all = new ArrayList<>(
                List.of("unshare", "--mount", "sh", "-c", script, folder(node).toString()));
        all.addAll(command);
        return all;
    }

    private Path folder(int node) {
        return data.resolve(LocalCluster.name(node));
    }

    /** Returns a file on a node's disk, as other processes reach it. */
    private Path filler(LocalCluster nodes, int node) {
        return Path.of("/proc/" + nodes.process(node).pid() + "/root" + folder(node), "filler");
    }

    private void fill(LocalCluster nodes, int node) throws IOException {
        byte[] some = new byte[1 << 16];
        try (OutputStream out = Files.newOutputStream(filler(nodes, node))) {
            while (true) {
                out.write(some);
            }
        } catch (IOException e) {
            if (!String.valueOf(e.getMessage()).contains("No space left")) {
                throw e;
            }
        }
    }
}
