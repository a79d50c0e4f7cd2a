package io.murmur.cli;

import io.murmur.cli.common.Subcommand;
import io.murmur.node.config.Setting;
import java.io.PrintWriter;
import picocli.CommandLine.Command;

/** Implements {@code murmur config}: lists all settings. */
@Command(
        name = "config",
        description = "List all settings, or check a configuration.",
        subcommands = ConfigCheckCommand.class)
final class ConfigCommand extends Subcommand {

    @Override
    public Integer call() {
        PrintWriter out = out();
        for (Setting setting : Setting.values()) {
            out.println(setting.key());
            out.println("    " + setting.description());
            if (setting.isFixed()) {
                out.println("    the same on all nodes; fixed when the cluster is founded");
            }
            out.println("    default: " + (setting.defaultValue().isEmpty() ? "(none)" : setting.defaultValue())
                    + "   environment: " + setting.environmentVariable());
        }
        return 0;
    }
}
