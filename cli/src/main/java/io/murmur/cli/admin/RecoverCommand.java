package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.RecoveryPlan;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code murmur ring recover}: fences and removes permanently lost nodes that {@code remove} cannot remove. */
@Command(
        name = "recover",
        description = {
            "Remove a permanently lost region, or several lost nodes.",
            "",
            "Works without a majority of the ring's voters, but every surviving node must be running. The lost"
                    + " nodes are fenced: they stop if they return. Without --confirm, this is a dry run that shows"
                    + " what may be lost."
        },
        footer = {"", "Example: ./murmur ring recover --region west"})
final class RecoverCommand extends RingChangeCommand {

    private static final String RISKS = """
            What may be lost, by the columns above:
              some:     Writes that only the lost nodes stored, at levels such as ONE, LOCAL_QUORUM and
                        LOCAL_SERIAL. If a delete is lost, the deleted value reappears.
              majority: Also QUORUM writes and SERIAL atomic operations: counters can go back, and
                        transactions can be incomplete. In murmur.locks, a held lock can be granted again,
                        and fencing tokens keep increasing only if the clocks were correct.
              all:      Every entry of the partition. If it has moved recently, old values can reappear.
            If the lost nodes are only cut off, everything that they accept from now on is lost too, and
            their locks and fencing tokens can conflict with the survivors'. Stop them and their clients.
            """;

    @Option(names = "--region", paramLabel = "REGION", description = "a region whose nodes are all lost; repeatable")
    private List<String> regions = List.of();

    @Option(names = "--node", paramLabel = "NAME", description = "a lost node; repeatable")
    private List<String> nodes = List.of();

    @Option(
            names = "--confirm",
            paramLabel = "CODE",
            description = "the code from the dry run; starts the recovery, which cannot be undone")
    private @Nullable String code;

    @Override
    public Integer call() throws IOException, InterruptedException {
        checkUsage(!regions.isEmpty() || !nodes.isEmpty(), "name the lost nodes with --region or --node");
        ObjectNode request = AdminHttpClient.JSON.createObjectNode();
        regions.forEach(request.putArray("regions")::add);
        nodes.forEach(request.putArray("nodes")::add);
        if (code != null) {
            request.put("confirm", code);
        }
        JsonNode response = node().post("/ring/recovery", request);
        PrintWriter out = out();
        RecoveryPlan plan = ApiJson.read(response, RecoveryPlan.class);
        ChangeStatus.Started started = ApiJson.read(response, ChangeStatus.Started.class);
        if (!plan.started()) {
            printDryRun(plan, out);
        } else if (started.change().kind().isEmpty()) {
            out.printf("the lost nodes are fenced and removed (ring epoch %d)%n", started.epoch());
        } else {
            return follow(started);
        }
        return 0;
    }

    private static void printDryRun(RecoveryPlan plan, PrintWriter out) {
        out.println("Dry run: nothing was changed.");
        out.printf(
                "Lost:      %s (%s of %s voters)%n", String.join(", ", plan.lost()), plan.lostVoters(), plan.voters());
        out.printf("Survivors: %s (all agree)%n", String.join(", ", plan.survivors()));
        if (!plan.aborts().isEmpty()) {
            out.printf("Aborts:    %s%n", plan.aborts());
        }
        out.printf("%nPartitions, out of %s, by the replicas that they have lost:%n", plan.partitions());
        out.println("   some  majority    all  cache");
        for (RecoveryPlan.Loss cache : plan.caches()) {
            out.printf("%7s %9s %6s  %s%n", cache.someLost(), cache.majorityLost(), cache.allLost(), cache.name());
        }
        out.printf(
                "%n%s%nThis cannot be undone. To proceed, repeat the command with --confirm %s%n",
                RISKS, plan.confirm());
    }
}
