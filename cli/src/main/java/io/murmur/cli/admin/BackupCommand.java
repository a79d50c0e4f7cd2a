package io.murmur.cli.admin;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Parent of the {@code murmur backup} subcommands. */
@Command(
        name = "backup",
        mixinStandardHelpOptions = true,
        description = "Create, list, verify, restore and remove cluster backups in a directory or S3 bucket.",
        subcommands = {
            BackupCreateCommand.class,
            BackupFollowCommand.class,
            BackupListCommand.class,
            BackupVerifyCommand.class,
            BackupRestoreCommand.class,
            BackupRemoveCommand.class
        },
        footer = {
            "",
            "Example: ./murmur backup create /backups/shop",
            "         ./murmur backup create s3://backups/shop"
        })
public final class BackupCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return 2;
    }
}
