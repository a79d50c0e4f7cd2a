package io.murmur.cli.admin;

import io.murmur.model.Units;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import io.murmur.node.inspect.Diagnosis;
import io.murmur.peer.EndpointLoad.Vitals;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code murmur status}: prints the state of every node. */
@Command(
        name = "status",
        description = {
            "Show the state of all nodes, and which may be stopped.",
            "The states are those that one node sees.",
            "",
            "state: alive, suspect (silent, being probed through other nodes), unreachable"
                    + " (not responding to the contacted node, but perhaps to others), dead, stopped (shut down"
                    + " cleanly) or left (former member). role: member, joining, leaving or none. partitions:"
                    + " number currently owned. share: fraction of all partition replicas; adds up to 100 %%."
                    + " load: bytes stored. hints: writes held for other nodes."
                    + " phi: the failure detector's suspicion level. epoch: the node's ring"
                    + " version. votes: whether it votes on ring changes."
        },
        footer = {"", "Example: ./murmur status --http 127.0.0.1:8101"})
public final class StatusCommand extends AdminCommand {

    private static final int NOT_SAFE_EXIT_CODE = 4;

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

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            description = "first wait up to this time, such as 5m, until the contacted node can serve every key and"
                    + " --safe-to-stop, if given, succeeds; exit with 1 after the time")
    private @Nullable String maxWait;

    @Override
    public Integer call() throws IOException, InterruptedException {
        checkUsage(
                nodeToStop == null || !(json || showsSecurity),
                (json ? "--json" : "--security") + " and --safe-to-stop cannot be combined");
        if (maxWait != null) {
            await(maxWait, this::reasonToWait);
        }
        if (showsSecurity) {
            return checkSecurity(new SecurityStatus(node().get("/inspect/security")), out());
        }
        PrintWriter out = out();
        if (json) {
            out.println(node().get("/cluster").toPrettyString());
            return 0;
        }
        ClusterStatus status = node().clusterWithProgress();
        if (nodeToStop != null) {
            return checkStop(StopSafety.query(node(), status), nodeToStop, out);
        }

        out.printf("Cluster '%s' as seen by '%s', ring epoch %d%n", status.cluster(), status.node(), status.epoch());
        ChangeStatus.Running running = status.change();
        if (running != null) {
            out.printf(
                    "In progress: %s; %d of %d partitions, waiting for: %s%n",
                    running.change().description(),
                    status.done(),
                    status.total(),
                    String.join(", ", running.pending().stream().sorted().toList()));
        }
        for (NodeStatus nodeInfo : status.nodes()) {
            if (nodeInfo.lastError() != null) {
                out.printf("%s is retrying: %s%n", nodeInfo.name(), nodeInfo.lastError());
            }
        }
        try {
            Diagnosis diagnosis = node().get("/cluster/problems", Diagnosis.class);
            printNodes(status, diagnosis.find(Diagnosis.Cause.CUT_OFF).isPresent(), out);
            out.println("Replication: " + diagnosis.replication());
            diagnosis.problems().forEach(problem -> out.printf("%s%n  %s%n", problem.description(), problem.advice()));
        } catch (IOException e) {
            printNodes(status, false, out);
            out.println("Cannot check for problems: " + e.getMessage());
        }
        out.flush();
        StopSafety.query(node(), status).print(out);
        out.flush();
        return 0;
    }

    private static void printNodes(ClusterStatus status, boolean mayBeCutOff, PrintWriter out) {
        Function<NodeStatus, NodeStatus.@Nullable Gossip> recent = line -> line.isGossiping() ? line.gossip() : null;
        Function<NodeStatus, @Nullable Vitals> vitals = line ->
                line.isGossiping() && line.gossip() != null ? line.gossip().vitals() : null;
        new Columns<NodeStatus>()
                .add("node", NodeStatus::name)
                .add("state", line -> mayBeCutOff && line.state().equals("dead") ? "unreachable" : line.state())
                .add("role", NodeStatus::role)
                .add("address", NodeStatus::address)
                .add("region/zone", line -> line.region() + "/" + line.zone())
                .add("weight", NodeStatus::weight)
                .add("partitions", NodeStatus::partitions)
                .add("share", line -> CacheTable.percent(line.share()))
                .add("load", NodeStatus::gossip, gossip -> Units.bytes(gossip.storedBytes()))
                .add("hints", NodeStatus::gossip, NodeStatus.Gossip::hints)
                .add("cpu", vitals, known -> known.cpuPercent() + " %")
                .add("memory", vitals, known -> Units.bytes(known.memoryBytes()))
                .add("disk free", vitals, known -> Units.bytes(known.diskFreeBytes()))
                .add("phi", recent, gossip -> String.format(Locale.ROOT, "%.1f", gossip.phi()))
                .add("epoch", NodeStatus::gossip, NodeStatus.Gossip::epoch)
                .add("votes", line -> line.votes() ? "yes" : "no")
                .add("id", line -> line.id().substring(0, Math.min(8, line.id().length())))
                .print(status.nodes(), out);
    }

    /** Returns which condition of {@code --wait} does not hold yet, or null if all do. */
    private @Nullable String reasonToWait() throws IOException, InterruptedException {
        String problem;
        try {
            problem = node().clusterProblem();
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
        return problem != null || nodeToStop == null
                ? problem
                : StopSafety.query(node(), node().cluster()).blocker(nodeToStop);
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

        out.flush();
        return reason == null ? 0 : NOT_SAFE_EXIT_CODE;
    }
}
