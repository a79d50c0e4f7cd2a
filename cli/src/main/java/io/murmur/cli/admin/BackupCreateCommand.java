package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.engine.Cleanup;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur backup create}: snapshots all nodes and downloads their SSTables. */
@Command(
        name = "create",
        description = {
            "Back up all caches while the cluster is running.",
            "",
            "The backup contains every write acknowledged at QUORUM before it started. Later backups"
                    + " to the same location download only new SSTables. Up to half of each key's replicas may"
                    + " be down."
        },
        footer = {
            "",
            "Example: ./murmur backup create /backups/shop",
            "         ./murmur backup create s3://backups/shop"
        })
final class BackupCreateCommand extends Subcommand {

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Mixin
    private BackupCreator creator;

    BackupCreateCommand() {
        this(Cleanup.MIN_DELAY);
    }

    /** Creates a command for nodes that keep their data for {@code cleanupDelay} after a ring change. */
    BackupCreateCommand(Duration cleanupDelay) {
        this.creator = new BackupCreator(cleanupDelay);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        creator.create(node, folder.open(), command());
        return 0;
    }
}
