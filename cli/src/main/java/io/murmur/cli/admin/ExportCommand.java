package io.murmur.cli.admin;

import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.RdbExporter;
import io.murmur.cli.backup.TempFolder;
import io.murmur.engine.Cleanup;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.redis.rdb.RdbDialect;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur export}: converts a new or an existing backup of a cache to an RDB file. */
@Command(
        name = "export",
        description = {
            "Export a cache with its databases to a Redis or Valkey RDB file.",
            "",
            "Takes a temporary backup while the cluster is running, so transactions are included completely or not at"
                    + " all. Stops at a key that the file cannot hold, unless --skip-keys lists it."
        },
        footer = {
            "",
            "Example: ./murmur export dump.rdb --cache sessions",
            "         ./murmur export dump.rdb --from /backups/shop --for valkey"
        })
public final class ExportCommand extends AdminCommand {

    @Parameters(paramLabel = "FILE", description = "the file to create or replace")
    private Path file = Path.of(".");

    @Option(names = "--cache", paramLabel = "NAME", description = "the cache to export (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Option(
            names = "--for",
            paramLabel = "SERVER",
            description = "redis (7.4 or later) or valkey (9 or later), which is needed if hash fields expire; or"
                    + " redis-7.0, which omits when stream consumers were last active (default: a file for"
                    + " Redis 7.2 or later and Valkey)")
    private @Nullable String server;

    @Option(
            names = "--from",
            paramLabel = "FOLDER",
            description = "export a backup in this directory or s3://BUCKET/PREFIX, without contacting the cluster")
    private @Nullable String location;

    @Option(
            names = "--backup",
            paramLabel = "NAME",
            description = "with --from, the backup to export (default: the latest)")
    private @Nullable String name;

    @Mixin
    private BackupKeyOption key = new BackupKeyOption();

    @Mixin
    private SkippedKeysOption skippedKeys = new SkippedKeysOption();

    @Option(names = "--skip-functions", description = "omit the function libraries")
    private boolean skipsFunctions;

    @Option(
            names = "--temp-folder",
            paramLabel = "FOLDER",
            description = "directory for the temporary backup, or for downloaded or decrypted SSTables; needs space for"
                    + " the data of all nodes (default: ${DEFAULT-VALUE})")
    private Path tempDirectory = Path.of(System.getProperty("java.io.tmpdir"));

    @Mixin
    private BackupCreator creator = new BackupCreator(Cleanup.MIN_DELAY);

    @Override
    public Integer call() throws IOException, InterruptedException {
        RdbExporter.Options options =
                new RdbExporter.Options(cache, dialect(), skippedKeys.filter(command()), !skipsFunctions);
        checkPaths();
        if (location != null) {
            BackupRepository backups = key.open(location);
            export(backups, backups.read(name), options);
        } else {
            checkUsage(name == null, "--backup needs --from");
            checkUsage(!key.isSet(), "--key-file needs --from; the exported file is never encrypted");
            // Fail fast on a wrong name, before the long download.
            node().cache(cache);
            try (TempFolder folder = new TempFolder(tempDirectory, "murmur-export-");
                    BackupRepository backups = new BackupRepository(folder.path())) {
                export(backups, creator.create(node(), backups, command()), options);
            }
        }
        return 0;
    }

    private RdbDialect dialect() {
        return switch (server) {
            case null -> RdbDialect.REDIS_7_2;
            case "redis" -> RdbDialect.REDIS_7_4;
            case "valkey" -> RdbDialect.VALKEY_9;
            case "redis-7.0" -> RdbDialect.REDIS_7_0;
            default ->
                throw new ParameterException(command(), "--for must be redis, valkey or redis-7.0, not " + server);
        };
    }

    private void checkPaths() {
        checkUsage(
                isWritableDirectory(tempDirectory), "--temp-folder must be a writable directory, not " + tempDirectory);
        // The final rename would replace a link or a device, such as /dev/stdout, instead of writing to it.
        boolean isSpecial =
                Files.exists(file, LinkOption.NOFOLLOW_LINKS) && !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS);
        checkUsage(
                !isSpecial && isWritableDirectory(file.toAbsolutePath().getParent()),
                "FILE must be a new or regular file in a writable directory, not " + file);
    }

    private static boolean isWritableDirectory(@Nullable Path path) {
        return path != null && Files.isDirectory(path) && Files.isWritable(path);
    }

    private void export(BackupRepository backups, Backup backup, RdbExporter.Options options)
            throws IOException, InterruptedException {
        if (!CacheStatus.names(backup.caches()).contains(cache)) {
            throw new IOException("the backup has no cache '" + cache + "'");
        }
        backups.read(backup, tempDirectory, tables -> {
            RdbExporter.Summary summary = new RdbExporter(backup, tables, options).writeTo(file);
            out().println(file + ": " + summary.keys() + " keys and " + summary.libraries()
                    + " function libraries as of " + backup.startTime() + ", for " + summary.readers());
            if (summary.skippedKeys() > 0) {
                out().println(summary.skippedKeys() + " keys were skipped");
            }
        });
    }
}
