package io.murmur.cli.admin;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Implements {@code murmur watch}: shows the progress of the current ring change. */
@Command(
        name = "watch",
        mixinStandardHelpOptions = true,
        description = {
            "Show the progress of the current ring change, such as a join, until it ends.",
            "",
            "Exits with 1 if the change is aborted."
        },
        footer = {"", "Example: ./murmur watch"})
public final class WatchCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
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
