package io.murmur.cli.admin;

import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.engine.Cleanup;
import io.murmur.model.Units;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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
            "         ./murmur backup create s3://backups/shop --key-file backup.key --keep 7"
        })
final class BackupCreateCommand extends AdminCommand {

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Mixin
    private BackupCreator creator;

    @Option(
            names = "--keep",
            paramLabel = "N",
            description = "once the new backup is verified, remove all but the latest N (default: remove nothing)")
    private @Nullable Integer keep;

    BackupCreateCommand() {
        this(Cleanup.MIN_DELAY);
    }

    /** Creates a command for nodes that keep their data for {@code cleanupDelay} after a ring change. */
    BackupCreateCommand(Duration cleanupDelay) {
        this.creator = new BackupCreator(cleanupDelay);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        checkUsage(keep == null || keep >= 1, "--keep must be at least 1, not " + keep);
        creator.checkUsage(command());
        try (BackupRepository backups = folder.open()) {
            backups.claim(node().cluster().cluster(), node().ring());
            Backup created = creator.create(node(), backups, command());
            if (keep != null) {
                BackupRepository.Pruned pruned = backups.prune(created, keep);
                out().println(pruned.backups() + " older backups removed; " + Units.bytes(pruned.freedBytes())
                        + " freed");
                out().flush();
            }
        }
        return 0;
    }
}
