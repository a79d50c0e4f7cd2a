package io.murmur.benchmarks.failover;

import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Fault that happens to nodes while they are called. Each looks whether it has really happened, and throws when it has not. */
enum Fault {
    KILL("kill -9", "a node is killed with -9, and started again after 10 s") {
        @Override
        void happen(LocalCluster cluster, Networks networks, int victim) throws IOException, InterruptedException {
            cluster.kill(victim);
            check(cluster.process(victim).exitValue() == KILLED, "the node was not killed");
            TimeUnit.SECONDS.sleep(10);
            cluster.start(victim);
            cluster.awaitReady(victim);
        }
    },
    FREEZE("freeze", "a node stands still (SIGSTOP) for 15 s") {
        @Override
        void happen(LocalCluster cluster, Networks networks, int victim) throws IOException, InterruptedException {
            signal("-STOP", cluster.process(victim));
            try {
                TimeUnit.SECONDS.sleep(15);
                check(cluster.text(victim, "/health/live") == null, "the node answered while it was paused");
            } finally {
                signal("-CONT", cluster.process(victim));
            }
            cluster.awaitReady(victim);
        }
    },
    CUT("silent cut", "all packets from and to a node are dropped for 10 s, and nobody is told") {
        @Override
        void happen(LocalCluster cluster, Networks networks, int victim) throws IOException, InterruptedException {
            networks.cut(victim);
            try {
                check(isSilent(cluster, networks, victim), "the node was not cut off");
                TimeUnit.SECONDS.sleep(9);
                check(cluster.isRunning(victim), "the node has stopped");
            } finally {
                networks.mend(victim);
            }
            cluster.awaitReady(victim);
        }
    },
    MOVE("rolling restart", "each node is stopped (SIGTERM) and started at another address, one after the other") {
        @Override
        void happen(LocalCluster cluster, Networks networks, int victim) throws IOException, InterruptedException {
            for (int node = 0; node < cluster.size(); node++) {
                String former = cluster.address(node);
                cluster.process(node).destroy();
                int exitCode = cluster.process(node).onExit().join().exitValue();
                // The end of its standard input tells it to stop as well.
                check(
                        exitCode == TERMINATED || exitCode == 0,
                        "the node has not stopped as told: exit code " + exitCode);
                networks.move(node);
                check(!former.equals(cluster.address(node)), "the node has its former address");
                cluster.start(node);
                cluster.awaitReady(node);
                TimeUnit.SECONDS.sleep(2);
            }
        }
    };

    private static final int KILLED = 128 + 9;
    private static final int TERMINATED = 128 + 15;

    private final String title;
    private final String what;

    Fault(String title, String what) {
        this.title = title;
        this.what = what;
    }

    String title() {
        return title;
    }

    String description() {
        return what;
    }

    /** Lets it happen, to one node or to all, and returns when all nodes are ready again. */
    abstract void happen(LocalCluster cluster, Networks networks, int victim) throws IOException, InterruptedException;

    /** Returns what is typed for it. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    private static void signal(String signal, Process process) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("kill", signal, String.valueOf(process.pid())).start();
        check(kill.waitFor() == 0, "kill " + signal + " failed");
    }

    private static void check(boolean happened, String otherwise) throws IOException {
        if (!happened) {
            throw new IOException("this run shows nothing: " + otherwise);
        }
    }

    private static boolean isSilent(LocalCluster cluster, Networks networks, int node) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(networks.address(node), cluster.httpPort(node)), 1000);
            return false;
        } catch (SocketTimeoutException e) {
            return true;
        }
    }
}
