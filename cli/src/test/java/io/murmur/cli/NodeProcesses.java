package io.murmur.cli;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.MurmurClient;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Starts clusters of node processes on ports that no test in another JVM uses. */
final class NodeProcesses {

    /** JVM options for a small node that starts quickly. */
    static final List<String> JVM_FLAGS = List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");

    /** The HTTP and Redis ports are 1000 and 2000 higher, still below Linux' range of ephemeral ports. */
    private static final int FIRST_PORT = 29_000;

    private static final int PORTS = 1_000;
    private static final int MAX_NODES = 10;

    /** A UDP socket on each base port in use. It reserves the range until this JVM ends, also while nodes are down. */
    private static final Queue<DatagramSocket> RESERVATIONS = new ConcurrentLinkedQueue<>();

    private NodeProcesses() {}

    /** Reserves the ports of a {@link LocalCluster} of up to ten nodes, and returns its base port. */
    static int basePort() throws IOException {
        IOException taken = null;
        for (int base = FIRST_PORT; base < FIRST_PORT + PORTS; base += MAX_NODES) {
            try {
                RESERVATIONS.add(new DatagramSocket(base, InetAddress.getLoopbackAddress()));
                new LocalCluster(Path.of(""), base, 1, MAX_NODES, List.of(), List.of()).checkPorts();
                return base;
            } catch (IOException e) {
                taken = e;
            }
        }
        throw new IOException("no free range of ports from " + FIRST_PORT, taken);
    }

    /**
     * Returns the command-line flags of a test node.
     *
     * @param settings as {@code key=value}
     */
    static List<String> flags(String... settings) {
        List<String> flags = new ArrayList<>(List.of("--set", "storage.free-disk-floor=0", "--set", "shards=3"));
        for (String setting : settings) {
            flags.addAll(List.of("--set", setting));
        }
        return flags;
    }

    /**
     * Starts a cluster with its data in {@code folder/cluster}, and waits until all nodes are ready.
     *
     * @param settings as {@code key=value}
     */
    static LocalCluster started(Path folder, int nodes, String... settings) throws IOException, InterruptedException {
        return started(
                new LocalCluster(folder.resolve("cluster"), basePort(), nodes, nodes, flags(settings), JVM_FLAGS));
    }

    /** Starts a cluster in which all nodes are founders, and waits until they are ready. */
    static LocalCluster started(LocalCluster cluster) throws IOException, InterruptedException {
        try {
            cluster.prepareFolder();
            startAll(cluster);
            return cluster;
        } catch (IOException | InterruptedException e) {
            cluster.close();
            throw e;
        }
    }

    /** Starts all nodes with the data that they have, and waits until they are ready. */
    static void startAll(LocalCluster cluster) throws IOException, InterruptedException {
        cluster.startFounders();
        for (int node = 0; node < cluster.size(); node++) {
            cluster.awaitReady(node);
        }
    }

    /** Sends a signal, such as {@code STOP}, to a process. */
    static void signal(Process process, String name) throws IOException, InterruptedException {
        int status = new ProcessBuilder("kill", "-" + name, String.valueOf(process.pid()))
                .start()
                .waitFor();
        if (status != 0) {
            throw new IOException("kill -" + name + " exited with status " + status);
        }
    }

    /** Returns a client that has all nodes as seeds. */
    static MurmurClient client(LocalCluster cluster) {
        MurmurClient.Builder builder = MurmurClient.builder();
        for (int node = 0; node < cluster.size(); node++) {
            builder.seed(cluster.address(node));
        }
        return builder.build();
    }
}
