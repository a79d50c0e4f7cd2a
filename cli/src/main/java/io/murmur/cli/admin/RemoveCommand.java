package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur ring remove}: removes a dead member from the ring. */
@Command(
        name = "remove",
        description = {
            "Remove a dead member from the ring.",
            "",
            "Its data is copied from the other replicas. Writes below QUORUM that reached only this"
                    + " node are lost. For a live member, use 'ring leave' instead."
        },
        footer = {"", "Example: ./murmur ring remove b"})
final class RemoveCommand extends RingChangeCommand.Checked {

    @Parameters(paramLabel = "NODE", description = "the name of the member, or its id")
    private String member = "";

    @Option(names = "--even-if-alive", description = "remove the member even if it is reachable")
    private boolean evenIfAlive;

    @Override
    ObjectNode change() {
        return AdminHttpClient.changeRequest("remove").put("node", member).put("evenIfAlive", evenIfAlive);
    }
}
