package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.node.http.api.RingStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur ring show}: prints partition ownership. */
@Command(
        name = "show",
        description = {
            "Show partition ownership by node.",
            "",
            "first: partitions for which the node is the first owner. next: partitions it will own"
                    + " after the current ring change."
        },
        footer = {"", "Example: ./murmur ring show --partitions"})
final class RingShowCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(names = "--partitions", description = "list the current and next owners of each range of partitions")
    private boolean partitions;

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        if (json) {
            out.println(node.get("/ring").toPrettyString());
            return 0;
        }
        RingStatus ring = node.ring();
        out.printf(
                "Ring epoch %d: %d partitions, %d replicas, voters: %s%n",
                ring.epoch(),
                ring.partitions(),
                ring.replicas(),
                String.join(", ", ring.voters().stream().sorted().toList()));
        if (ring.change() != null) {
            out.printf("In progress: %s%n", ring.change().change().what());
        }
        if (partitions) {
            list(ring.owners(), ring.nextOwners(), out);
        } else {
            count(ring, out);
        }
        return 0;
    }

    private static void count(RingStatus ring, PrintWriter out) {
        TextTable table = new TextTable(
                "node", "region/zone", "weight", "partitions", "first", ring.change() == null ? "" : "next");
        ring.members().stream()
                .sorted(Comparator.comparing(RingStatus.Participant::name))
                .forEach(member -> table.row(
                        member.name(),
                        member.region() + "/" + member.zone(),
                        member.weight(),
                        member.partitions(),
                        member.firstOwnerOf(),
                        Objects.toString(member.nextPartitions(), "")));
        table.print(out);
    }

    private static void list(List<List<String>> owners, List<List<String>> next, PrintWriter out) {
        int first = 0;
        for (int partition = 1; partition <= owners.size(); partition++) {
            if (partition == owners.size() || !line(owners, next, partition).equals(line(owners, next, first))) {
                String range = first == partition - 1 ? String.valueOf(first) : first + "-" + (partition - 1);
                out.printf("%11s  %s%n", range, line(owners, next, first));
                first = partition;
            }
        }
    }

    private static String line(List<List<String>> owners, List<List<String>> next, int partition) {
        List<String> currentNames = owners.get(partition);
        List<String> nextNames = next.isEmpty() ? List.of() : next.get(partition);
        return String.join(" ", currentNames)
                + (nextNames.isEmpty() || nextNames.equals(currentNames) ? "" : " -> " + String.join(" ", nextNames));
    }
}
