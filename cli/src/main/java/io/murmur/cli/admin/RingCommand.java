package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import picocli.CommandLine.Command;

/** Parent of the {@code murmur ring} subcommands. */
@Command(
        name = "ring",
        description = "Create a cluster, show its ring, and remove or move nodes.",
        subcommands = {
            RingCreateCommand.class,
            RingShowCommand.class,
            WatchCommand.class,
            LeaveCommand.class,
            RemoveCommand.class,
            ReplaceCommand.class,
            MoveCommand.class,
            ReplicasCommand.class,
            AbortCommand.class,
            RecoverCommand.class
        },
        footer = {"", "Example: ./murmur ring show"})
public final class RingCommand extends Subcommand.Group {}
