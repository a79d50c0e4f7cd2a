package io.murmur.node.cli.admin;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Implements {@code murmur status}: prints the state of every node. */
@Command(
        name = "status",
        mixinStandardHelpOptions = true,
        description = {
            "Show the state of all nodes, as seen by one node.",
            "",
            "state: alive, suspect (silent, being probed through other nodes), unreachable"
                    + " (gossiping, but not responding to the contacted node), dead, stopped (shut down"
                    + " cleanly) or left (former member). role: member, joining, leaving or none. partitions:"
                    + " number currently owned. share: fraction of all partition replicas; adds up to 100 %%."
                    + " load: bytes stored. phi: the failure detector's suspicion level. epoch: the node's ring"
                    + " version. votes: whether it votes on ring changes."
        },
        footer = {"", "Example: ./murmur status --http 127.0.0.1:8101"})
public final class StatusCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        ClusterStatus page = node.clusterWithProgress();
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(page.json().toPrettyString());
            return 0;
        }
        out.printf(
                "Cluster '%s' as seen by '%s', ring epoch %d%n", page.cluster(), page.respondingNode(), page.epoch());
        ClusterStatus.Change change = page.change();
        if (change != null) {
            out.printf(
                    "In progress: %s; %d of %d partitions, waiting for: %s%n",
                    change.description(), page.done(), page.total(), String.join(", ", change.behind()));
        }
        for (ClusterStatus.NodeInfo line : page.nodes()) {
            if (!line.lastFailure().isEmpty()) {
                out.printf("%s is retrying: %s%n", line.name(), line.lastFailure());
            }
        }
        TextTable table = new TextTable(
                "node",
                "state",
                "role",
                "address",
                "region/zone",
                "weight",
                "partitions",
                "share",
                "load",
                "phi",
                "epoch",
                "votes",
                "id");
        for (ClusterStatus.NodeInfo line : page.nodes()) {
            boolean isKnown = !line.state().equals("unknown");
            table.row(
                    line.name(),
                    line.state(),
                    line.role(),
                    line.address(),
                    line.region() + "/" + line.zone(),
                    Integer.toString(line.weight()),
                    Integer.toString(line.partitions()),
                    String.format(Locale.ROOT, "%.1f %%", line.share() * 100),
                    isKnown ? TextTable.bytes(line.loadBytes()) : "-",
                    line.isGossiping() ? String.format(Locale.ROOT, "%.1f", line.phi()) : "-",
                    isKnown ? Long.toString(line.epoch()) : "-",
                    line.votes() ? "yes" : "no",
                    line.id().substring(0, Math.min(8, line.id().length())));
        }
        table.print(out);
        out.flush();
        return 0;
    }
}
