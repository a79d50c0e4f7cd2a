package io.murmur.benchmarks.cost;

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
 * @param threads the thread statistics of each node's JVM; empty if allocation is not measured
 */
record Server(String name, List<Integer> ports, List<ProcessHandle> processes, List<ThreadMXBean> threads) {
    Server(String name, List<Integer> ports, List<ProcessHandle> processes) {
        this(name, ports, processes, List.of());
    }

    static Server of(String name, LocalCluster nodes) {
        return new Server(
                name,
                IntStream.range(0, nodes.size()).mapToObj(nodes::respPort).toList(),
                ClusterOptions.processes(nodes));
    }

    static Server of(String name, OriginalRedis redis) {
        return new Server(name, List.of(redis.port()), List.of(redis.process()));
    }

    /** Returns this server with {@link #allocatedBytes}. Starts the local JMX agent of each process. */
    @SuppressWarnings("BanJNDI") // Connects only to the processes that this benchmark has started.
    Server withAllocation() throws IOException {
        List<ThreadMXBean> beans = new ArrayList<>();
        for (ProcessHandle process : processes) {
            try {
                VirtualMachine jvm = VirtualMachine.attach(String.valueOf(process.pid()));
                JMXServiceURL agent = new JMXServiceURL(jvm.startLocalManagementAgent());
                jvm.detach();
                beans.add(ManagementFactory.getPlatformMXBean(
                        JMXConnectorFactory.connect(agent).getMBeanServerConnection(), ThreadMXBean.class));
            } catch (AttachNotSupportedException e) {
                throw new IOException("cannot attach to a node of " + name + " to read its allocation: " + e, e);
            }
        }
        return new Server(name, ports, processes, beans);
    }

    /** Returns whether Murmur's Java client can connect. */
    boolean isMurmur() {
        return isCurrentBuild() || name.equals(Build.BASELINE);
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

    /** Returns the heap bytes that all threads have allocated, including those that have ended. */
    long allocatedBytes() {
        return threads.stream()
                .mapToLong(ThreadMXBean::getTotalThreadAllocatedBytes)
                .sum();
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
