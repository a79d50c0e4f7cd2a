package io.murmur.cli.backup;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.model.Cell;
import io.murmur.model.Database;
import io.murmur.model.KeyKind;
import io.murmur.model.ring.Caches;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.RdbDialect;
import io.murmur.redis.rdb.RdbFileWriter;
import io.murmur.redis.script.Libraries;
import io.murmur.redis.value.StoredValueWriter;
import io.murmur.storage.BackupSsTables;
import io.murmur.storage.file.FileDisk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Converts one cache of a backup, with its databases, to an RDB file. Blocks. Writes one file. Not thread-safe. */
public final class RdbExporter {

    private final BackupSsTables tables;
    private final BackupCells cells;
    private final List<String> savedCaches;
    private final Options options;
    private final long nowMillis = System.currentTimeMillis();
    private long keys;
    private long skippedKeys;
    private int libraries;

    /**
     * Selects what to export.
     *
     * @param dialect the newest format that the file may use
     */
    public record Options(String cache, RdbDialect dialect, KeyFilter filter, boolean includesLibraries) {}

    /**
     * Describes a complete file.
     *
     * @param readers the releases of Redis and Valkey that load it
     */
    public record Summary(long keys, long skippedKeys, int libraries, String readers) {}

    public RdbExporter(Backup backup, BackupSsTables tables, Options options) {
        this.tables = tables;
        this.cells = new BackupCells(tables);
        this.savedCaches = CacheStatus.names(backup.caches());
        this.options = options;
    }

    /**
     * Writes the file under a temporary name, and then replaces {@code file} atomically.
     *
     * @throws IOException if a key cannot be exported, or an I/O operation fails
     */
    public Summary writeTo(Path file) throws IOException, InterruptedException {
        Path folder = Objects.requireNonNull(file.toAbsolutePath().getParent());
        try (TempFolder staging = new TempFolder(folder, "murmur-export-")) {
            Path part = staging.path().resolve("dump.rdb.part");
            String readers;
            try (FileChannel channel =
                    FileChannel.open(part, Set.of(CREATE_NEW, READ, WRITE), FileDisk.ownerOnly(part))) {
                RdbFileWriter out = new RdbFileWriter(channel, options.dialect());
                if (options.includesLibraries()) {
                    writeLibraries(out);
                }
                for (int database = 0; database < Database.COUNT; database++) {
                    writeDatabase(database, out);
                }
                out.finish();
                channel.force(true);
                readers = out.readers();
            }
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            FileDisk.syncFolder(folder);
            return new Summary(keys, skippedKeys, libraries, readers);
        }
    }

    private void writeLibraries(RdbFileWriter out) throws IOException, InterruptedException {
        cells.forEachIn(Caches.FUNCTIONS, (key, value) -> {
            if (key.kind() == KeyKind.SCRIPT) {
                for (byte[] code : Libraries.sourcesOf(value.bytes())) {
                    writeLibrary(code, out);
                    libraries++;
                }
            }
        });
    }

    private static void writeLibrary(byte[] code, RdbFileWriter out) throws IOException {
        try {
            out.writeLibrary(code);
        } catch (DumpException e) {
            throw new IOException(
                    e.getMessage() + ". Use redis.register_function, or add --for valkey or --skip-functions", e);
        }
    }

    private void writeDatabase(int database, RdbFileWriter out) throws IOException, InterruptedException {
        String cache = new Database(options.cache(), database).cache();
        if (!savedCaches.contains(cache)) {
            return;
        }
        PageContext pages = new BackupPages(BackupCells.pages(tables, cache));
        cells.forEachIn(cache, (key, stored) -> {
            Cell.Live cell = TagEnvelope.unwrap(stored);
            if (key.isEntry() && isVisible(cell) && cells.hasValidTags(cache, stored)) {
                DatabaseKey name = new DatabaseKey(database, key.bytes());
                if (options.filter().includes(name)) {
                    writeKey(name, cell, pages, out);
                    keys++;
                } else {
                    skippedKeys++;
                }
            }
        });
    }

    /** Returns whether Redis clients see a value. */
    private boolean isVisible(Cell.Live cell) {
        return nowMillis < cell.expiresAtMillis()
                && switch (cell.kind().group()) {
                    case STRING, FLAT_COLLECTION, ROOT -> true;
                    case PLACEHOLDER, INTERNAL -> false;
                };
    }

    private void writeKey(DatabaseKey key, Cell.Live cell, PageContext pages, RdbFileWriter out) throws IOException {
        try {
            new StoredValueWriter(cell, nowMillis, pages)
                    .writeTo(out.startKey(key.database(), key.name(), ExpiringValue.keyExpiresAtMillis(cell)));
        } catch (DumpException | DamagedCollectionException e) {
            boolean needsChoice = e instanceof DumpException
                    && HashFields.isHash(cell)
                    && !options.dialect().hasFieldExpiry();
            String reason = needsChoice
                    ? "its fields expire, which Redis 7.4 and Valkey 9 store in different formats. Choose one with"
                            + " --for redis or --for valkey"
                    : e.getMessage();
            throw new IOException(
                    "key " + key + " cannot be exported: " + reason + ". To export the other keys, add --skip-keys"
                            + " PATTERN",
                    e);
        }
    }
}
