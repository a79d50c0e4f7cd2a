package io.murmur.benchmarks.failover;

import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A network of this machine's own with a host for each node: Linux network namespaces on one bridge. A host can be cut off without a word,
 * which loopback cannot, and can get another address. All of it ends with this process, however that ends. As root.
 *
 * <p>Each host is a {@code cat} in a namespace of its own, which ends when its standard input does. A node's death leaves its host there,
 * which refuses connections then, as a machine does whose process has died.
 */
final class Networks implements LocalCluster.Hosts, AutoCloseable {

    /** Of the range for benchmarks of networks (RFC 2544), which no other network has. */
    private static final String NETWORK = "198.18.71.";

    private static final int FIRST_ADDRESS = 11;
    private static final int FORWARDING = 3;
    private static final int DISABLED = 0;

    /** Each network of this process has names of its own: the kernel removes those of a former one some time after its end. */
    private static final AtomicInteger MADE = new AtomicInteger();

    private final String bridge = "mb" + ProcessHandle.current().pid() + "-" + MADE.incrementAndGet();
    private final List<Process> hosts = new ArrayList<>();
    private final List<Integer> addresses = new ArrayList<>();

    /** The hosts' names and addresses, as in {@code /etc/hosts}. */
    private final Path names = Files.createTempFile("murmur-hosts-", "");

    /** @param nodes how many hosts there are */
    Networks(int nodes) throws IOException, InterruptedException {
        if (!"root".equals(System.getProperty("user.name"))) {
            throw new IOException(
                    "each node gets a network of its own, which only root can make: run this as root, on Linux");
        }
        try {
            run("ip", "link", "add", bridge, "type", "bridge");
            run("ip", "address", "add", NETWORK + "1/24", "dev", bridge);
            run("ip", "link", "set", bridge, "up");
            letThrough("-I");
            for (int node = 0; node < nodes; node++) {
                hosts.add(new ProcessBuilder("unshare", "--net", "cat")
                        .redirectErrorStream(true)
                        .start());
                addresses.add(FIRST_ADDRESS + node);
                connect(node);
            }
            tellNames();
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    /** Where Docker has run, the firewall drops what goes over bridges that are not Docker's. */
    private void letThrough(String addOrDelete) throws InterruptedException {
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
        inside(node, "ip", "link", "set", "lo", "up");
        inside(node, "ip", "link", "set", "eth0", "up");
        inside(node, "ip", "address", "add", address(node) + "/24", "dev", "eth0");
    }

    /** The process is in this one's namespace until it has made its own. */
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

    /** Drops all that a host sends and is sent, without a word to anybody. */
    void cut(int node) throws IOException, InterruptedException {
        run("bridge", "link", "set", "dev", port(node), "state", String.valueOf(DISABLED));
    }

    void mend(int node) throws IOException, InterruptedException {
        run("bridge", "link", "set", "dev", port(node), "state", String.valueOf(FORWARDING));
    }

    @Override
    public String name(int node) {
        return LocalCluster.name(node) + ".murmur.test";
    }

    /** Returns the flag by which a node's JVM finds the hosts by their names. */
    String jvmFlag() {
        return "-Djdk.net.hosts.file=" + names;
    }

    /** To the callers in this process, and to the nodes. */
    private void tellNames() throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int node = 0; node < addresses.size(); node++) {
            Names.put(name(node), address(node));
            lines.append(address(node)).append(' ').append(name(node)).append('\n');
        }
        Path fresh = names.resolveSibling(names.getFileName() + ".new");
        Files.writeString(fresh, lines);
        Files.move(fresh, names, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Gives a host an address that none has had, in place of its own. Its name goes with it. */
    void move(int node) throws IOException, InterruptedException {
        inside(node, "ip", "address", "flush", "dev", "eth0");
        addresses.set(node, addresses.stream().mapToInt(Integer::intValue).max().orElseThrow() + 1);
        inside(node, "ip", "address", "add", address(node) + "/24", "dev", "eth0");
        tellNames();
    }

    private void inside(int node, String... command) throws IOException, InterruptedException {
        run(run(node, List.of(command)).toArray(new String[0]));
    }

    private static void run(String... command) throws IOException, InterruptedException {
        output(command);
    }

    private static String output(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException("'" + String.join(" ", command) + "' failed: " + said);
        }
        return said;
    }

    @Override
    public void close() {
        hosts.forEach(host -> host.destroyForcibly().onExit().join());
        try {
            Files.deleteIfExists(names);
            letThrough("-D");
            run("ip", "link", "delete", bridge);
        } catch (IOException e) {
            // It was not made.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
