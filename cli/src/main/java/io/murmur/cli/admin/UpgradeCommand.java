package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import picocli.CommandLine.Command;

/** Parent of the {@code murmur upgrade} subcommands. */
@Command(
        name = "upgrade",
        description = "Show the progress of a rolling upgrade, or finalize it.",
        subcommands = {UpgradeStatusCommand.class, UpgradeFinalizeCommand.class},
        footer = {"", "Example: ./murmur upgrade status"})
public final class UpgradeCommand extends Subcommand.Group {}
