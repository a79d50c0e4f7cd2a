package io.murmur.cli.admin;

import io.murmur.cli.backup.BackupKey;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur backup generate-key}: writes a new key file. */
@Command(
        name = "generate-key",
        description = "Write a new key for encrypted backups, to be passed as --key-file.",
        footer = {"", "Example: ./murmur backup generate-key backup.key"})
final class BackupGenerateKeyCommand extends Subcommand {

    @Parameters(paramLabel = "FILE", description = "the file to create")
    private Path file = Path.of(".");

    @Override
    public Integer call() throws IOException {
        out().println("wrote " + BackupKey.generate(file)
                + "; keep a copy apart from the backups, because they cannot be restored without it");
        out().flush();
        return 0;
    }
}
