package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.api.ChangeStatus;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Shared options and logic of the commands that change the ring: shows the progress of the change. The exit
 * code is 1 if the change is aborted.
 */
class RingChangeOptions {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(
            names = "--no-wait",
            description = "return once the change has started; use ./murmur ring watch to see its progress")
    private boolean noWait;

    AdminHttpClient node() {
        return node;
    }

    /** Shows the progress of the change that a node's response describes, and returns the exit code. */
    int follow(ChangeStatus.Started started, PrintWriter out) throws IOException, InterruptedException {
        out.printf("%s (ring epoch %d)%n", started.change().what(), started.epoch());
        return noWait || new RingChangeProgress(node, out).awaitCompletion(started.change(), started.epoch()) ? 0 : 1;
    }

    /** Adds the option of the commands whose change the node checks for risks. */
    static final class Checked extends RingChangeOptions {
        @Option(
                names = "--accept-risk",
                description = "proceed even if the change loses data, must wait for a dead node, or leaves the cluster"
                        + " unable to tolerate the failure of a node, zone or region")
        private boolean acceptsRisk;

        /** Submits a change, shows its progress, and returns the exit code. */
        int run(ObjectNode change, PrintWriter out) throws IOException, InterruptedException {
            return follow(node().change(change.put("acceptRisk", acceptsRisk)), out);
        }
    }
}
