package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
final class LeaveCommand extends Subcommand {

    @Mixin
    private RingChangeOptions.Checked options = new RingChangeOptions.Checked();

    @Parameters(paramLabel = "NODE", description = "the name of the member, or its id")
    private String node = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change = AdminHttpClient.changeRequest("leave").put("node", node);
        return options.run(change, out());
    }
}
