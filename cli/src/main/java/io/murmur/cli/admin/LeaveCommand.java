package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur ring leave}: decommissions a live member. */
@Command(
        name = "leave",
        description = {
            "Decommission a live member: transfer its partitions and remove it from the ring.",
            "",
            "Clients are not affected. The process keeps running until you stop it, and its data"
                    + " directory is not deleted."
        },
        footer = {"", "Example: ./murmur ring leave d"})
final class LeaveCommand extends RingChangeCommand.Checked {

    @Parameters(paramLabel = "NODE", description = "the name of the member, or its id")
    private String member = "";

    @Override
    ObjectNode change() {
        return AdminHttpClient.changeRequest("leave").put("node", member);
    }
}
