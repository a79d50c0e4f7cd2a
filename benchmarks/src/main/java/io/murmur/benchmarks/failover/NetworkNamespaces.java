package io.murmur.benchmarks.failover;

import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Gives each node a Linux network namespace on a shared bridge. Unlike loopback, this allows dropping packets silently
 * and changing addresses. Requires root.
 *
 * <p>A {@code cat} process keeps each namespace alive until this JVM exits. The namespace outlives a killed node and
 * refuses connections, as a real host does.
 */
final class NetworkNamespaces implements LocalCluster.Hosts, AutoCloseable {

    /** A subnet of the range that RFC 2544 reserves for benchmarks, so it conflicts with no real network. */
    private static final String NETWORK = "198.18.71.";

    private static final int FIRST_ADDRESS = 11;
    private static final int FORWARDING = 3;
    private static final int DISABLED = 0;

    /** Makes interface names unique, because the kernel removes old interfaces asynchronously. */
    private static final AtomicInteger INSTANCES = new AtomicInteger();

    private final String bridge = "mb" + ProcessHandle.current().pid() + "-" + INSTANCES.incrementAndGet();
    private final List<Process> hosts = new ArrayList<>();
    private final List<Integer> addresses = new ArrayList<>();

    /** The hosts' names and addresses, as in {@code /etc/hosts}. */
    private final Path hostsFile = Files.createTempFile("murmur-hosts-", "");

    NetworkNamespaces(int nodes) throws IOException, InterruptedException {
        if (!"root".equals(System.getProperty("user.name"))) {
            throw new IOException("creating network namespaces requires root on Linux");
        }
        try {
            run("ip", "link", "add", bridge, "type", "bridge");
            run("ip", "address", "add", NETWORK + "1/24", "dev", bridge);
            run("ip", "link", "set", bridge, "up");
            changeFirewallRule("-I");
            for (int node = 0; node < nodes; node++) {
                hosts.add(new ProcessBuilder("unshare", "--net", "cat")
                        .redirectErrorStream(true)
                        .start());
                addresses.add(FIRST_ADDRESS + node);
                connect(node);
            }
            publishNames();
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    /** Adds or deletes a firewall rule for the bridge. Docker's rules drop traffic on other bridges. */
    private void changeFirewallRule(String addOrDelete) throws InterruptedException {
        try {
            run("iptables", "-w", addOrDelete, "FORWARD", "-i", bridge, "-o", bridge, "-j", "ACCEPT");
        } catch (IOException e) {
            // There is no firewall, or no rule.
        }
    }

    private void connect(int node) throws IOException, InterruptedException {
        long host = hosts.get(node).pid();
        awaitNamespace(host);
        run("ip", "link", "add", port(node), "type", "veth", "peer", "name", "eth0", "netns", String.valueOf(host));
        run("ip", "link", "set", port(node), "master", bridge);
        run("ip", "link", "set", port(node), "up");
        runInNamespace(node, "ip", "link", "set", "lo", "up");
        runInNamespace(node, "ip", "link", "set", "eth0", "up");
        runInNamespace(node, "ip", "address", "add", address(node) + "/24", "dev", "eth0");
    }

    /** Waits until the {@code unshare} process has entered its new network namespace. */
    private static void awaitNamespace(long host) throws IOException, InterruptedException {
        String ours = output("readlink", "/proc/self/ns/net");
        while (output("readlink", "/proc/" + host + "/ns/net").equals(ours)) {
            Thread.onSpinWait();
        }
    }

    private String port(int node) {
        return bridge + LocalCluster.name(node);
    }

    @Override
    public String address(int node) {
        return NETWORK + addresses.get(node);
    }

    @Override
    public List<String> run(int node, List<String> command) {
        List<String> all = new ArrayList<>(
                List.of("nsenter", "--net=/proc/" + hosts.get(node).pid() + "/ns/net"));
        all.addAll(command);
        return all;
    }

    /** Silently drops all packets to and from a node. */
    void cut(int node) throws IOException, InterruptedException {
        run("bridge", "link", "set", "dev", port(node), "state", String.valueOf(DISABLED));
    }

    void reconnect(int node) throws IOException, InterruptedException {
        run("bridge", "link", "set", "dev", port(node), "state", String.valueOf(FORWARDING));
    }

    @Override
    public String name(int node) {
        return LocalCluster.name(node) + ".murmur.test";
    }

    /** Returns the JVM flag that makes a node resolve host names from the generated hosts file. */
    String jvmFlag() {
        return "-Djdk.net.hosts.file=" + hostsFile;
    }

    /** Publishes the current addresses to this JVM's resolver and to the nodes' hosts file. */
    private void publishNames() throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int node = 0; node < addresses.size(); node++) {
            Names.put(name(node), address(node));
            lines.append(address(node)).append(' ').append(name(node)).append('\n');
        }
        Path fresh = hostsFile.resolveSibling(hostsFile.getFileName() + ".new");
        Files.writeString(fresh, lines);
        Files.move(fresh, hostsFile, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Moves a node to an unused IP address, and points its host name at that address. */
    void move(int node) throws IOException, InterruptedException {
        runInNamespace(node, "ip", "address", "flush", "dev", "eth0");
        addresses.set(node, addresses.stream().mapToInt(Integer::intValue).max().orElseThrow() + 1);
        runInNamespace(node, "ip", "address", "add", address(node) + "/24", "dev", "eth0");
        publishNames();
    }

    private void runInNamespace(int node, String... command) throws IOException, InterruptedException {
        run(run(node, List.of(command)).toArray(new String[0]));
    }

    private static void run(String... command) throws IOException, InterruptedException {
        output(command);
    }

    private static String output(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException("'" + String.join(" ", command) + "' failed: " + output);
        }
        return output;
    }

    @Override
    public void close() {
        hosts.forEach(host -> host.destroyForcibly().onExit().join());
        try {
            Files.deleteIfExists(hostsFile);
            changeFirewallRule("-D");
            run("ip", "link", "delete", bridge);
        } catch (IOException e) {
            // The bridge does not exist.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
