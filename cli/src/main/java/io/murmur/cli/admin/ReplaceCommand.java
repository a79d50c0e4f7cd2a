package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur ring replace}: replaces a dead member with a new node. */
@Command(
        name = "replace",
        description = {
            "Replace a dead member with a running node that has not joined the ring.",
            "",
            "Start the new node with '--set join=false' to prevent it from joining. Alternatively,"
                    + " start it with '--replace', which makes this command unnecessary."
        },
        footer = {"", "Example: ./murmur ring replace b --by e"})
final class ReplaceCommand extends RingChangeCommand.Checked {

    @Parameters(paramLabel = "DEAD", description = "the name of the dead member, or its id")
    private String dead = "";

    @Option(names = "--by", required = true, paramLabel = "NODE", description = "the name or id of the new node")
    private String replacement = "";

    @Override
    ObjectNode change() {
        return AdminHttpClient.changeRequest("replace").put("node", dead).put("by", replacement);
    }
}
