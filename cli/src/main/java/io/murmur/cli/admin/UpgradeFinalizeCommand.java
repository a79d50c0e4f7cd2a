package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Implements {@code murmur upgrade finalize}: raises the cluster version. */
@Command(
        name = "finalize",
        description = {
            "Raise the cluster version, which enables the features of the new release.",
            "",
            "Every node must be running that release. Afterwards, no node can return to the previous one."
        },
        footer = {"", "Example: ./murmur upgrade finalize"})
final class UpgradeFinalizeCommand extends AdminCommand {

    @Override
    public Integer call() throws IOException, InterruptedException {
        JsonNode response = node().post("/upgrade/finalize", AdminHttpClient.JSON.createObjectNode());
        out().println("cluster version " + response.path("clusterVersion").asInt() + " is finalized");
        return 0;
    }
}
