package io.murmur.cli.admin;

import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchive;
import io.murmur.cli.common.Subcommand;
import io.murmur.model.Units;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur backup list}: lists backups and change archives. */
@Command(
        name = "list",
        description = "List backups, oldest first. Files shared by several backups are stored once.",
        footer = {"", "Example: ./murmur backup list /backups/shop"})
final class BackupListCommand extends Subcommand {

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Override
    public Integer call() throws IOException {
        PrintWriter out = out();
        BackupRepository backups = folder.open();
        List<String> errors = new ArrayList<>();
        new Columns<Backup>()
                .add("backup", Backup::name)
                .add("cluster", Backup::cluster)
                .add("caches", backup -> backup.caches().size())
                .add("bytes", backup -> Units.bytes(backup.bytes()))
                .print(backups.readIntact(backups.names(), errors::add), out);
        for (ChangeArchive archive : backups.changes()) {
            archive.last()
                    .ifPresent(last -> out.println(
                            "changes of cache '" + archive.cache() + "' were saved until " + last.savedAt()));
        }
        out.flush();
        if (!errors.isEmpty()) {
            throw new IOException(String.join("\n", errors));
        }
        return 0;
    }
}
