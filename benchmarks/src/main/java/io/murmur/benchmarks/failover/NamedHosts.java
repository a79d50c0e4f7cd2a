package io.murmur.benchmarks.failover;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.NetworkNamespaces;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/** Gives each node a network namespace and a host name, which stays the same when the node's address changes. */
final class NamedHosts implements LocalCluster.Hosts, AutoCloseable {

    private final int nodes;
    private final NetworkNamespaces network;

    /** The hosts' names and addresses, as in {@code /etc/hosts}. */
    private final Path hostsFile = Files.createTempFile("murmur-hosts-", "");

    NamedHosts(int nodes) throws IOException {
        hostsFile.toFile().deleteOnExit();
        this.nodes = nodes;
        this.network = new NetworkNamespaces(nodes);
        publishNames();
    }

    NetworkNamespaces network() {
        return network;
    }

    @Override
    public String address(int node) {
        return network.address(node);
    }

    @Override
    public List<String> run(int node, List<String> command) {
        return network.onHost(node, command);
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
        for (int node = 0; node < nodes; node++) {
            Names.put(name(node), address(node));
            lines.append(address(node)).append(' ').append(name(node)).append('\n');
        }
        Path fresh = hostsFile.resolveSibling(hostsFile.getFileName() + ".new");
        Files.writeString(fresh, lines);
        Files.move(fresh, hostsFile, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Moves a node to an unused IP address, and points its host name at that address. */
    void move(int node) throws IOException {
        network.move(node);
        publishNames();
    }

    @Override
    public void close() {
        network.close();
    }
}
