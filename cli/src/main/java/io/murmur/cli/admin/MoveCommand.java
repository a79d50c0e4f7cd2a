package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code murmur move}: changes a member's zone or weight. */
@Command(
        name = "move",
        mixinStandardHelpOptions = true,
        description = "Change a member's zone or weight, and rebalance partitions.",
        footer = {"", "Example: ./murmur move b --zone zone-c --weight 2"})
public final class MoveCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private RingChangeOptions options = new RingChangeOptions();

    @Parameters(paramLabel = "NODE", description = "the name of the member, or its id")
    private String node = "";

    @Option(names = "--zone", paramLabel = "ZONE", description = "new zone, in the same region (default: unchanged)")
    private @Nullable String zone;

    @Option(
            names = "--weight",
            paramLabel = "N",
            description = "new relative share of partitions, 1 to 1000 (default: unchanged)")
    private @Nullable Integer weight;

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change = AdminHttpClient.JSON.createObjectNode().put("change", "move");
        change.put("node", node);
        if (zone != null) {
            change.put("zone", zone);
        }
        if (weight != null) {
            change.put("weight", weight);
        }
        return options.run(change, spec.commandLine().getOut());
    }
}
