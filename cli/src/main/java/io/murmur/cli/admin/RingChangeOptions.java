package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.api.ChangeStatus;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Shared options and logic of the commands that change the ring: submits the change and shows its progress. The exit
 * code is 1 if the change is aborted.
 */
final class RingChangeOptions {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(
            names = "--no-wait",
            description = "return once the change has started; use ./murmur watch to see its progress")
    private boolean noWait;

    int run(ObjectNode change, PrintWriter out) throws IOException, InterruptedException {
        return follow(node.change(change), out);
    }

    AdminHttpClient node() {
        return node;
    }

    /** Shows the progress of the change that a node's response describes, and returns the exit code. */
    int follow(ChangeStatus.Started started, PrintWriter out) throws IOException, InterruptedException {
        out.printf("%s (ring epoch %d)%n", started.change().what(), started.epoch());
        out.flush();
        return noWait || new RingChangeProgress(node, out).awaitCompletion(started.change(), started.epoch()) ? 0 : 1;
    }
}
