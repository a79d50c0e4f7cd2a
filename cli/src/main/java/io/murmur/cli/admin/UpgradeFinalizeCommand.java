package io.murmur.cli.admin;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Implements {@code murmur upgrade finalize}: raises the cluster version. */
@Command(
        name = "finalize",
        mixinStandardHelpOptions = true,
        description = {
            "Raise the cluster version, which enables the features of the new release.",
            "",
            "Every node must be running that release. Afterwards, no node can return to the previous one."
        },
        footer = {"", "Example: ./murmur upgrade finalize"})
final class UpgradeFinalizeCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        out.println("cluster version "
                + node.finalizeUpgrade().path("clusterVersion").asInt() + " is finalized");
        out.flush();
        return 0;
    }
}
