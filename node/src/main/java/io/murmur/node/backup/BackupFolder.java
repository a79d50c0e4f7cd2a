package io.murmur.node.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.io.CountingOutputStream;
import io.murmur.storage.SavedTables;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.sstable.SavedFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Folder with backups, on a disk or in a bucket: {@code tables} has the files of all of them, each once, {@code backups} a list for each, and {@code changes} what has happened between them. Tables never change, so the next backup
 * fetches only what is new. All of it blocks.
 */
public final class BackupFolder {

    /** What to do about damaged tables. In a bucket the next backup would take them for whole, by their names and sizes. */
    public static final String REMEDY =
            "delete the damaged files; the next backup fetches them again, if a node still has them";

    private static final String TABLES = "tables";
    private static final String LISTS = "backups";
    private static final String CHANGES = "changes";
    private static final String SUFFIX = ".json";
    private static final String CHECKSUM = "crc32c";
    private static final String OF_CACHE = "cache-";

    /** A table's name that cannot lead out of its folder. */
    private static final Pattern PLAIN_NAME = Pattern.compile("\\w[\\w.-]*");

    private static final ObjectMapper JSON = new ObjectMapper();

    private final BackupStore store;

    public BackupFolder(Path root) {
        this(new FolderStore(root));
    }

    private BackupFolder(BackupStore store) {
        this.store = store;
    }

    /** Returns the backups at a local path, or at {@code s3://bucket/prefix}. Only the latter loads the library for S3. */
    public static BackupFolder at(String location) throws IOException {
        if (location.startsWith("s3:/") || location.startsWith("S3:/")) {
            return new BackupFolder(BucketStore.open(location));
        }
        if (location.matches("(?i)[a-z][a-z0-9]+:/.*")) {
            throw new IOException("backups are kept in a folder or at s3://BUCKET/PREFIX, not at another URL;"
                    + " for a store other than Amazon's set AWS_ENDPOINT_URL");
        }
        return new BackupFolder(Path.of(location));
    }

    private static String tableFile(SavedFile file) {
        return TABLES + "/" + file.name();
    }

    private static boolean hasPlainName(SavedFile file) {
        return PLAIN_NAME.matcher(file.name()).matches();
    }

    private static String listFile(String backup) {
        return LISTS + "/" + backup + SUFFIX;
    }

    /** Returns the changes that are kept of a cache; there may be none. */
    public ChangeArchive changes(String cache) {
        return new ChangeArchive(store, CHANGES + "/" + OF_CACHE + cache, cache);
    }

    /** Returns the changes of all caches of which there are any. */
    public List<ChangeArchive> changes() throws IOException {
        return store.list(CHANGES).stream()
                .filter(name -> name.startsWith(OF_CACHE))
                .map(name -> changes(name.substring(OF_CACHE.length())))
                .toList();
    }

    /** Returns the last backup from before a moment; throws when there is none. */
    public Backup lastUntil(Instant moment) throws IOException {
        for (String name : names().reversed()) {
            Backup backup = read(name);
            if (backup.isWhollyBefore(moment)) {
                return backup;
            }
        }
        throw new IOException("there is no backup from before " + moment + "; see ./murmur backup list");
    }

    /** Returns the names of all backups, the oldest first. */
    public List<String> names() throws IOException {
        return store.list(LISTS).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                .toList();
    }

    /**
     * Returns a backup.
     *
     * @param name null for the last one
     * @throws IOException with what there is, when there is no such one; with its path, when its list is damaged
     */
    public Backup read(@Nullable String name) throws IOException {
        List<String> names = names();
        if (names.isEmpty()) {
            throw new IOException("there is no backup in " + store.locate(""));
        }
        if (name != null && !names.contains(name)) {
            throw new IOException("there is no backup '" + name + "'; there are " + String.join(", ", names));
        }
        String wanted = name == null ? names.get(names.size() - 1) : name;
        String list = listFile(wanted);
        try {
            if (JSON.readTree(store.read(list)) instanceof ObjectNode json) {
                JsonNode promised = json.remove(CHECKSUM);
                Backup backup = Backup.of(json);
                if (promised != null
                        && promised.asLong() == checksum(json)
                        && backup.files().stream().allMatch(BackupFolder::hasPlainName)) {
                    return backup;
                }
            }
        } catch (JsonProcessingException e) {
            throw damaged(list, e);
        }
        throw damaged(list, null);
    }

    private IOException damaged(String list, @Nullable Exception cause) {
        return new IOException(store.locate(list) + " is damaged; move it away, and use another backup", cause);
    }

    static long checksum(JsonNode json) {
        CRC32C checksum = new CRC32C();
        checksum.update(json.toString().getBytes(StandardCharsets.UTF_8));
        return checksum.getValue();
    }

    /**
     * Writes the list of a backup: from now on it is one.
     *
     * @throws IOException that names its files that are not there
     */
    public void write(Backup backup) throws IOException {
        Map<String, Long> sizes = store.sizes(TABLES);
        List<String> missing = backup.files().stream()
                .filter(file -> sizes.getOrDefault(file.name(), -1L) != file.bytes())
                .map(file -> store.locate(tableFile(file)))
                .toList();
        if (!missing.isEmpty()) {
            throw new IOException(
                    "no backup was made: " + missing + " have gone meanwhile; try again, while no backup remove runs");
        }
        ObjectNode json = backup.toJson();
        String text = json.put(CHECKSUM, checksum(json)).toPrettyString() + "\n";
        store.write(listFile(backup.name()), text.getBytes(StandardCharsets.UTF_8));
    }

