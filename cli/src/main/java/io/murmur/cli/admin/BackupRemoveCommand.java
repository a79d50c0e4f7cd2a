package io.murmur.cli.admin;

import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.common.Subcommand;
import io.murmur.model.Units;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur backup remove}: deletes a backup and its unshared files. */
@Command(
        name = "remove",
        description = "Delete a backup and the files that no other backup needs.",
        footer = {"", "Example: ./murmur backup remove /backups/shop --backup 2026-12-01T03-00-00-000Z"})
final class BackupRemoveCommand extends Subcommand {

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Option(names = "--backup", paramLabel = "NAME", required = true, description = "the backup to delete")
    private String name = "";

    @Mixin
    private DeletionPreview preview = new DeletionPreview();

    @Override
    public Integer call() throws IOException {
        PrintWriter out = out();
        BackupRepository backups = folder.open();
        if (preview.announce(losses(backups), out)) {
            try (backups) {
                backups.lock();
                out.println(name + " removed; " + Units.bytes(backups.remove(name)) + " freed");
            }
            out.flush();
        }
        return 0;
    }

    private List<String> losses(BackupRepository backups) throws IOException {
        Backup backup = backups.read(name);
        List<String> names = backups.names();
        String loss = (names.size() == 1 ? "the only backup" : "one of " + names.size() + " backups") + ": " + name
                + " of cluster '" + backup.cluster() + "' (" + Units.bytes(backup.bytes()) + ")";
        return names.size() > 1
                        && name.equals(names.getFirst())
                        && !backups.changes().isEmpty()
                ? List.of(loss, "the archived changes from before " + names.get(1))
                : List.of(loss);
    }
}
