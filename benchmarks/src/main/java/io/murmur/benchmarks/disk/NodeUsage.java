package io.murmur.benchmarks.disk;

import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.benchmarks.memory.ProcessMemory;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The resources that a node has used, averaged over a cluster. Sizes are in bytes.
 *
 * @param written the process's {@code write_bytes}, which counts each page cache folio whenever it becomes dirty
 * @param device all writes to the data directory's device, including those of other processes; 0 if it has no counter
 * @param logged the size of the commit log records
 */
record NodeUsage(
        double written,
        double device,
        double logged,
        double cpuSeconds,
        double tables,
        double tableBytes,
        double peakResident) {

    /** Longer than a node waits before it flushes idle memtables. */
    private static final int IDLE_SECONDS = 12;

    private static final int MAX_IDLE_BYTES = 1 << 20;
    private static final int SECTOR_BYTES = 512;
    private static final int WRITTEN_SECTORS_FIELD = 6;

    static NodeUsage of(LocalCluster nodes, Path data) throws IOException, InterruptedException {
        List<ProcessHandle> processes = ClusterOptions.processes(nodes);
        double peakResident = 0;
        for (ProcessHandle process : processes) {
            peakResident += ProcessMemory.peakResidentBytes(process);
        }
        int count = nodes.size();
        return new NodeUsage(
                Counters.averageWrittenBytes(nodes),
                deviceBytes(data) / count,
                Counters.averageMetric(nodes, "murmur_log_bytes_total"),
                Counters.cpuSeconds(processes) / count,
                Counters.averageMetric(nodes, "murmur_sstables"),
                Counters.averageMetric(nodes, "murmur_sstable_bytes"),
                peakResident / count);
    }

    /** Waits until flushes and compactions have ended, and returns the usage then. */
    static NodeUsage whenIdle(LocalCluster nodes, Path data) throws IOException, InterruptedException {
        NodeUsage after = of(nodes, data);
        NodeUsage before;
        do {
            before = after;
            TimeUnit.SECONDS.sleep(IDLE_SECONDS);
            after = of(nodes, data);
        } while (after.written - before.written > MAX_IDLE_BYTES);
        return after;
    }

    private static double deviceBytes(Path data) throws IOException {
        Path device = Path.of(Files.getFileStore(data).name());
        if (!device.startsWith("/dev") || !Files.exists(device)) {
            return 0;
        }
        Path stat = Path.of("/sys/class/block")
                .resolve(device.toRealPath().getFileName())
                .resolve("stat");
        return SECTOR_BYTES * Double.parseDouble(Files.readString(stat).strip().split(" +", -1)[WRITTEN_SECTORS_FIELD]);
    }

    /** Subtracts an earlier reading of the counters. */
    NodeUsage since(NodeUsage start) {
        return new NodeUsage(
                written - start.written,
                device - start.device,
                logged - start.logged,
                cpuSeconds - start.cpuSeconds,
                tables,
                tableBytes,
                peakResident);
    }
}
