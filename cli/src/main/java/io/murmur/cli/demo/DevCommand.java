package io.murmur.cli.demo;

import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code murmur dev}: runs a {@link LocalCluster} that keeps its data. */
@Command(
        name = "dev",
        description = {
            "Run one or three local nodes for development, until Ctrl-C.",
            "",
            "The nodes listen on consecutive ports of 127.0.0.1, and keep their data for the next run. They read"
                    + " other settings from the environment (MURMUR_...)."
        },
        footer = {"", "Example: ./murmur dev --nodes 1"})
public final class DevCommand extends Subcommand {

    @Option(names = "--nodes", paramLabel = "N", description = "1 or 3 (default: ${DEFAULT-VALUE})")
    private int nodes = 3;

    @Option(names = "--data", paramLabel = "FOLDER", description = "for data and logs (default: ${DEFAULT-VALUE})")
    private Path data = Path.of(".murmur", "dev");

    @Option(
            names = "--base-port",
            paramLabel = "PORT",
            description = "the first node's port; HTTP is 1000 higher (default: ${DEFAULT-VALUE})")
    private int basePort = 7101;

    @Option(
            names = "--resp-port",
            paramLabel = "PORT",
            description = "the first node's port for Redis clients (default: ${DEFAULT-VALUE})")
    private int firstRespPort = 6379;

    @Override
    public Integer call() throws InterruptedException {
        checkUsage(nodes == 1 || nodes == 3, "--nodes must be 1 or 3, not " + nodes);
        LocalCluster cluster =
                new LocalCluster(data, basePort, nodes, nodes, LocalCluster.ONE_MACHINE_FLAGS, List.of()) {
                    @Override
                    public int respPort(int node) {
                        return firstRespPort + node;
                    }
                };
        try (cluster) {
            cluster.checkPorts("--resp-port");
            prepareFolder(cluster);
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close, "stop-nodes"));
            out().printf("Starting %s, with data and logs in %s%n", nodes == 1 ? "one node" : "three nodes", data);
            cluster.startAndAwaitReady();
            printAddresses(cluster);
            // The other nodes keep running if one is killed, so that users can try out a failure.
            CompletableFuture.allOf(IntStream.range(0, nodes)
                            .mapToObj(node -> reportExit(cluster, node))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
            return 1;
        } catch (IOException e) {
            String reason = e instanceof FileSystemException ? e + "; choose another --data" : e.getMessage();
            err().println("murmur dev: " + reason);
            return 2;
        }
    }

    /** Records the number of nodes in a new directory, or checks it in an existing one. */
    private void prepareFolder(LocalCluster cluster) throws IOException {
        Path file = data.resolve("node-count");
        if (!Files.exists(file)) {
            cluster.checkFolderIsEmpty();
            Files.createDirectories(data);
            Files.writeString(file, nodes + "\n");
        }
        String recorded = Files.readString(file).strip();
        if (!recorded.equals(String.valueOf(nodes))) {
            throw new IOException("the cluster in " + data + " was created with --nodes " + recorded
                    + "; pass that option, choose another --data, or delete the directory to start without data");
        }
    }

    private void printAddresses(LocalCluster cluster) {
        String row = "%-5s %-16s %-16s %-24s %s%n";
        out().printf("%n" + row, "node", "Java client", "Redis clients", "dashboard", "process");
        for (int node = 0; node < nodes; node++) {
            String name = LocalCluster.name(node);
            String redis = cluster.host(node) + ":" + cluster.respPort(node);
            String dashboard = "http://" + cluster.host(node) + ":" + cluster.httpPort(node) + "/";
            long pid = cluster.process(node).pid();
            out().printf(row, name, cluster.address(node), redis, dashboard, pid);
        }
        out().printf("%nReady. Press Ctrl-C to stop; the data is kept.%n");
    }

    private CompletableFuture<?> reportExit(LocalCluster cluster, int node) {
        String message = "Node " + LocalCluster.name(node) + " has stopped; its log is " + cluster.logFile(node);
        return cluster.process(node).onExit().thenRun(() -> out().println(message));
    }
}
