package io.murmur.node.cli.admin;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Command about backups, which its subcommands carry out. */
@Command(
        name = "backup",
        mixinStandardHelpOptions = true,
        description =
                "Make, list, check, restore and remove backups of a whole cluster, in a folder or in a bucket of S3.",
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
