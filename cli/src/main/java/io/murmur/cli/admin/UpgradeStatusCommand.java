package io.murmur.cli.admin;

import io.murmur.model.ring.VersionRange;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** Implements {@code murmur upgrade status}: shows the cluster version and the release of each node. */
@Command(
        name = "status",
        description = "Show the cluster version, each node's release, and the next step of an upgrade.",
        footer = {"", "Example: ./murmur upgrade status"})
final class UpgradeStatusCommand extends AdminCommand {

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        print(node().cluster(), out);
        out.flush();
        return 0;
    }

    /** Prints the status, given the response of {@code /cluster}. */
    static void print(ClusterStatus cluster, PrintWriter out) throws IOException {
        int version = cluster.clusterVersion();
        if (version == 0) {
            throw new IOException("this node has no ring yet; specify a cluster member with --http");
        }
        List<NodeStatus> nodes = cluster.participants();
        out.println("cluster version " + version);
        new Columns<NodeStatus>()
                .add("NAME", NodeStatus::name)
                .add("STATE", NodeStatus::state)
                .add("RELEASE", NodeStatus::gossip, NodeStatus.Gossip::release)
                .add("SUPPORTS", NodeStatus::gossip, its -> new VersionRange(its.oldestVersion(), its.newestVersion()))
                .print(nodes, out);
        out.println(nextStep(version, nodes));
    }

    private static String nextStep(int version, List<NodeStatus> nodes) {
        int target = nodes.stream().mapToInt(UpgradeStatusCommand::newest).max().orElse(version);
        if (target <= version) {
            return "there is no upgrade to finalize";
        }
        String down = names(nodes, line -> !line.isAlive());
        if (!down.isEmpty()) {
            return "next: start or remove " + down;
        }
        String outdated = names(nodes, line -> newest(line) < target);
        return outdated.isEmpty()
                ? "next: run 'murmur upgrade finalize'; until then, any node can be rolled back"
                : "next: upgrade " + outdated;
    }

    private static int newest(NodeStatus line) {
        return line.gossip() == null ? 0 : line.gossip().newestVersion();
    }

    private static String names(List<NodeStatus> nodes, Predicate<NodeStatus> filter) {
        return nodes.stream().filter(filter).map(NodeStatus::name).collect(Collectors.joining(", "));
    }
}
