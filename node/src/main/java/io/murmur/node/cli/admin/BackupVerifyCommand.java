package io.murmur.node.cli.admin;

import io.murmur.node.backup.Backup;
import io.murmur.node.backup.BackupFolder;
import io.murmur.node.backup.ChangeArchive;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Command that checks whether a backup can be restored. */
@Command(
        name = "verify",
        mixinStandardHelpOptions = true,
        description =
                "Read all files of a backup and of the changes, and name those that are damaged or missing; then the exit code is 1.",
        footer = {"", "Example: ./murmur backup verify /backups/shop"})
final class BackupVerifyCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Option(names = "--backup", paramLabel = "NAME", description = "which one (default: the last)")
    private @Nullable String name;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        BackupFolder backups = folder.open();
        Backup backup = backups.read(name);
        List<String> damaged = backups.damaged(backup);
        damaged.forEach(file -> out.println(file + " is damaged or missing"));
        out.println(backup.name() + ": " + (backup.files().size() - damaged.size()) + " of "
                + backup.files().size() + " files are as they were written");
        if (!damaged.isEmpty()) {
            out.println(BackupFolder.REMEDY);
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
