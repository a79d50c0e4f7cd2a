package io.murmur.benchmarks.cost;

import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.benchmarks.memory.ProcessMemory;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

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
                IntStream.range(0, nodes.size())
                        .mapToObj(node -> nodes.process(node).toHandle())
                        .toList());
    }

    static Server of(String name, RedisProcesses redis) {
        return new Server(name, List.of(redis.port()), redis.handles());
    }

    /** Returns the current build, followed by the baseline if there is one. */
    static List<Server> ofBuilds(LocalCluster current, @Nullable LocalCluster baseline) {
        Server first = of(CostReport.CURRENT, current);
        return baseline == null ? List.of(first) : List.of(first, of(CostReport.BASELINE, baseline));
    }

    /** Returns the port of the first node. */
    int port() {
        return ports.getFirst();
    }

    /** Returns the total CPU time of all processes. Throws if one has exited. */
    double cpuMicros() throws IOException {
        Duration total = Duration.ZERO;
        for (ProcessHandle process : processes) {
            total = total.plus(process.info()
                    .totalCpuDuration()
                    .orElseThrow(() -> new IOException("a process of " + name + " has exited; see its log in --data")));
        }
        return total.toNanos() / 1000.0;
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
