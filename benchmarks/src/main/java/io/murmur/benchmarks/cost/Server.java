package io.murmur.benchmarks.cost;

import org.jspecify.annotations.Nullable;
import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.benchmarks.memory.ProcessMemory;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.util.SafeEncoder;

/**
 * The Redis ports and the processes of a cluster or a single server.
 *
 * @param isMurmur whether Murmur's Java client can connect
 * @param counters null if no {@link Counter} is measured
 */
record Server(
        String name,
        List<Integer> ports,
        List<ProcessHandle> processes,
        boolean isMurmur,
        @Nullable NodeCounters counters) {

    Server(String name, List<Integer> ports, List<ProcessHandle> processes) {
        this(name, ports, processes, false, null);
    }

    static Server of(String name, LocalCluster nodes) {
        return of(name, nodes, null);
    }

    /** Returns a server whose {@link Counter}s are measured. */
    static Server counting(String name, LocalCluster nodes) throws IOException {
        return of(name, nodes, new NodeCounters(nodes));
    }

    private static Server of(String name, LocalCluster nodes, @Nullable NodeCounters counters) {
        return new Server(
                name,
                IntStream.range(0, nodes.size()).mapToObj(nodes::respPort).toList(),
                ClusterOptions.processes(nodes),
                true,
                counters);
    }

    static Server of(String name, OriginalRedis redis) {
        return new Server(name, List.of(redis.port()), List.of(redis.process()));
    }

    boolean isCurrentBuild() {
        return name.equals(Build.CURRENT);
    }

    /** Returns the port of the first node. */
    int port() {
        return ports.getFirst();
    }

    /** Returns whether the server has {@code MURMUR ORDER}. Peers and older builds have only one order. */
    boolean canOrderBySlot() {
        try (Jedis redis = ClusterOptions.connectRedis(port())) {
            redis.sendCommand(() -> SafeEncoder.encode("MURMUR"), "ORDER");
            return true;
        } catch (JedisDataException e) {
            return false;
        }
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
