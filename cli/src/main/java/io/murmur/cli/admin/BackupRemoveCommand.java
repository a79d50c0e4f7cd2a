package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.migration.progress.ByteSizes;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur backup remove}: deletes a backup and its unshared files. */
@Command(
        name = "remove",
        description = "Delete a backup and the files that no other backup needs. Do not run this while a backup"
                + " is being created in the same location.",
        footer = {"", "Example: ./murmur backup remove /backups/shop --backup 2026-12-01T03-00-00-000Z"})
final class BackupRemoveCommand extends Subcommand {

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Option(names = "--backup", paramLabel = "NAME", required = true, description = "the backup to delete")
    private String name = "";

    @Override
    public Integer call() throws IOException {
        PrintWriter out = out();
        out.println(name + " removed; " + ByteSizes.format(folder.open().remove(name)) + " freed");
        out.flush();
        return 0;
    }
}
