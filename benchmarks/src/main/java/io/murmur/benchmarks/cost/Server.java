package io.murmur.benchmarks.cost;

import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.benchmarks.memory.ProcessMemory;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The Redis ports and the processes of a cluster or a single server.
 *
 * @param seeds the addresses for Murmur's Java client; empty for other servers
 */
record Server(String name, List<Integer> ports, List<String> seeds, List<ProcessHandle> processes) {
    Server(String name, List<Integer> ports, List<ProcessHandle> processes) {
        this(name, ports, List.of(), processes);
    }

    static Server of(String name, LocalCluster nodes) {
        return new Server(
                name,
                IntStream.range(0, nodes.size()).mapToObj(nodes::respPort).toList(),
                ClusterOptions.addresses(nodes),
                ClusterOptions.processes(nodes));
    }

    static Server of(String name, OriginalRedis redis) {
        return new Server(name, List.of(redis.port()), List.of(redis.process()));
    }

    /** Returns whether Murmur's Java client can connect. */
    boolean isMurmur() {
        return !seeds.isEmpty();
    }

    boolean isCurrentBuild() {
        return name.equals(Build.CURRENT);
    }

    /** Returns the port of the first node. */
    int port() {
        return ports.getFirst();
    }

    /** Returns the total CPU time of all processes. Throws if one has exited. */
    double cpuMicros() throws IOException {
        return Counters.cpuSeconds(processes) * 1e6;
    }

    /** Returns the highest peak resident memory of any process. */
    long peakResidentBytes() throws IOException {
        long peak = 0;
        for (ProcessHandle process : processes) {
            peak = Math.max(peak, ProcessMemory.peakResidentBytes(process));
        }
        return peak;
    }
}
