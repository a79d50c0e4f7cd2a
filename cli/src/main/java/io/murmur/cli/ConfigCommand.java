package io.murmur.cli;

import io.murmur.node.config.Setting;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Implements {@code murmur config}: lists all settings. */
@Command(
        name = "config",
        mixinStandardHelpOptions = true,
        description = "List all settings with their YAML key, environment variable, default and description.")
final class ConfigCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        for (Setting setting : Setting.values()) {
            out.println(setting.key());
            out.println("    " + setting.description());
            if (setting.isFixed()) {
                out.println("    the same on all nodes; fixed when the cluster is founded");
            }
            out.println("    default: " + (setting.defaultValue().isEmpty() ? "(none)" : setting.defaultValue())
                    + "   environment: " + setting.environmentVariable());
        }
        out.flush();
        return 0;
    }
}
