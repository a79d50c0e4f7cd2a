package io.murmur.node.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.storage.FileDisk;
import io.murmur.storage.SavedFile;
import io.murmur.storage.SavedTables;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Folder with backups: {@code tables} has the files of all of them, each once, {@code backups} a list for each, and {@code changes} what has happened between them. Tables never change, so the next backup
 * fetches only what is new. All of it blocks.
 */
public final class BackupFolder {

    private static final String SUFFIX = ".json";
    private static final String CHECKSUM = "crc32c";
    private static final String OF_CACHE = "cache-";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path tables;
    private final Path lists;
    private final Path changes;

    public BackupFolder(Path root) {
        this.tables = root.resolve("tables");
        this.lists = root.resolve("backups");
        this.changes = root.resolve("changes");
    }

    /** Returns the changes that are kept of a cache; there may be none. */
    public ChangeArchive changes(String cache) {
        return new ChangeArchive(changes.resolve(OF_CACHE + cache), cache);
    }

    /** Returns the changes of all caches of which there are any. */
    public List<ChangeArchive> changes() throws IOException {
        return namesIn(changes).stream()
                .filter(name -> name.startsWith(OF_CACHE))
                .map(name -> changes(name.substring(OF_CACHE.length())))
                .toList();
    }

    /** Returns what a folder has, sorted; nothing when it is not there. */
    static List<String> namesIn(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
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
        return namesIn(lists).stream()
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
            throw new IOException("there is no backup in " + lists.getParent());
        }
        if (name != null && !names.contains(name)) {
            throw new IOException("there is no backup '" + name + "'; there are " + String.join(", ", names));
        }
        String wanted = name == null ? names.get(names.size() - 1) : name;
        Path list = lists.resolve(wanted + SUFFIX);
        try {
            if (JSON.readTree(Files.readAllBytes(list)) instanceof ObjectNode json) {
                JsonNode promised = json.remove(CHECKSUM);
                // The first backups had none.
                if (promised == null || promised.asLong() == checksum(json)) {
                    return Backup.of(json);
                }
            }
        } catch (JsonProcessingException e) {
            throw damaged(list, e);
        }
        throw damaged(list, null);
    }

    private static IOException damaged(Path list, @Nullable Exception cause) {
        return new IOException(list + " is damaged; move it away, and use another backup", cause);
    }

    private static long checksum(JsonNode json) {
        CRC32C checksum = new CRC32C();
        checksum.update(json.toString().getBytes(StandardCharsets.UTF_8));
        return checksum.getValue();
    }

    /** Writes the list of a backup whose files are all there: from now on it is one. */
    public void write(Backup backup) throws IOException {
        Files.createDirectories(lists);
        Path part = lists.resolve(backup.name() + ".part");
        ObjectNode json = backup.toJson();
        Files.writeString(part, json.put(CHECKSUM, checksum(json)).toPrettyString() + "\n");
        finish(part, lists.resolve(backup.name() + SUFFIX));
    }

    /** Gives a file its name once it is on the disk. */
    static void finish(Path part, Path whole) throws IOException {
        try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        Files.move(part, whole, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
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
        Files.createDirectories(tables);
        Path whole = tables.resolve(file.name());
        if (file.isAt(whole)) {
            return 0;
        }
        Path part = tables.resolve(file.name() + ".part");
        Files.deleteIfExists(part);
        Files.createFile(part);
        long bytes = 0;
        try {
            for (byte[] next = next(parts, 0); next.length > 0; next = next(parts, bytes)) {
                Files.write(part, next, StandardOpenOption.APPEND);
                bytes += next.length;
            }
            if (!file.isAt(part)) {
                throw new SourceFailure(
                        file.name() + " came with a wrong checksum; it may be damaged at its node", null);
            }
            finish(part, whole);
        } finally {
            Files.deleteIfExists(part);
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

    /** Returns the files of a backup that are damaged or missing, with their paths. */
    public List<Path> damaged(Backup backup) throws IOException {
        List<Path> damaged = new ArrayList<>();
        for (SavedFile file : backup.files()) {
            Path path = tables.resolve(file.name());
            if (!file.isAt(path)) {
                damaged.add(path);
            }
        }
        return damaged;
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
        Files.delete(lists.resolve(name + SUFFIX));
        long free = 0;
        for (SavedFile file : removed.files()) {
            if (!needed.contains(file.name()) && Files.deleteIfExists(tables.resolve(file.name()))) {
                free += file.bytes();
            }
        }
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

    /** Reads the tables of a backup as one store. Writes nothing to this folder. */
    public void read(Backup backup, Reading reading) throws IOException, InterruptedException {
        Path together = Files.createTempDirectory("murmur-backup-");
        try {
            Files.createDirectories(together.resolve(SavedTables.name(1, true)).getParent());
            for (int i = 0; i < backup.files().size(); i++) {
                Path file = tables.resolve(backup.files().get(i).name());
                link(together.resolve(SavedTables.name(1 + i / 2, i % 2 == 0)), file);
            }
            try (FileDisk disk = FileDisk.open(together);
                    SavedTables opened = SavedTables.open(
                            disk, (number, key) -> backup.counts(backup.files().get(2 * (int) (number - 1)), key))) {
                reading.of(opened);
            }
        } finally {
            Snapshots.removeAll(together);
        }
    }

    private static void link(Path link, Path file) throws IOException {
        try {
            Files.createSymbolicLink(link, file.toAbsolutePath());
        } catch (UnsupportedOperationException | FileSystemException e) {
            // Some file systems have no links.
            Files.copy(file, link);
        }
    }
}
