package io.murmur.benchmarks.failover;

import io.murmur.benchmarks.failover.Probe.Act;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Three nodes, each with a name and a network of its own, to which one fault after the other happens. */
final class FaultyNodes implements AutoCloseable {

    /** Is not judged: nodes and callers compile what they run, on the processors that they share. */
    static final String WARM_UP = "warm-up";

    static final String REST = "nothing";

    private static final int NODES = 3;
    private static final int PORT = 7101;

    private final FaultOptions options;
    private final PrintWriter out;
    private final Networks networks;
    private final LocalCluster cluster;
    private volatile Act act = Act.now(WARM_UP);

    FaultyNodes(FaultOptions options, Path data, List<String> flags, PrintWriter out)
            throws IOException, InterruptedException {
        this.options = options;
        this.out = out;
        networks = new Networks(NODES);
        cluster = new LocalCluster(data, PORT, NODES, NODES, flags, List.of(networks.jvmFlag()), networks);
        try {
            cluster.prepareFolder();
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close, "stop-nodes"));
            Runtime.getRuntime().addShutdownHook(new Thread(networks::close, "remove-networks"));
            cluster.startFounders();
            for (int node = 0; node < NODES; node++) {
                cluster.awaitReady(node);
            }
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    /** Returns the names of the nodes with the ports for Murmur's own clients. */
    List<String> names() {
        return names(cluster::port);
    }

    /** Returns the names of the nodes with the ports for Redis clients. */
    List<String> redisNames() {
        return names(cluster::respPort);
    }

    private List<String> names(IntUnaryOperator port) {
        return IntStream.range(0, NODES)
                .mapToObj(node -> cluster.hostName(node) + ":" + port.applyAsInt(node))
                .toList();
    }

    /** Returns the addresses of the nodes as they are now, with the ports for Murmur's own clients. */
    List<String> addresses() {
        return IntStream.range(0, NODES).mapToObj(cluster::address).toList();
    }

    Act act() {
        return act;
    }

    /** Returns what happens to the nodes now: one of {@link FaultOptions#acts()}. */
    String actTitle() {
        return act.title();
    }

    /**
     * Lets the faults happen, again and again, and returns when enough calls were made and each fault has happened.
     *
     * @param calls counts those that were made
     * @param progress says after each fault how it goes
     */
    void play(LongSupplier calls, long enough, Supplier<String> progress) throws IOException, InterruptedException {
        options.warmUp();
        act = Act.now(REST);
        options.rest();
        long endNanos = System.nanoTime() + options.nanos();
        List<Fault> faults = options.faults();
        int turn = 0;
        do {
            for (Fault fault : faults) {
                if (turn >= faults.size() && isEnough(calls, enough, endNanos)) {
                    return;
                }
                // What a fault does to callers may come later than its end: all is its own until the next.
                act = Act.now(fault.title());
                say(fault.description());
                // Each fault comes to another node each time, however many faults there are.
                fault.happen(cluster, networks, (turn + turn / faults.size()) % NODES);
                turn++;
                options.rest();
                say(progress.get());
            }
        } while (!options.isQuick() && !isEnough(calls, enough, endNanos));
    }

    private static boolean isEnough(LongSupplier calls, long enough, long endNanos) {
        return calls.getAsLong() >= enough || System.nanoTime() - endNanos >= 0;
    }

    private void say(String line) {
        out.println(line);
        out.flush();
    }

    @Override
    public void close() {
        cluster.close();
        networks.close();
    }
}
