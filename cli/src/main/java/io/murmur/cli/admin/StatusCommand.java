package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.cluster.message.EndpointLoad.Vitals;
import io.murmur.inspect.Diagnosis;
import io.murmur.migration.progress.ByteSizes;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Implements {@code murmur status}: prints the state of every node. */
@Command(
        name = "status",
        description = {
            "Show the state of all nodes, and which may be stopped.",
            "The states are those that one node sees.",
            "",
            "state: alive, suspect (silent, being probed through other nodes), unreachable"
                    + " (gossiping, but not responding to the contacted node), dead, stopped (shut down"
                    + " cleanly) or left (former member). role: member, joining, leaving or none. partitions:"
                    + " number currently owned. share: fraction of all partition replicas; adds up to 100 %%."
                    + " load: bytes stored. hints: writes held for other nodes."
                    + " phi: the failure detector's suspicion level. epoch: the node's ring"
                    + " version. votes: whether it votes on ring changes."
        },
        footer = {"", "Example: ./murmur status --http 127.0.0.1:8101"})
public final class StatusCommand extends Subcommand {

    private static final int NOT_SAFE_EXIT_CODE = 4;

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Option(
            names = "--safe-to-stop",
            paramLabel = "NODE",
            description = "only check whether this node may be stopped now: exit with 0 if so, and with 4 if not")
    private @Nullable String nodeToStop;

    @Option(
            names = "--security",
            description =
                    "only show each node's security mode and CAs, and the clients without TLS or login: exit with 0"
                            + " if security may be turned on, and with 4 if not")
    private boolean showsSecurity;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if ((json || showsSecurity) && nodeToStop != null) {
            throw new ParameterException(
                    command(), (json ? "--json" : "--security") + " and --safe-to-stop cannot be combined");
        }
        if (showsSecurity) {
            return checkSecurity(node.security(), out());
        }
        PrintWriter out = out();
        if (json) {
            out.println(node.get("/cluster").toPrettyString());
            return 0;
        }
        ClusterStatus status = node.clusterWithProgress();
        if (nodeToStop != null) {
            return checkStop(StopSafety.query(node, status), nodeToStop, out);
        }

        out.printf("Cluster '%s' as seen by '%s', ring epoch %d%n", status.cluster(), status.node(), status.epoch());
        ChangeStatus.Running running = status.change();
        if (running != null) {
            out.printf(
                    "In progress: %s; %d of %d partitions, waiting for: %s%n",
                    running.change().what(),
                    status.done(),
                    status.total(),
                    String.join(", ", running.behind().stream().sorted().toList()));
        }
        for (NodeStatus nodeInfo : status.nodes()) {
            if (nodeInfo.lastFailure() != null) {
                out.printf("%s is retrying: %s%n", nodeInfo.name(), nodeInfo.lastFailure());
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
                "hints",
                "cpu",
                "memory",
                "disk free",
                "phi",
                "epoch",
                "votes",
                "id");
        for (NodeStatus nodeInfo : status.nodes()) {
            NodeStatus.Gossip gossip = nodeInfo.gossip();
            Vitals vitals = gossip == null || !nodeInfo.isGossiping() ? null : gossip.vitals();
            table.row(
                    nodeInfo.name(),
                    nodeInfo.state(),
                    nodeInfo.role(),
                    nodeInfo.address(),
                    nodeInfo.region() + "/" + nodeInfo.zone(),
                    nodeInfo.weight(),
                    nodeInfo.partitions(),
                    String.format(Locale.ROOT, "%.1f %%", nodeInfo.share() * 100),
                    gossip == null ? null : ByteSizes.format(gossip.loadBytes()),
                    gossip == null ? null : gossip.hintsHeld(),
                    vitals == null ? null : vitals.cpuPercent() + " %",
                    vitals == null ? null : ByteSizes.format(vitals.memoryBytes()),
                    vitals == null ? null : ByteSizes.format(vitals.diskFreeBytes()),
                    gossip == null || !nodeInfo.isGossiping() ? null : String.format(Locale.ROOT, "%.1f", gossip.phi()),
                    gossip == null ? null : gossip.epoch(),
                    nodeInfo.votes() ? "yes" : "no",
                    nodeInfo.id().substring(0, Math.min(8, nodeInfo.id().length())));
        }
        table.print(out);
        printProblems(out);
        out.flush();
        StopSafety.query(node, status).print(out);
        out.flush();
        return 0;
    }

    private void printProblems(PrintWriter out) throws InterruptedException {
        try {
            Diagnosis diagnosis = ApiJson.read(node.get("/cluster/problems"), Diagnosis.class);
            out.println("Replication: " + diagnosis.replication());
            diagnosis.problems().forEach(problem -> out.printf("%s%n  %s%n", problem.what(), problem.advice()));
        } catch (IOException e) {
            // A node of the previous release lacks the endpoint.
            out.println("Cannot check for problems: " + e.getMessage());
        }
    }

    private int checkSecurity(SecurityStatus security, PrintWriter out) {
        if (json) {
            out.println(security.json().toPrettyString());
        } else {
            security.print(out);
        }
        out.flush();
        return security.blockers().isEmpty() ? 0 : NOT_SAFE_EXIT_CODE;
    }

    private static int checkStop(StopSafety safety, String name, PrintWriter out) throws IOException {
        String reason = safety.blocker(name);
        out.println(reason == null ? "Safe to stop " + name : "Not safe to stop " + name + ": " + reason);
        safety.printUnanswered(out);
        out.flush();
        return reason == null ? 0 : NOT_SAFE_EXIT_CODE;
    }
}
