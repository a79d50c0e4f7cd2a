package io.murmur.cli.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.io.CountingOutputStream;
import io.murmur.model.Compression;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.VersionRange;
import io.murmur.node.http.api.RingStatus;
import io.murmur.storage.BackupSsTables;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.sstable.SavedFile;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A collection of backups in a local directory or an S3 bucket. {@code tables} holds the SSTable files, which backups
 * share; {@code backups} holds one manifest per backup; and {@code changes} holds the changes between backups. SSTables
 * are immutable, so each backup downloads only new files. All methods block.
 *
 * <p>A location belongs to one cluster, which a file in {@code cluster} identifies; see {@link #claim}.
 */
public final class BackupRepository implements Closeable {

    /**
     * Advice to print for damaged SSTables. The user must delete them, because a backup to a bucket skips any file
     * whose name and size match.
     */
    public static final String REMEDY =
            "delete the damaged files; the next backup fetches them again, if a node still has them";

    /** The oldest version stays when nodes drop it, because old backups must still restore. */
    private static final VersionRange RESTORABLE_VERSIONS = new VersionRange(6, ClusterVersion.SUPPORTED.newest());

    private static final String TABLES = "tables";
    private static final String MANIFESTS = "backups";
    private static final String CHANGES = "changes";
    private static final String CLAIMS = "cluster";
    private static final String CLAIM_SUFFIX = ".txt";
    private static final String SUFFIX = ".json";
    private static final String CHECKSUM = "crc32c";
    private static final String CACHE_PREFIX = "cache-";

    /** Matches file names that are safe from path traversal. */
    private static final Pattern SAFE_NAME = Pattern.compile("\\w[\\w.-]*");

    private static final ObjectMapper JSON = new ObjectMapper();

    private final BackupStore store;
    private final @Nullable BackupKey key;
    private BackupStore.Lock lock = new BackupStore.Lock() {};

    /** Opens unencrypted backups in a directory. */
    public BackupRepository(Path root) {
        this(new FolderStore(root), null);
    }

    private BackupRepository(BackupStore store, @Nullable BackupKey key) {
        this.store = key == null ? store : new EncryptedStore(store, key);
        this.key = key;
    }

    /**
     * Opens the backups at a local path or at {@code s3://bucket/prefix}. The AWS SDK is loaded only for S3.
     *
     * @param key the key of all files in that location, or null if they are not encrypted
     * @throws IOException if the location has backups that were written with another key, or without one
     */
    public static BackupRepository at(String location, @Nullable BackupKey key) throws IOException {
        BackupStore store = storeAt(location);
        // An archive may have many files, so it is listed only if there is no manifest.
        if (!EncryptedStore.requireKey(store, MANIFESTS, SUFFIX, key)) {
            for (String archive : store.list(CHANGES)) {
                EncryptedStore.requireKey(store, CHANGES + "/" + archive, ChangeSegment.SUFFIX, key);
            }
        }
        return new BackupRepository(store, key);
    }

    private static BackupStore storeAt(String location) throws IOException {
        if (location.startsWith("s3:/") || location.startsWith("S3:/")) {
            return BucketStore.open(location);
        }
        if (location.matches("(?i)[a-z][a-z0-9]+:/.*")) {
            throw new IOException(
                    "unsupported URL scheme: the backup location must be a directory or s3://BUCKET/PREFIX;"
                            + " for an S3-compatible service, set AWS_ENDPOINT_URL");
        }
        return new FolderStore(Path.of(location));
    }

    /**
     * Returns the name under which a node's file is backed up. With encryption, it has a keyed hash instead of the
     * checksum, which would reveal something about the content.
     */
    public String nameOf(String node, int checksum, String file) {
        String plain = Backup.nameOf(node, checksum, file);
        return key == null ? plain : Backup.nameOf(node, key.hash(plain), file);
    }

    private static String tableFile(SavedFile file) {
        return TABLES + "/" + file.name();
    }

    private static boolean hasSafeName(SavedFile file) {
        return SAFE_NAME.matcher(file.name()).matches();
    }

    private static String manifestFile(String backup) {
        return MANIFESTS + "/" + backup + SUFFIX;
    }

    /**
     * Reserves this location for a cluster, unless it belongs to that cluster already. Call it before adding a backup
     * or archiving changes.
     *
     * @param cluster the cluster's name, which distinguishes a copy of a cluster from the original
     * @throws IOException if the location may have the data of another cluster
     */
    public void claim(String cluster, RingStatus ring) throws IOException {
        String identity = "cluster '" + cluster + "' " + ring.clusterId();
        byte[] content = (identity + "\n").getBytes(StandardCharsets.UTF_8);
        // The file's name identifies the cluster, so that a backup needs no permission to read a bucket.
        String claim = CLAIMS + "/" + UUID.nameUUIDFromBytes(content) + CLAIM_SUFFIX;
        if (claims().isEmpty()) {
            if (!names().isEmpty() || !changes().isEmpty()) {
                throw new IOException("nothing was saved or removed: " + store.locate("")
                        + " may have been used by a cluster other than " + identity
                        + "; see ./murmur backup list. If all its data is from this cluster, create the empty file "
                        + store.locate(claim) + ". Otherwise give this cluster a new directory or prefix");
            }
            store.write(claim, content);
        }
        // Of two clusters that claim the location concurrently, at least one finds the other's file.
        if (!claims().equals(List.of(claim))) {
            throw new IOException("nothing was saved or removed: " + store.locate("")
                    + " appears to be used by a cluster other than " + identity
                    + "; give this cluster a new directory or prefix. The existing backups can still be restored");
        }
    }

    /**
     * Excludes other processes that add or remove backups, until this object is closed. In a directory, this fails if
     * one is running. In a bucket, that one fails before it commits or deletes a backup.
     */
    public void lock() throws IOException {
        lock = store.lock(MANIFESTS);
    }

    /** Releases the {@link #lock}, if it was taken. */
    @Override
    public void close() throws IOException {
        lock.close();
    }

    private List<String> claims() throws IOException {
        return store.list(CLAIMS).stream()
                .filter(name -> name.endsWith(CLAIM_SUFFIX))
                .map(name -> CLAIMS + "/" + name)
                .toList();
    }

    /** Reads the manifests of backups. Omits each damaged one, and passes its error message to {@code onDamaged}. */
    public List<Backup> readIntact(List<String> names, Consumer<String> onDamaged) throws IOException {
        List<Backup> intact = new ArrayList<>();
        for (String name : names) {
            try {
                intact.add(read(name));
            } catch (DamagedManifest e) {
                onDamaged.accept(String.valueOf(e.getMessage()));
            }
        }
        return intact;
    }

    private List<String> namesBefore(Backup backup) throws IOException {
        return names().stream()
                .filter(name -> name.compareTo(backup.name()) < 0)
                .toList();
    }

    /** Returns the change archive of a cache, which may be empty. */
    public ChangeArchive changes(String cache) {
        return new ChangeArchive(store, CHANGES + "/" + CACHE_PREFIX + cache, cache);
    }

    /** Returns all existing change archives. */
    public List<ChangeArchive> changes() throws IOException {
        return store.list(CHANGES).stream()
                .filter(name -> name.startsWith(CACHE_PREFIX))
                .map(name -> changes(name.substring(CACHE_PREFIX.length())))
                .toList();
    }

    /**
     * Returns the latest backup whose snapshots were complete at the given time.
     *
     * @throws IOException if there is none
     */
    public Backup latestBefore(Instant time) throws IOException {
        for (String name : names().reversed()) {
            Backup backup = read(name);
            if (backup.isEntirelyBefore(time)) {
                return backup;
            }
        }
        throw new IOException("there is no backup from before " + time + "; see ./murmur backup list");
    }

    /** Returns the names of all backups, the oldest first. */
    public List<String> names() throws IOException {
        return store.list(MANIFESTS).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                .toList();
    }

    /**
     * Reads the manifest of a backup.
     *
     * @param name the backup's name, or null for the latest backup
     * @throws IOException if the backup does not exist, has an unsupported version, or its manifest is damaged
     */
    public Backup read(@Nullable String name) throws IOException {
        List<String> names = names();
        if (names.isEmpty()) {
            throw new IOException("there is no backup in " + store.locate(""));
        }
        if (name == null) {
            return read(names.getLast());
        }
        if (!names.contains(name)) {
            throw new IOException("there is no backup '" + name + "'; available backups: " + String.join(", ", names));
        }
        String manifest = manifestFile(name);
        try {
            if (JSON.readTree(store.read(manifest)) instanceof ObjectNode json) {
                JsonNode expectedChecksum = json.remove(CHECKSUM);
                if (expectedChecksum == null || expectedChecksum.asLong() != checksum(json)) {
                    throw damaged(manifest, null);
                }
                int version = json.path(Backup.CLUSTER_VERSION).asInt();
                if (!RESTORABLE_VERSIONS.contains(version)) {
                    throw new IOException(
                            ClusterVersion.unsupported(store.locate(manifest), version, RESTORABLE_VERSIONS));
                }
                Backup backup = Backup.of(json);
                if (backup.files().stream().allMatch(BackupRepository::hasSafeName)) {
                    return backup;
                }
            }
        } catch (JsonProcessingException e) {
            throw damaged(manifest, e);
        } catch (BackupStore.Modified e) {
            throw new DamagedManifest(e.getMessage() + ", or move it away and use another backup", e);
        }
        throw damaged(manifest, null);
    }

    private IOException damaged(String manifest, @Nullable Exception cause) {
        return new DamagedManifest(store.locate(manifest) + " is damaged; move it away, and use another backup", cause);
    }

    private static final class DamagedManifest extends IOException {
        private static final long serialVersionUID = 1L;

        DamagedManifest(String message, @Nullable Exception cause) {
            super(message, cause);
        }
    }

    static long checksum(JsonNode json) {
        CRC32C checksum = new CRC32C();
        checksum.update(json.toString().getBytes(StandardCharsets.UTF_8));
        return checksum.getValue();
    }

    /**
     * Commits a backup by writing its manifest.
     *
     * @throws IOException if any of its files is missing
     */
    public void write(Backup backup) throws IOException {
        Map<String, Long> sizes = store.sizes(TABLES);
        List<String> missing = backup.files().stream()
                .filter(file -> sizes.getOrDefault(file.name(), -1L) != store.storedSize(file.bytes()))
                .map(file -> store.locate(tableFile(file)))
                .toList();
        if (!missing.isEmpty()) {
            throw new IOException("no backup was made: " + missing + " disappeared during the backup; run it again");
        }
        ObjectNode json = backup.toJson();
        String text = json.put(CHECKSUM, checksum(json)).toPrettyString() + "\n";
        lock.check();
        store.write(manifestFile(backup.name()), text.getBytes(StandardCharsets.UTF_8));
        // A process that has taken the lock meanwhile may not have seen this manifest, and may delete its files.
        lock.check();
    }

    /** Supplies the content of a file in chunks. */
    public interface ChunkSource {
        /** Returns the chunk at the given byte offset, or an empty array at the end of the file. */
        byte[] readAt(long offset) throws IOException, InterruptedException;
    }

    /** Thrown when the node that supplies a file fails, as opposed to the backup destination. */
    public static final class SourceFailure extends IOException {
        private static final long serialVersionUID = 1L;

        private SourceFailure(@Nullable String message, @Nullable IOException cause) {
            super(message, cause);
        }
    }

    /**
     * Downloads a file unless it is already stored and readable.
     *
     * @return the number of bytes downloaded
     * @throws SourceFailure if a chunk cannot be read, or the size or checksum does not match
     */
    public long fetch(SavedFile file, ChunkSource source) throws IOException, InterruptedException {
        if (!hasSafeName(file)) {
            throw new SourceFailure("'" + file.name() + "' is not a valid SSTable file name", null);
        }
        // The name includes the checksum. Comparing the content in a bucket would download every SSTable each time.
        if (store.size(tableFile(file)) == store.storedSize(file.bytes())
                && (store.isLocal() ? isIntact(file) : store.isReadable(tableFile(file)))) {
            return 0;
        }
        CRC32C checksum = new CRC32C();
        long bytes = 0;
        try (BackupStore.PendingFile pending = store.create(tableFile(file), file.bytes())) {
            for (byte[] next = next(source, 0); next.length > 0 && bytes <= file.bytes(); next = next(source, bytes)) {
                pending.append(next);
                checksum.update(next);
                bytes += next.length;
            }
            if (!matches(file, bytes, checksum)) {
                throw new SourceFailure(
                        file.name() + " was downloaded with a wrong checksum; the node's copy may be damaged", null);
            }
            pending.finish();
        }
        return bytes;
    }

    private static byte[] next(ChunkSource source, long offset) throws SourceFailure, InterruptedException {
        try {
            return source.readAt(offset);
        } catch (IOException e) {
            throw new SourceFailure(e.getMessage(), e);
        }
    }

    private static boolean matches(SavedFile file, long bytes, CRC32C checksum) {
        return bytes == file.bytes() && (int) checksum.getValue() == file.checksum();
    }

    /**
     * Verifies the files of a backup, and returns the paths or URLs of the damaged or missing ones. Uses no disk space.
     */
    public List<String> damaged(Backup backup) throws IOException {
        List<String> damaged = new ArrayList<>();
        for (SavedFile file : backup.files()) {
            if (!isIntact(file)) {
                damaged.add(store.locate(tableFile(file)));
            }
        }
        return damaged;
    }

    private boolean isIntact(SavedFile file) throws IOException {
        CRC32C checksum = new CRC32C();
        try (CountingOutputStream read =
                new CountingOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum))) {
            store.read(tableFile(file), read);
            return matches(file, read.getCount(), checksum);
        } catch (NoSuchFileException | BackupStore.Modified e) {
            return false;
        }
    }

    /** Deletes a backup and the files that no other backup needs. Returns the number of bytes freed. */
    public long remove(String name) throws IOException {
        Set<String> files = read(name).files().stream().map(SavedFile::name).collect(Collectors.toSet());
        return remove(List.of(name), files::contains);
    }

    /** The result of {@link #prune}. */
    public record Pruned(int backups, long freedBytes) {}

    /**
     * Deletes the backups before a new one, except the latest {@code keep - 1}, and the SSTables that no backup needs.
     * The caller must hold the {@link #lock}.
     *
     * @throws IOException if the new backup is not whole; nothing is deleted then
     */
    public Pruned prune(Backup created, int keep) throws IOException {
        List<String> old =
                namesBefore(created).reversed().stream().skip(keep - 1L).toList();
        // In a directory, fetch() has verified each file.
        List<String> damaged = old.isEmpty() || store.isLocal() ? List.of() : damaged(created);
        if (!damaged.isEmpty()) {
            throw new IOException("no backup was removed, because the new one needs " + damaged
                    + ", which are damaged or missing; " + REMEDY);
        }
        return new Pruned(old.size(), remove(old, Backup::isFileName));
    }

    private long remove(List<String> backups, Predicate<String> isDeletable) throws IOException {
        SortedMap<String, Long> unneeded = store.sizes(TABLES);
        unneeded.keySet().removeIf(isDeletable.negate());
        for (String other : names()) {
            if (!backups.contains(other)) {
                read(other).files().forEach(file -> unneeded.remove(file.name()));
            }
        }
        lock.check();
        store.delete(backups.stream().map(BackupRepository::manifestFile).toList());
        store.delete(unneeded.keySet().stream().map(file -> TABLES + "/" + file).toList());
        long freedBytes = unneeded.values().stream().mapToLong(Long::longValue).sum();
        if (!names().isEmpty()) {
            Instant oldest = read(names().getFirst()).startTime();
            for (ChangeArchive archive : changes()) {
                freedBytes += archive.removeBefore(oldest);
            }
        }
        return freedBytes;
    }

    /** Processes the SSTables of a backup. */
    public interface SsTableConsumer {
        void accept(BackupSsTables tables) throws IOException, InterruptedException;
    }

    /**
     * Verifies the SSTables of a backup and opens them as a single store. Does not modify the backup.
     *
     * @param temporary parent of a temporary directory with links to the SSTables, or downloaded or decrypted copies; that
     *     directory is deleted when this method returns or the JVM shuts down
     * @throws IOException if files are damaged or missing; the callback is not run in that case
     */
    public void read(Backup backup, Path temporary, SsTableConsumer consumer) throws IOException, InterruptedException {
        Compression.loadLibrary(temporary);
        try (TempFolder staging = new TempFolder(temporary, "murmur-backup-")) {
            Path stagingDirectory = staging.path();
            Files.createDirectories(
                    stagingDirectory.resolve(BackupSsTables.name(1, true)).getParent());
            List<String> damaged = new ArrayList<>();
            for (int i = 0; i < backup.files().size(); i++) {
                SavedFile file = backup.files().get(i);
                if (!makeLocal(file, stagingDirectory.resolve(BackupSsTables.name(1 + i / 2, i % 2 == 0)))) {
                    damaged.add(store.locate(tableFile(file)));
                }
            }
            if (!damaged.isEmpty()) {
                throw new IOException(
                        "nothing was restored or exported: " + damaged + " are damaged or missing; " + REMEDY);
            }
            try (FileDisk disk = FileDisk.open(stagingDirectory);
                    BackupSsTables opened = BackupSsTables.open(
                            disk,
                            (number, key) -> backup.isFromReplica(backup.files().get(2 * (int) (number - 1)), key))) {
                consumer.accept(opened);
            }
        }
    }

    /** Makes a file readable at a local path, and returns whether its size and checksum are correct. */
    private boolean makeLocal(SavedFile file, Path at) throws IOException {
        try {
            store.linkOrCopy(tableFile(file), at);
            return file.matches(at);
        } catch (NoSuchFileException | BackupStore.Modified e) {
            return false;
        }
    }
}
