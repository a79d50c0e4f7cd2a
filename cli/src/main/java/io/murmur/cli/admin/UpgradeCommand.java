package io.murmur.cli.admin;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Parent of the {@code murmur upgrade} subcommands. */
@Command(
        name = "upgrade",
        mixinStandardHelpOptions = true,
        description = "Show the progress of a rolling upgrade, or finalize it.",
        subcommands = {UpgradeStatusCommand.class, UpgradeFinalizeCommand.class},
        footer = {"", "Example: ./murmur upgrade status"})
public final class UpgradeCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return 2;
    }
}
