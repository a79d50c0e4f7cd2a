package io.murmur.benchmarks.failover;

import io.murmur.benchmarks.failover.WriteGapProbe.Phase;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Runs three nodes, each with its own host name and network namespace, and injects faults into them. */
final class FaultyNodes implements AutoCloseable {

    /** The phase in which errors and delays are tolerated, because JIT compilation competes for the CPU. */
    static final String WARM_UP = "warm-up";

    static final String REST = "nothing";

    private static final int NODES = 3;
    private static final int PORT = 7101;

    private final FaultOptions options;
    private final PrintWriter out;
    private final NamedHosts hosts;
    private final LocalCluster cluster;
    private volatile Phase phase = Phase.now(WARM_UP);

    FaultyNodes(FaultOptions options, Path data, List<String> flags, PrintWriter out)
            throws IOException, InterruptedException {
        this.options = options;
        this.out = out;
        hosts = new NamedHosts(NODES);
        cluster = new LocalCluster(data, PORT, NODES, NODES, flags, List.of(hosts.jvmFlag()), hosts);
        try {
            cluster.prepareFolder();
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close, "stop-nodes"));
            cluster.startAndAwaitReady();
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    /** Returns each node's host name and native port. */
    List<String> names() {
        return names(cluster::port);
    }

    /** Returns each node's host name and cluster-mode port. */
    List<String> redisNames() {
        return names(cluster::clusterModePort);
    }

    private List<String> names(IntUnaryOperator port) {
        return IntStream.range(0, NODES)
                .mapToObj(node -> cluster.hostName(node) + ":" + port.applyAsInt(node))
                .toList();
    }

    /** Returns each node's current IP address and native port. */
    List<String> addresses() {
        return IntStream.range(0, NODES).mapToObj(cluster::address).toList();
    }

    Phase phase() {
        return phase;
    }

    String phaseName() {
        return phase.title();
    }

    /**
     * Injects each fault once, and repeats them until the request count or the time limit is reached.
     *
     * @param calls supplies the number of requests sent so far
     * @param progress supplies the line to print after each fault
     */
    void injectFaults(LongSupplier calls, long targetCalls, Supplier<String> progress)
            throws IOException, InterruptedException {
        options.warmUp();
        phase = Phase.now(REST);
        options.rest();
        long endNanos = System.nanoTime() + options.timeLimitNanos();
        List<Fault> faults = options.faults();
        int injected = 0;
        do {
            for (Fault fault : faults) {
                if (injected >= faults.size() && isFinished(calls, targetCalls, endNanos)) {
                    return;
                }
                // A fault can affect clients after it ends, so its phase lasts until the next fault.
                phase = Phase.now(fault.title());
                print(fault.description());
                // Rotates the faults over the nodes.
                fault.inject(cluster, hosts, (injected + injected / faults.size()) % NODES);
                injected++;
                options.rest();
                print(progress.get());
            }
        } while (!options.isQuick() && !isFinished(calls, targetCalls, endNanos));
    }

    private static boolean isFinished(LongSupplier calls, long targetCalls, long endNanos) {
        return calls.getAsLong() >= targetCalls || System.nanoTime() - endNanos >= 0;
    }

    private void print(String line) {
        out.println(line);
        out.flush();
    }

    @Override
    public void close() {
        cluster.close();
        hosts.close();
    }
}
