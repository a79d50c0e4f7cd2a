package io.murmur.node.cli.admin;

import io.murmur.node.backup.BackupFolder;
import java.io.IOException;
import picocli.CommandLine.Parameters;

/** Folder or bucket that the commands about backups are told. */
final class BackupFolderParameter {

    @Parameters(
            paramLabel = "FOLDER",
            description =
                    "s3://BUCKET/PREFIX or the folder with the backups. A bucket is reached by ~/.aws, or by"
                            + " AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and, for a store other than Amazon's, AWS_ENDPOINT_URL")
    private String folder = ".";

    BackupFolder open() throws IOException {
        return BackupFolder.at(folder);
    }
}
