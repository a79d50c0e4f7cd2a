package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur watch}: shows the progress of the current ring change. */
@Command(
        name = "watch",
        description = {
            "Show the progress of the current ring change, such as a join, until it ends.",
            "",
            "Exits with 1 if the change is aborted."
        },
        footer = {"", "Example: ./murmur watch"})
public final class WatchCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        ClusterStatus status = node.cluster();
        ClusterStatus.Change change = status.change();
        if (change == null) {
            out.printf("no ring change is in progress; ring epoch %d%n", status.epoch());
            out.flush();
            return 0;
        }
        out.printf("%s (ring epoch %d)%n", change.description(), status.epoch());
        out.flush();
        return new RingChangeProgress(node, out).awaitCompletion(change, status.epoch()) ? 0 : 1;
    }
}
