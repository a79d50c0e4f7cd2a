package io.murmur.cli.admin;

import io.murmur.cli.backup.BackupKey;
import io.murmur.cli.backup.BackupRepository;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --key-file} of the commands that read or write backups. */
final class BackupKeyOption {

    @Option(
            names = "--key-file",
            paramLabel = "FILE",
            description = "the key of encrypted backups, from 'backup generate-key' (default: no encryption)")
    private @Nullable Path file;

    boolean isSet() {
        return file != null;
    }

    /** Opens the backups in a directory or bucket with this key. */
    BackupRepository open(String location) throws IOException {
        return BackupRepository.at(location, file == null ? null : BackupKey.read(file));
    }
}
