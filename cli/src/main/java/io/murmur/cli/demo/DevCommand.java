package io.murmur.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.cli.common.Subcommand;
import io.murmur.migration.ControlSocket;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur dev}: runs a {@link LocalCluster} that keeps its data, or changes one of its nodes. */
@Command(
        name = "dev",
        description = {
            "Run one or three local nodes for development, until Ctrl-C.",
            "",
            "The nodes listen on consecutive ports of 127.0.0.1, and keep their data for the next run. They read"
                    + " other settings from the environment (MURMUR_...).",
            "",
            "With ACTION and NODE, change one node of the cluster that is running with the same --data. An isolated"
                    + " node cannot reach the other nodes, but answers its clients; a restart reconnects it."
        },
        footer = {"", "Examples:", "  ./murmur dev --nodes 1", "  ./murmur dev isolate c"})
public final class DevCommand extends Subcommand {

    @Parameters(index = "0", arity = "0..1", paramLabel = "ACTION", description = "stop, start, isolate or reconnect")
    private String action = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "NODE", description = "a, b or c")
    private String nodeName = "";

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
    public Integer call() throws IOException, InterruptedException {
        if (!action.isEmpty()) {
            checkUsage(
                    action.matches("stop|start|isolate|reconnect"), "ACTION must be stop, start, isolate or reconnect");
            checkUsage(nodeName.matches("[abc]"), "NODE must be a, b or c");
            String absent = "no cluster is ready in " + data + "; run 'murmur dev' first, with the same --data";
            return ControlSocket.request(
                    data, action + " " + nodeName, out()::println, absent, "the cluster has stopped");
        }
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
            IntStream.range(0, nodes).forEach(node -> reportExit(cluster, node));
            ControlSocket control = new ControlSocket(data, (request, reply) -> serve(cluster, request, reply));
            try (control) {
                printAddresses(cluster);
                // Only a signal ends this command, because stopped nodes can be started again.
                new CountDownLatch(1).await();
            }
            return 0;
        } catch (IOException e) {
            String reason = e instanceof FileSystemException ? e + "; choose another --data" : e.getMessage();
            err().println("murmur dev: " + reason);
            return 2;
        }
    }

    /** Runs a request such as {@code stop c} from another process, and returns its exit code. */
    private int serve(LocalCluster cluster, String request, Consumer<String> reply) {
        int node = request.charAt(request.length() - 1) - 'a';
        try {
            reply.accept(
                    "Node " + LocalCluster.name(node) + " " + apply(cluster, request.split(" ", -1)[0], node) + ".");
            return 0;
        } catch (IOException | InterruptedException e) {
            reply.accept("Cannot " + request + ": " + e.getMessage());
            return 1;
        }
    }

    /** Applies an action to a node, and describes the node's new state. */
    private String apply(LocalCluster cluster, String verb, int node) throws IOException, InterruptedException {
        if (node >= nodes) {
            throw new IOException("this cluster has only node a");
        }
        if (cluster.isRunning(node) == verb.equals("start")) {
            throw new IOException(cluster.isRunning(node) ? "it is already running" : "it is not running");
        }
        if (verb.equals("stop")) {
            cluster.stop(node);
            return "has stopped";
        }
        if (verb.equals("start")) {
            cluster.start(node);
            reportExit(cluster, node);
            cluster.await("it is not ready", () -> cluster.getJson(node, "/health/ready") != null);
            return "is ready";
        }
        cluster.tell(node, verb);
        if (verb.equals("reconnect")) {
            return "is reconnecting";
        }
        cluster.await("it still has connections", () -> {
            JsonNode connections = cluster.getJson(node, "/connections");
            return connections != null && connections.path("opened").isEmpty();
        });
        return "is isolated from the other nodes";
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

    private void reportExit(LocalCluster cluster, int node) {
        String message = "Node " + LocalCluster.name(node) + " has stopped; its log is " + cluster.logFile(node);
        cluster.process(node).onExit().thenRun(() -> out().println(message));
    }
}
