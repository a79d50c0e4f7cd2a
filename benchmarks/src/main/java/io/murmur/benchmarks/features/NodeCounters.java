package io.murmur.benchmarks.features;

import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Counters;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** Reads the totals of each {@link Counter} from the nodes of a cluster. Needs {@code ss} on the path. */
final class NodeCounters {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int MAX_POLLS = 100;

    /** Idle nodes allocate less than this per poll, and a flush or compaction allocates more. */
    private static final long IDLE_BYTES = 500_000;

    private static final Pattern DATA_SEGMENTS = Pattern.compile("data_segs_(?:in|out):(\\d+)");

    private final LocalCluster nodes;
    private final List<ThreadMXBean> threads = new ArrayList<>();

    /** Starts the local JMX agent of each node. */
    @SuppressWarnings("BanJNDI") // Connects only to the processes that this benchmark has started.
    NodeCounters(LocalCluster nodes) throws IOException {
        this.nodes = nodes;
        for (ProcessHandle process : ClusterOptions.processes(nodes)) {
            try {
                VirtualMachine jvm = VirtualMachine.attach(String.valueOf(process.pid()));
                JMXServiceURL agent = new JMXServiceURL(jvm.startLocalManagementAgent());
                jvm.detach();
                threads.add(ManagementFactory.getPlatformMXBean(
                        JMXConnectorFactory.connect(agent).getMBeanServerConnection(), ThreadMXBean.class));
            } catch (AttachNotSupportedException e) {
                throw new IOException("cannot attach to a node to read its allocation: " + e, e);
            }
        }
    }

    /** Returns the totals before a load. Reads the metrics first, so that their cost is not counted. */
    Map<Counter, Double> before() throws IOException, InterruptedException {
        Map<Counter, Double> totals = new EnumMap<>(Counter.class);
        totals.put(Counter.FSYNCS, fsyncs());
        totals.putAll(kernelCounts());
        totals.put(Counter.ALLOCATED_BYTES, (double) allocatedBytes());
        return totals;
    }

    /** Returns the totals after a load. Waits up to 10 s for flushes and compactions, to include their allocation. */
    Map<Counter, Double> after() throws IOException, InterruptedException {
        Map<Counter, Double> totals = new EnumMap<>(kernelCounts());
        totals.put(Counter.ALLOCATED_BYTES, (double) allocatedBytesOnceIdle());
        totals.put(Counter.FSYNCS, fsyncs());
        return totals;
    }

    private double fsyncs() throws IOException, InterruptedException {
        return Counters.averageMetric(nodes, "murmur_log_sync_duration_seconds_count") * nodes.size();
    }

    private Map<Counter, Double> kernelCounts() throws IOException {
        double calls = 0;
        double switches = 0;
        List<ProcessHandle> processes = ClusterOptions.processes(nodes);
        for (ProcessHandle process : processes) {
            calls += Counters.ofIo(process, "syscr") + Counters.ofIo(process, "syscw");
            switches += Counters.contextSwitches(process);
        }
        String ports = "dport >= :" + nodes.port(0) + " and dport <= :" + nodes.port(nodes.size() - 1);
        String sockets = Processes.run("ss", "-tinpHO", "state", "established", ports);
        List<Long> pids = processes.stream().map(ProcessHandle::pid).toList();
        return Map.of(Counter.SYSTEM_CALLS, calls, Counter.CONTEXT_SWITCHES, switches, Counter.PEER_PACKETS, (double)
                dataSegments(sockets, pids));
    }

    /** Sums the segments in both directions over those lines of {@code ss} that belong to one of the processes. */
    static long dataSegments(String sockets, List<Long> pids) {
        return sockets.lines()
                .filter(socket -> pids.stream().anyMatch(pid -> socket.contains("pid=" + pid + ",")))
                .flatMap(socket -> DATA_SEGMENTS.matcher(socket).results())
                .mapToLong(count -> Long.parseLong(count.group(1)))
                .sum();
    }

    /** Returns the heap bytes that all threads have allocated, including those that have ended. */
    private long allocatedBytes() {
        return threads.stream()
                .mapToLong(ThreadMXBean::getTotalThreadAllocatedBytes)
                .sum();
    }

    private long allocatedBytesOnceIdle() throws InterruptedException {
        long bytes = allocatedBytes();
        for (int poll = 0; poll < MAX_POLLS; poll++) {
            Thread.sleep(POLL_INTERVAL);
            long next = allocatedBytes();
            if (next - bytes < IDLE_BYTES) {
                break;
            }
            bytes = next;
        }
        return bytes;
    }
}
