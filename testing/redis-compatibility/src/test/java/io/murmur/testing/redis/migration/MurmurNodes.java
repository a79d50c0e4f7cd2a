package io.murmur.testing.redis.migration;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.testing.redis.FaultInjectingCluster;
import io.murmur.testing.redis.migration.MigrationRun.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Three node processes to migrate to. */
final class MurmurNodes implements AutoCloseable {

    static final int NODES = 3;

    private static final int BASE_PORT = 7571;

    private final LocalCluster cluster;

    MurmurNodes(String... jvmFlags) throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory(Files.createDirectories(MigrationRun.FOLDER), "nodes-");
        cluster = new LocalCluster(folder, BASE_PORT, NODES, NODES, List.of(), List.of(jvmFlags));
        cluster.checkPorts();
        cluster.prepareFolder();
        cluster.startFounders();
        for (int node = 0; node < NODES; node++) {
            cluster.awaitReady(node);
        }
    }

    /** Returns the ports of the first node. */
    Target target() {
        return new Target(cluster.httpPort(0), cluster.respPort(0));
    }

    /** Kills a node with SIGKILL, runs an action, and starts the node again. */
    void whileKilled(int node, Runnable action) throws IOException, InterruptedException {
        cluster.kill(node);
        try {
            action.run();
        } finally {
            cluster.start(node);
            cluster.awaitReady(node);
        }
    }

    /** Runs an action while all nodes are stopped with SIGSTOP. */
    void whileFrozen(Runnable action) throws IOException, InterruptedException {
        signalAll("STOP");
        try {
            action.run();
        } finally {
            signalAll("CONT");
        }
        for (int node = 0; node < NODES; node++) {
            cluster.awaitReady(node);
        }
    }

    private void signalAll(String name) {
        for (int node = 0; node < NODES; node++) {
            FaultInjectingCluster.signal(name, cluster.process(node));
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
