package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.api.ChangeStatus;
import java.io.IOException;
import picocli.CommandLine.Option;

/** A command that changes the ring, and shows the progress of the change. Exits with 1 if the change is aborted. */
abstract class RingChangeCommand extends AdminCommand {

    @Option(
            names = "--no-wait",
            description = "return once the change has started; use ./murmur ring watch to see its progress")
    private boolean noWait;

    /** Shows the progress of the change that a node's response describes, and returns the exit code. */
    int follow(ChangeStatus.Started started) throws IOException, InterruptedException {
        out().printf("%s (ring epoch %d)%n", started.change().description(), started.epoch());
        return noWait || new RingChangeProgress(node(), out()).awaitCompletion(started.change(), started.epoch())
                ? 0
                : 1;
    }

    /** Adds the option of the commands whose change the node checks for risks. */
    abstract static class Checked extends RingChangeCommand {
        @Option(
                names = "--accept-risk",
                description = "proceed even if the change loses data, must wait for a dead node, or leaves the cluster"
                        + " unable to tolerate the failure of a node, zone or region")
        private boolean acceptsRisk;

        /** Returns the request to submit. */
        abstract ObjectNode change();

        @Override
        public Integer call() throws IOException, InterruptedException {
            return follow(node().change(change().put("acceptRisk", acceptsRisk)));
        }
    }
}
