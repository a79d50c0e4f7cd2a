package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur ring}: prints partition ownership. */
@Command(
        name = "ring",
        description = {
            "Show partition ownership by node.",
            "",
            "first: partitions for which the node is the first owner. next: partitions it will own"
                    + " after the current ring change."
        },
        footer = {"", "Example: ./murmur ring --partitions"})
public final class RingCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(names = "--partitions", description = "list the current and next owners of each range of partitions")
    private boolean partitions;

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        JsonNode ring = node.ring();
        PrintWriter out = out();
        if (json) {
            out.println(ring.toPrettyString());
            return 0;
        }
        out.printf(
                "Ring epoch %d: %d partitions, %d replicas, voters: %s%n",
                ring.path("epoch").asLong(),
                ring.path("partitions").asInt(),
                ring.path("replicas").asInt(),
                String.join(", ", names(ring.path("voters")).stream().sorted().toList()));
        if (ring.path("change").isObject()) {
            out.printf("In progress: %s%n", ring.path("change").path("what").asText());
        }
        if (partitions) {
            list(ring.path("owners"), ring.path("nextOwners"), out);
        } else {
            count(ring, out);
        }
        out.flush();
        return 0;
    }

    private static void count(JsonNode ring, PrintWriter out) {
        boolean isMoving = ring.has("nextOwners");
        List<JsonNode> members = new ArrayList<>();
        ring.path("members").forEach(members::add);
        members.sort(Comparator.comparing(member -> member.path("name").asText()));
        List<String> headers = new ArrayList<>(List.of("node", "region/zone", "weight", "partitions", "first"));
        if (isMoving) {
            headers.add("next");
        }
        TextTable table = new TextTable(headers.toArray(String[]::new));
        for (JsonNode member : members) {
            List<String> cells = new ArrayList<>();
            cells.add(member.path("name").asText());
            cells.add(member.path("region").asText() + "/" + member.path("zone").asText());
            for (String count : List.of("weight", "partitions", "firstOwnerOf")) {
                cells.add(member.path(count).asText());
            }
            if (isMoving) {
                cells.add(member.path("nextPartitions").asText());
            }
            table.row(cells.toArray(String[]::new));
        }
        table.print(out);
    }

    private static void list(JsonNode owners, JsonNode next, PrintWriter out) {
        int first = 0;
        for (int partition = 1; partition <= owners.size(); partition++) {
            if (partition == owners.size() || !line(owners, next, partition).equals(line(owners, next, first))) {
                String range = first == partition - 1 ? String.valueOf(first) : first + "-" + (partition - 1);
                out.printf("%11s  %s%n", range, line(owners, next, first));
                first = partition;
            }
        }
    }

    private static String line(JsonNode owners, JsonNode next, int partition) {
        List<String> currentNames = names(owners.path(partition));
        List<String> nextNames = names(next.path(partition));
        return String.join(" ", currentNames)
                + (nextNames.isEmpty() || nextNames.equals(currentNames) ? "" : " -> " + String.join(" ", nextNames));
    }

    private static List<String> names(JsonNode list) {
        List<String> names = new ArrayList<>();
        list.forEach(name -> names.add(name.asText()));
        return names;
    }
}
