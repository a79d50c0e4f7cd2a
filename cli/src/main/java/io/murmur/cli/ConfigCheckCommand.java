package io.murmur.cli;

import io.murmur.cli.common.Subcommand;
import io.murmur.node.StartCheck;
import io.murmur.node.config.ConfigurationException;
import io.murmur.node.config.NodeConfiguration;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur config check}: reports why a node would not start. */
@Command(
        name = "check",
        sortOptions = false,
        description = {
            "Check a node's configuration without starting the node.",
            "",
            "Run it with the node's user, options and environment. It checks the settings, the files that they name, and"
                    + " the cluster-wide settings in the data directory. It changes nothing, so the node may be running."
                    + " It does not check whether the ports are free. The exit code is 0, or that of the failed start."
        },
        footer = {"", "Example: ./murmur config check --config murmur.yaml"})
final class ConfigCheckCommand extends Subcommand {

    @Mixin
    private NodeOptions options = new NodeOptions();

    @Override
    public Integer call() {
        try {
            NodeConfiguration configuration = options.read();
            StartCheck.checkSettings(configuration, warning -> err().println("warning: " + warning));
            StartCheck.checkData(configuration);
            out().println("the configuration of node '" + configuration.name() + "' is valid");
            return 0;
        } catch (ConfigurationException | IOException e) {
            err().println("murmur config check: " + e.getMessage());
            return NodeCommand.exitCode(e, NodeCommand.FAILED_EXIT_CODE);
        }
    }
}
