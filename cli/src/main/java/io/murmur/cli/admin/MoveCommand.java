package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur ring move}: changes a member's zone or weight. */
@Command(
        name = "move",
        description = "Change a member's zone or weight, and rebalance partitions.",
        footer = {"", "Example: ./murmur ring move b --zone zone-c --weight 2"})
final class MoveCommand extends RingChangeCommand.Checked {

    @Parameters(paramLabel = "NODE", description = "the name of the member, or its id")
    private String member = "";

    @Option(names = "--zone", paramLabel = "ZONE", description = "new zone, in the same region (default: unchanged)")
    private @Nullable String zone;

    @Option(
            names = "--weight",
            paramLabel = "N",
            description = "new relative share of partitions, 1 to 1000 (default: unchanged)")
    private @Nullable Integer weight;

    @Override
    ObjectNode change() {
        ObjectNode change = AdminHttpClient.changeRequest("move").put("node", member);
        if (zone != null) {
            change.put("zone", zone);
        }
        if (weight != null) {
            change.put("weight", weight);
        }
        return change;
    }
}
