package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur upgrade finalize}: raises the cluster version. */
@Command(
        name = "finalize",
        description = {
            "Raise the cluster version, which enables the features of the new release.",
            "",
            "Every node must be running that release. Afterwards, no node can return to the previous one."
        },
        footer = {"", "Example: ./murmur upgrade finalize"})
final class UpgradeFinalizeCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        out.println("cluster version " + node.finalizeUpgrade().clusterVersion() + " is finalized");
        return 0;
    }
}
