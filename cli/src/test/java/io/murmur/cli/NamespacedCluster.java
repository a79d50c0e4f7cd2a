package io.murmur.cli;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.RespClient;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs each node process in its own network namespace, with one bridge for peers and another for clients. A test can
 * silently isolate a node from its peers while clients still reach it. Requires root and {@code ip}.
 */
final class NamespacedCluster implements AutoCloseable {

    private static final int PORT = 7000;
    private static final int HTTP_PORT = 8000;
    private static final int RESP_PORT = 6379;
    private static final int CONNECT_MILLIS = 2_000;
    private static final int STOP_SECONDS = 20;

    private final Path folder;
    private final int nodes;
    private final String prefix = "mm" + ProcessHandle.current().pid() % 100_000;
    private final List<Process> processes = new ArrayList<>();

    /** The clients' bridge has an address on this machine, so each JVM needs a subnet of its own. */
    private final String clientsSubnet = "10.214." + ProcessHandle.current().pid() % 256 + ".";

    /** Creates the networks and starts the nodes. */
    NamespacedCluster(Path folder, int nodes, List<String> nodeFlags) throws IOException, InterruptedException {
        this.folder = folder;
        this.nodes = nodes;
        try {
            bridge(peers(), null);
            bridge(clients(), clientsAddress(99) + "/24");
            updateFirewall("-I");
            for (int node = 0; node < nodes; node++) {
                run("ip netns add " + namespace(node));
                run("ip -n " + namespace(node) + " link set lo up");
                attach(node, peers(), peerInterface(node), "peers", peerAddress(node));
                attach(node, clients(), clients() + node, "clients", clientsAddress(node));
            }
            for (int node = 0; node < nodes; node++) {
                start(node, nodeFlags);
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns why network namespaces are unavailable, or an empty string if they are available. */
    static String unavailableReason() {
        try {
            run("ip netns list");
            return "root".equals(System.getProperty("user.name")) ? "" : "only root may make network namespaces";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "interrupted";
        }
    }

    private static void bridge(String name, @Nullable String address) throws IOException, InterruptedException {
        run("ip link add " + name + " type bridge");
        run("ip link set " + name + " up");
        if (address != null) {
            run("ip address add " + address + " dev " + name);
        }
    }

    /** Adds or deletes forwarding rules. Docker's firewall setup would otherwise drop traffic on other bridges. */
    private void updateFirewall(String addOrDelete) {
        for (String bridge : List.of(peers(), clients())) {
            runIgnoringFailure("iptables", "-w", addOrDelete, "FORWARD", "-i", bridge, "-o", bridge, "-j", "ACCEPT");
        }
    }

    private void attach(int node, String bridge, String outside, String inside, String address)
            throws IOException, InterruptedException {
        String in = "ip -n " + namespace(node);
        run("ip link add " + outside + " type veth peer name " + inside + " netns " + namespace(node));
        run("ip link set " + outside + " master " + bridge + " up");
        run(in + " address add " + address + "/24 dev " + inside);
        run(in + " link set " + inside + " up");
    }

    private void start(int node, List<String> nodeFlags) throws IOException {
        List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", namespace(node)));
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-ea:io.murmur...", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), "io.murmur.cli.Main"));
        command.addAll(List.of("node", "--stop-with-parent", "--name", LocalCluster.name(node)));
        command.addAll(List.of("--port", "" + PORT, "--http-port", "" + HTTP_PORT, "--resp-port", "" + RESP_PORT));
        command.addAll(List.of("--data", folder.resolve(LocalCluster.name(node)).toString()));
        command.addAll(List.of("--zone", "zone-" + LocalCluster.name(node)));
        command.addAll(List.of("--set", "host=0.0.0.0", "--set", "advertised-host=" + peerAddress(node)));
        for (int seed = 0; seed < nodes; seed++) {
            command.addAll(List.of("--seed", peerAddress(seed) + ":" + PORT));
        }
        command.addAll(nodeFlags);
        File log = folder.resolve(LocalCluster.name(node) + ".log").toFile();
        processes.add(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
                .start());
    }

    /** Silently drops all packets between a node and its peers, in both directions. */
    void isolate(int node) throws IOException, InterruptedException {
        run("ip link set " + peerInterface(node) + " nomaster");
    }

    /** Reconnects an isolated node. */
    void reconnect(int node) throws IOException, InterruptedException {
        run("ip link set " + peerInterface(node) + " master " + peers());
    }

    /** Connects a Redis client to a node over the client network, which is never partitioned. */
    RespClient client(int node) throws IOException {
        Socket socket = new Socket();
        socket.connect(new InetSocketAddress(clientsAddress(node), RESP_PORT), CONNECT_MILLIS);
        return new RespClient(socket);
    }

    /** Returns a node's log. */
    String log(int node) throws IOException {
        return Files.readString(folder.resolve(LocalCluster.name(node) + ".log"));
    }

    private String namespace(int node) {
        return prefix + "n" + node;
    }

    private String peers() {
        return prefix + "p";
    }

    private String clients() {
        return prefix + "c";
    }

    private String peerInterface(int node) {
        return peers() + node;
    }

    private static String peerAddress(int node) {
        return "10.213.7." + (node + 1);
    }

    private String clientsAddress(int node) {
        return clientsSubnet + (node + 1);
    }

    private static void run(String command) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(command.split(" ")).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(command + ": " + output.strip());
        }
    }

    @Override
    public void close() {
        processes.forEach(Process::destroy);
        for (Process process : processes) {
            process.onExit()
                    .completeOnTimeout(process, STOP_SECONDS, TimeUnit.SECONDS)
                    .join();
            process.destroyForcibly().onExit().join();
        }
        for (int node = 0; node < nodes; node++) {
            runIgnoringFailure("ip", "netns", "del", namespace(node));
        }
        updateFirewall("-D");
        runIgnoringFailure("ip", "link", "del", peers());
        runIgnoringFailure("ip", "link", "del", clients());
    }

    /** Runs a command and ignores failure, because a resource may not exist or iptables may not be installed. */
    private static void runIgnoringFailure(String... command) {
        try {
            new ProcessBuilder(command).start().onExit().join();
        } catch (IOException e) {
            // The program is not installed.
        }
    }
}
