package io.murmur.cli.admin;

import io.murmur.cli.backup.BackupRepository;
import java.io.IOException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The directory or S3 bucket parameter of the backup commands, with the key of its files. */
final class BackupFolderParameter {

    @Parameters(
            paramLabel = "FOLDER",
            description = "backup directory, or s3://BUCKET/PREFIX. S3 settings come from ~/.aws, or from"
                    + " AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and, for other providers,"
                    + " AWS_ENDPOINT_URL")
    private String folder = ".";

    @Mixin
    private BackupKeyOption key = new BackupKeyOption();

    BackupRepository open() throws IOException {
        return key.open(folder);
    }
}
