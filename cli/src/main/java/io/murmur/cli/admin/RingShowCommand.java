package io.murmur.cli.admin;

import io.murmur.node.http.api.RingStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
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
final class RingShowCommand extends AdminCommand {

    @Option(names = "--partitions", description = "list the current and next owners of each range of partitions")
    private boolean partitions;

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        if (json) {
            out.println(node().get("/ring").toPrettyString());
            return 0;
        }
        RingStatus ring = node().ring();
        out.printf(
                "Ring epoch %d: %d partitions, %d replicas, voters: %s%n",
                ring.epoch(),
                ring.partitions(),
                ring.replicas(),
                String.join(", ", ring.voters().stream().sorted().toList()));
        if (ring.change() != null) {
            out.printf("In progress: %s%n", ring.change().change().description());
        }
        if (partitions) {
            list(ring.owners(), ring.nextOwners(), out);
        } else {
            count(ring, out);
        }
        return 0;
    }

    private static void count(RingStatus ring, PrintWriter out) {
        List<RingStatus.Participant> members = new ArrayList<>(ring.members());
        members.sort(Comparator.comparing(RingStatus.Participant::name));
        new Columns<RingStatus.Participant>()
                .add("node", RingStatus.Participant::name)
                .add("region/zone", member -> member.region() + "/" + member.zone())
                .add("weight", RingStatus.Participant::weight)
                .add("partitions", RingStatus.Participant::partitions)
                .add("first", RingStatus.Participant::firstOwnerOf)
                .add(ring.change() == null ? "" : "next", member -> Objects.toString(member.nextPartitions(), ""))
                .print(members, out);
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
