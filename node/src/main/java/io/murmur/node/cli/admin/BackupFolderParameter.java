package io.murmur.node.cli.admin;

import io.murmur.node.backup.BackupFolder;
import java.nio.file.Path;
import picocli.CommandLine.Parameters;

/** Folder that the commands about backups are told. */
final class BackupFolderParameter {

    @Parameters(paramLabel = "FOLDER", description = "the folder with the backups")
    private Path folder = Path.of(".");

    BackupFolder open() {
        if (folder.toString().matches("[a-z][a-z0-9]+:/.*")) {
            throw new IllegalArgumentException(
                    "backups are kept in a folder, not at a URL: mount the bucket, or copy the folder there afterwards");
        }
        return new BackupFolder(folder);
    }
}
