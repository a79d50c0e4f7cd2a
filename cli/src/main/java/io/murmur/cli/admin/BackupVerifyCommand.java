package io.murmur.cli.admin;

import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchive;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur backup verify}: checks a backup for damaged or missing files. */
@Command(
        name = "verify",
        description = "Verify all files of a backup and of the change archive. Exits with 1 if any is damaged"
                + " or missing.",
        footer = {"", "Example: ./murmur backup verify /backups/shop"})
final class BackupVerifyCommand extends Subcommand {

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Option(names = "--backup", paramLabel = "NAME", description = "the backup to verify (default: the latest)")
    private @Nullable String name;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = out();
        BackupRepository backups = folder.open();
        Backup backup = backups.read(name);
        List<String> damaged = backups.damaged(backup);
        damaged.forEach(file -> out.println(file + " is damaged or missing"));
        out.println(backup.name() + ": " + (backup.files().size() - damaged.size()) + " of "
                + backup.files().size() + " files are intact");
        if (!damaged.isEmpty()) {
            out.println(BackupRepository.REMEDY);
        }
        List<String> faults = new ArrayList<>();
        for (ChangeArchive archive : backups.changes()) {
            faults.addAll(archive.faults());
        }
        faults.forEach(out::println);
        out.flush();
        return damaged.isEmpty() && faults.isEmpty() ? 0 : 1;
    }
}