    /** Source of a file's bytes, a part after the other. */
    public interface Parts {
        /** Returns what comes from this place on; empty at the end. */
        byte[] from(long place) throws IOException, InterruptedException;
    }

    /** Failure of the node that a file comes from, and not of this folder. */
    public static final class SourceFailure extends IOException {
        private static final long serialVersionUID = 1L;

        private SourceFailure(@Nullable String message, @Nullable IOException cause) {
            super(message, cause);
        }
    }

    /**
     * Fetches a file, unless it is there.
     *
     * @return how many bytes were fetched
     * @throws SourceFailure when a part did not come, or what came is not what was promised
     */
    public long fetch(SavedFile file, Parts parts) throws IOException, InterruptedException {
        if (!hasPlainName(file)) {
            throw new SourceFailure("'" + file.name() + "' is not the name of a table's file", null);
        }
        if (store.has(tableFile(file), file)) {
            return 0;
        }
        CRC32C checksum = new CRC32C();
        long bytes = 0;
        try (BackupStore.Draft draft = store.create(tableFile(file), file.bytes())) {
            for (byte[] next = next(parts, 0); next.length > 0; next = next(parts, bytes)) {
                draft.append(next);
                checksum.update(next);
                bytes += next.length;
            }
            if (!matches(file, bytes, checksum)) {
                throw new SourceFailure(
                        file.name() + " came with a wrong checksum; it may be damaged at its node", null);
            }
            draft.finish();
        }
        return bytes;
    }

    private static byte[] next(Parts parts, long place) throws SourceFailure, InterruptedException {
        try {
            return parts.from(place);
        } catch (IOException e) {
            throw new SourceFailure(e.getMessage(), e);
        }
    }

    private static boolean matches(SavedFile file, long bytes, CRC32C checksum) {
        return bytes == file.bytes() && (int) checksum.getValue() == file.checksum();
    }

    /** Reads the files of a backup, and returns the paths or URLs of those that are damaged or missing. Needs no room on a disk. */
    public List<String> damaged(Backup backup) throws IOException {
        List<String> damaged = new ArrayList<>();
        for (SavedFile file : backup.files()) {
            if (!isWhole(file)) {
                damaged.add(store.locate(tableFile(file)));
            }
        }
        return damaged;
    }

    private boolean isWhole(SavedFile file) throws IOException {
        CRC32C checksum = new CRC32C();
        try (CountingOutputStream read =
                new CountingOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum))) {
            store.read(tableFile(file), read);
            return matches(file, read.getCount(), checksum);
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** Removes a backup, and the files that no other one has. Returns how many bytes that has made free. */
    public long remove(String name) throws IOException {
        Backup removed = read(name);
        Set<String> needed = new HashSet<>();
        for (String other : names()) {
            if (!other.equals(name)) {
                read(other).files().forEach(file -> needed.add(file.name()));
            }
        }
        Map<String, Long> sizes = store.sizes(TABLES);
        List<SavedFile> unneeded = removed.files().stream()
                .filter(file -> !needed.contains(file.name()))
                .toList();
        store.delete(List.of(listFile(name)));
        store.delete(unneeded.stream().map(BackupFolder::tableFile).toList());
        long free = unneeded.stream()
                .mapToLong(file -> sizes.getOrDefault(file.name(), 0L))
                .sum();
        if (!names().isEmpty()) {
            Instant oldest = read(names().getFirst()).moment();
            for (ChangeArchive archive : changes()) {
                free += archive.removeBefore(oldest);
            }
        }
        return free;
    }

    /** What is done with the tables of a backup. */
    public interface Reading {
        void of(SavedTables tables) throws IOException, InterruptedException;
    }

    /**
     * Checks the tables of a backup, and reads them as one store. Writes nothing to this folder.
     *
     * @param temporary gets a folder with links to the tables, or with their copies from a bucket, until this method returns or the process is told to end
     * @throws IOException that names the damaged and missing files, before the reading begins
     */
    public void read(Backup backup, Path temporary, Reading reading) throws IOException, InterruptedException {
        Path together = Files.createTempDirectory(temporary, "murmur-backup-");
        Thread onExit = new Thread(() -> Snapshots.removeAll(together));
        Runtime.getRuntime().addShutdownHook(onExit);
        try {
            Files.createDirectories(together.resolve(SavedTables.name(1, true)).getParent());
            List<String> damaged = new ArrayList<>();
            for (int i = 0; i < backup.files().size(); i++) {
                SavedFile file = backup.files().get(i);
                if (!makeLocal(file, together.resolve(SavedTables.name(1 + i / 2, i % 2 == 0)))) {
                    damaged.add(store.locate(tableFile(file)));
                }
            }
            if (!damaged.isEmpty()) {
                throw new IOException("nothing was restored: " + damaged + " are damaged or missing; " + REMEDY);
            }
            try (FileDisk disk = FileDisk.open(together);
                    SavedTables opened = SavedTables.open(
                            disk, (number, key) -> backup.counts(backup.files().get(2 * (int) (number - 1)), key))) {
                reading.of(opened);
            }
        } finally {
            Snapshots.removeAll(together);
            Runtime.getRuntime().removeShutdownHook(onExit);
        }
    }

    /** Makes a file readable at a local path, and returns whether the file is whole. */
    private boolean makeLocal(SavedFile file, Path at) throws IOException {
        try {
            store.makeLocal(tableFile(file), at);
            return file.isAt(at);
        } catch (NoSuchFileException e) {
            return false;
        }
    }
}
