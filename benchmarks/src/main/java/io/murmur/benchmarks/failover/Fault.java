package io.murmur.benchmarks.failover;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** A fault to inject into the cluster under load. Each verifies that it took effect, and throws otherwise. */
enum Fault {
    KILL("kill -9", "a node is killed with -9, and started again after 10 s") {
        @Override
        void inject(LocalCluster cluster, NamedHosts hosts, int victim) throws IOException, InterruptedException {
            cluster.kill(victim);
            check(cluster.process(victim).exitValue() == KILLED, "the node was not killed");
            TimeUnit.SECONDS.sleep(10);
            cluster.start(victim);
            cluster.awaitReady(victim);
        }
    },
    FREEZE("freeze", "a node is paused (SIGSTOP) for 15 s") {
        @Override
        void inject(LocalCluster cluster, NamedHosts hosts, int victim) throws IOException, InterruptedException {
            Processes.signal(cluster.process(victim), "STOP");
            try {
                TimeUnit.SECONDS.sleep(15);
                check(cluster.getText(victim, "/health/live") == null, "the node answered while it was paused");
            } finally {
                Processes.signal(cluster.process(victim), "CONT");
            }
            cluster.awaitReady(victim);
        }
    },
    CUT("silent cut", "all packets from and to a node are silently dropped for 10 s") {
        @Override
        void inject(LocalCluster cluster, NamedHosts hosts, int victim) throws IOException, InterruptedException {
            hosts.network().disconnect(victim);
            try {
                check(isUnreachable(cluster, hosts, victim), "the node was not cut off");
                TimeUnit.SECONDS.sleep(9);
                check(cluster.isRunning(victim), "the node has stopped");
            } finally {
                hosts.network().reconnect(victim);
            }
            cluster.awaitReady(victim);
        }
    },
    MOVE("rolling restart", "each node is stopped (SIGTERM) and started at another address, one after the other") {
        @Override
        void inject(LocalCluster cluster, NamedHosts hosts, int victim) throws IOException, InterruptedException {
            for (int node = 0; node < cluster.size(); node++) {
                String previous = cluster.address(node);
                cluster.process(node).destroy();
                int exitCode = cluster.process(node).onExit().join().exitValue();
                // Exit code 0 is possible because the node also stops when its standard input is closed.
                check(exitCode == TERMINATED || exitCode == 0, "the node did not stop cleanly: exit code " + exitCode);
                hosts.move(node);
                check(!previous.equals(cluster.address(node)), "the node's address did not change");
                cluster.start(node);
                cluster.awaitReady(node);
                TimeUnit.SECONDS.sleep(2);
            }
        }
    };

    private static final int KILLED = 128 + 9;
    private static final int TERMINATED = 128 + 15;

    private final String title;
    private final String description;

    Fault(String title, String description) {
        this.title = title;
        this.description = description;
    }

    String title() {
        return title;
    }

    String description() {
        return description;
    }

    /** Injects the fault, and blocks until all nodes are ready again. */
    abstract void inject(LocalCluster cluster, NamedHosts hosts, int victim) throws IOException, InterruptedException;

    /** Returns the name used on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    private static void check(boolean condition, String message) throws IOException {
        if (!condition) {
            throw new IOException("fault injection failed: " + message);
        }
    }

    private static boolean isUnreachable(LocalCluster cluster, NamedHosts hosts, int node) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(hosts.address(node), cluster.httpPort(node)), 1000);
            return false;
        } catch (SocketTimeoutException e) {
            return true;
        }
    }
}
