package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.cli.common.Subcommand;
import io.murmur.model.ring.VersionRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur upgrade status}: shows the cluster version and the release of each node. */
@Command(
        name = "status",
        description = "Show the cluster version, each node's release, and the next step of an upgrade.",
        footer = {"", "Example: ./murmur upgrade status"})
final class UpgradeStatusCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        print(node.cluster().json(), out);
        out.flush();
        return 0;
    }

    /** Prints the status, given the response of {@code /cluster}. */
    static void print(JsonNode cluster, PrintWriter out) throws IOException {
        int version = cluster.path("clusterVersion").asInt();
        if (version == 0) {
            throw new IOException("this node has no ring yet; specify a cluster member with --http");
        }
        List<JsonNode> nodes = StreamSupport.stream(cluster.path("nodes").spliterator(), false)
                .filter(line -> !line.path("role").asText().equals("none"))
                .sorted(Comparator.comparing(line -> line.path("name").asText()))
                .toList();
        TextTable table = new TextTable("NAME", "STATE", "RELEASE", "SUPPORTS");
        for (JsonNode line : nodes) {
            table.row(
                    line.path("name").asText(),
                    line.path("state").asText(),
                    line.path("release").asText("-"),
                    newest(line) == 0
                            ? "-"
                            : new VersionRange(line.path("oldestVersion").asInt(), newest(line)).toString());
        }
        out.println("cluster version " + version);
        table.print(out);
        out.println(nextStep(version, nodes));
    }

    private static String nextStep(int version, List<JsonNode> nodes) {
        int target = nodes.stream().mapToInt(UpgradeStatusCommand::newest).max().orElse(version);
        if (target <= version) {
            return "there is no upgrade to finalize";
        }
        String down = names(nodes, line -> !line.path("state").asText().equals("alive"));
        if (!down.isEmpty()) {
            return "next: start or remove " + down;
        }
        String outdated = names(nodes, line -> newest(line) < target);
        return outdated.isEmpty()
                ? "next: run 'murmur upgrade finalize'; until then, any node can be rolled back"
                : "next: upgrade " + outdated;
    }

    private static int newest(JsonNode line) {
        return line.path("newestVersion").asInt();
    }

    private static String names(List<JsonNode> nodes, Predicate<JsonNode> filter) {
        return nodes.stream()
                .filter(filter)
                .map(line -> line.path("name").asText())
                .collect(Collectors.joining(", "));
    }
}
