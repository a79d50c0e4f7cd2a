package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import picocli.CommandLine.Command;

/** Parent of the {@code murmur backup} subcommands. */
@Command(
        name = "backup",
        description = "Create and restore backups in a directory or S3 bucket.",
        subcommands = {
            BackupCreateCommand.class,
            BackupFollowCommand.class,
            BackupListCommand.class,
            BackupVerifyCommand.class,
            BackupRestoreCommand.class,
            BackupRemoveCommand.class,
            BackupGenerateKeyCommand.class
        },
        footer = {
            "",
            "Example: ./murmur backup create /backups/shop",
            "         ./murmur backup create s3://backups/shop"
        })
public final class BackupCommand extends Subcommand.Group {}
