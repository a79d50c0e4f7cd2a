package io.murmur.cli.admin;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code murmur ring create}: asks a seed to create a cluster, and waits until it has a ring. */
@Command(
        name = "create",
        description = {
            "Create a new cluster from running nodes that have no data.",
            "",
            "Run it once, against a seed, and never from a script that restarts nodes: it would create a second cluster"
                    + " if the seeds had lost their data while the other members were down. It changes nothing if the"
                    + " node has a ring. After a timeout, the request stays in effect until the node stops."
        },
        footer = {"", "Example: ./murmur ring create --http 127.0.0.1:8101"})
final class RingCreateCommand extends AdminCommand {

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            description = "how long to wait for the nodes to start and connect (default: ${DEFAULT-VALUE})")
    private String maxWait = "2m";

    @Override
    public Integer call() throws IOException, InterruptedException {
        await(maxWait, this::request);
        out().println("The cluster exists.");
        return 0;
    }

    private @Nullable String request() throws IOException, InterruptedException {
        try {
            return node().createCluster();
        } catch (AdminHttpClient.Refused e) {
            throw e.isDenied()
                    ? new IOException(
                            e.getMessage() + ". Until a cluster exists, it has no users, so pass the node's token", e)
                    : e;
        } catch (IOException e) {
            // The node may still be starting.
            return String.valueOf(e.getMessage());
        }
    }
}
