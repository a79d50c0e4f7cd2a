package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.client.CacheOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.migration.load.RdbImporter;
import io.murmur.model.Database;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.RdbFile;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur import}: loads a Redis or Valkey RDB file into a cache. */
@Command(
        name = "import",
        description = {
            "Import the keys and TTLs of a Redis or Valkey RDB file into a cache.",
            "",
            "Imports strings, hashes, sets, sorted sets, lists and streams. Skips and counts arrays,"
                    + " module values and function libraries."
        },
        footer = {"", "Example: ./murmur import /var/lib/redis/dump.rdb --cache sessions"})
public final class ImportCommand extends Subcommand {

    /** Redis' maximum string size. */
    private static final int MAX_VALUE_BYTES = 512 << 20;

    private static final int PART_BYTES = 8 << 20;

    @Parameters(paramLabel = "FILE", description = "the dump file, as BGSAVE writes it")
    private Path file = Path.of(".");

    @Option(
            names = "--cache",
            paramLabel = "NAME",
            defaultValue = "default",
            description = "the cache to write to (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Option(
            names = "--database",
            paramLabel = "NUMBER",
            description = "import only this database of the file, directly into --cache (default:"
                    + " databases 0 to 15, each into the same database of --cache)")
    private @Nullable Long database;

    @Option(
            names = "--temp-folder",
            paramLabel = "FOLDER",
            description = "directory for sorting; needs twice the size of the largest collection (default:"
                    + " ${DEFAULT-VALUE})")
    private Path tempDirectory = Path.of(System.getProperty("java.io.tmpdir"));

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!Files.isDirectory(tempDirectory) || !Files.isWritable(tempDirectory)) {
            throw new ParameterException(command(), "--temp-folder must be a writable directory, not " + tempDirectory);
        }
        PrintWriter out = out();
        Map<Long, Long> skippedByDatabase = new TreeMap<>();
        Set<String> databases = new TreeSet<>();
        long written;
        Map<String, Long> skipped;
        @Nullable String rejections;
        node.cache(cache);
        check();
        try (InputStream in = open();
                MurmurClient client = node.client()) {
            BulkEntryWriter writer = new BulkEntryWriter(client);

            RdbFile dump = new RdbFile(in, MAX_VALUE_BYTES, PART_BYTES);
            try (RdbImporter importer = new RdbImporter(writer, tempDirectory)) {
                dump.forEach(
                        (from, key, value, expiresAtMillis) -> {
                            String target = target(from);
                            if (target == null) {
                                skippedByDatabase.merge(from, 1L, Long::sum);
                                return;
                            }
                            if (!target.equals(cache) && databases.add(target)) {
                                create(client, target);
                            }
                            importer.write(target, key, value, expiresAtMillis);
                        },
                        (from, part) -> {
                            if (target(from) != null) {
                                importer.addPart(part);
                            }
                        },
                        (from, key, reason) -> {
                            importer.discardParts();
                            if (target(from) != null) {
                                writer.recordRejected(key, reason);
                            } else {
                                skippedByDatabase.merge(from, 1L, Long::sum);
                            }
                        });
            }
            written = writer.finish();
            skipped = dump.skippedCounts();
            rejections = writer.rejectionSummary();
        }
        out.println(written + " keys were written to cache '" + cache + "'"
                + (databases.isEmpty() ? "" : " and its databases " + String.join(", ", databases)));
        skipped.forEach((type, count) -> out.println(count + " " + type + " were skipped"));
        skippedByDatabase.forEach((number, count) -> out.println(
                count + " keys of database " + number + " were skipped: --database " + number + " imports them"));
        out.flush();
        if (rejections != null) {
            throw new IOException(rejections);
        }
        return 0;
    }

    /**
     * Returns the target cache for a Redis database number in the RDB file, or null if that database is not imported.
     */
    private @Nullable String target(long index) {
        if (database != null) {
            return index == database ? cache : null;
        }
        return index >= 0 && index < Database.COUNT ? new Database(cache, (int) index).cache() : null;
    }

    private static void create(MurmurClient client, String name) throws IOException {
        try {
            client.createCacheIfAbsent(name, CacheOptions.defaults());
        } catch (MurmurException e) {
            throw new IOException("cache '" + name + "' could not be created: " + e.getMessage(), e);
        }
    }

    private InputStream open() throws IOException {
        return new BufferedInputStream(Files.newInputStream(file), 1 << 20);
    }

    /**
     * Validates the whole file before importing, because its checksum is at the end. A pipe can be read only once, so
     * it is not validated.
     */
    private void check() throws IOException, InterruptedException {
        if (!Files.isReadable(file) || Files.isDirectory(file)) {
            throw new IOException("cannot read " + file + ": not a file, or permission denied");
        }
        if (Files.isRegularFile(file)) {
            try (InputStream in = open()) {
                new RdbFile(in, MAX_VALUE_BYTES, PART_BYTES)
                        .forEach(
                                (from, key, value, expiresAtMillis) -> {},
                                (from, part) -> {},
                                (from, key, reason) -> {});
            } catch (DumpException e) {
                throw new IOException(
                        "nothing was written: " + file + " is damaged or unsupported: " + e.getMessage(), e);
            }
        }
    }
}
