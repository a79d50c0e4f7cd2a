package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code murmur leave}: decommissions a live member. */
@Command(
        name = "leave",
        mixinStandardHelpOptions = true,
        description = {
            "Decommission a live member: transfer its partitions and remove it from the ring.",
            "",
            "Clients are not affected. The process keeps running until you stop it, and its data"
                    + " directory is not deleted."
        },
        footer = {"", "Example: ./murmur leave d"})
public final class LeaveCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private RingChangeOptions options = new RingChangeOptions();

    @Parameters(paramLabel = "NODE", description = "the name of the member, or its id")
    private String node = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change = AdminHttpClient.JSON.createObjectNode().put("change", "leave");
        change.put("node", node);
        return options.run(change, spec.commandLine().getOut());
    }
}
