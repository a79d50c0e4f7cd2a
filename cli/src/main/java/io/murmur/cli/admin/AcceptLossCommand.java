package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code murmur accept-loss}: ends the rebuilds for which too few intact replicas are left. */
@Command(
        name = "accept-loss",
        description = {
            "Continue with rolled-back or damaged data that cannot be rebuilt.",
            "",
            "Use it after restoring disk snapshots of all nodes. Without --confirm, this is a dry run that shows"
                    + " what may be lost."
        },
        footer = {"", "Example: ./murmur accept-loss --confirm"})
public final class AcceptLossCommand extends AdminCommand {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_POLLS = 120;

    private static final String RISKS = """
            These nodes rebuild their data by themselves while enough intact replicas are running. If you accept the
            loss instead, acknowledged writes that no running, intact replica has may be lost: deleted keys can
            reappear, counters can go back, transactions can be incomplete, and held locks can be granted again.
            Start every node that still exists first.""";

    @Option(names = "--confirm", description = "accept the loss, which cannot be undone")
    private boolean isConfirmed;

    @Option(names = "--force", description = "proceed although some nodes do not answer")
    private boolean isForced;

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        JsonNode damage = damage();
        print(damage.path("losses"), "damaged");
        print(damage.path("missing"), "not checked");
        if (isConfirmed && !isForced && !damage.path("missing").isEmpty()) {
            out.println("Nothing was changed, because those nodes may have the lost data. Start them, or add --force.");
            return 1;
        }
        if (!damage.path("losses").isEmpty()) {
            out.println(RISKS);
            if (isConfirmed) {
                damage = acceptAndWait();
            }
        }

        boolean isIntact = damage.path("losses").isEmpty();
        if (isIntact) {
            out.println("No node that answered has damaged data.");
        } else {
            out.println(
                    isConfirmed
                            ? "Some nodes are still rebuilding; repeat the command, and read their logs."
                            : "Dry run: nothing was changed. To proceed, repeat the command with --confirm.");
        }
        return !isConfirmed || isIntact ? 0 : 1;
    }

    private JsonNode damage() throws IOException, InterruptedException {
        return node().get("/inspect/damage");
    }

    private JsonNode acceptAndWait() throws IOException, InterruptedException {
        node().post("/damage/accept", AdminHttpClient.JSON.createObjectNode());
        JsonNode damage = damage();
        for (int polls = 0; polls < MAX_POLLS && !damage.path("losses").isEmpty(); polls++) {
            Thread.sleep(POLL_INTERVAL);
            damage = damage();
        }
        return damage;
    }

    private void print(JsonNode entries, String state) {
        entries.forEach(entry -> out().printf(
                        "%s is %s: %s%n",
                        entry.path("node").asText(), state, entry.path("reason").asText()));
    }
}
