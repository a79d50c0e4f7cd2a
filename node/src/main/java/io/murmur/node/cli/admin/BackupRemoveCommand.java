package io.murmur.node.cli.admin;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Command that removes a backup. */
@Command(
        name = "remove",
        mixinStandardHelpOptions = true,
        description =
                "Remove a backup, and the files that no other one in the folder needs. Do not run it while a backup is made there.",
        footer = {"", "Example: ./murmur backup remove /backups/shop --backup 2026-12-01T03-00-00-000Z"})
final class BackupRemoveCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Option(names = "--backup", paramLabel = "NAME", required = true, description = "which one")
    private String name = "";

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        out.println(name + " is removed; " + TextTable.bytes(folder.open().remove(name)) + " are free");
        out.flush();
        return 0;
    }
}
