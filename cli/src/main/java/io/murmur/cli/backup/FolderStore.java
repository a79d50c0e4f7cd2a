package io.murmur.cli.backup;

import io.murmur.storage.file.FileDisk;
import io.murmur.storage.sstable.SavedFile;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Stores backup files in a local directory. A file has the suffix {@code .part} until it is complete and synced. */
final class FolderStore implements BackupStore {

    static final String PART = ".part";

    /**
     * A partial file that is unmodified for this time is assumed to be left over from a crash, and is deleted. If its
     * writer is still running, the next write fails.
     */
    private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

    private final Path root;
    private final Set<Path> cleanedDirectories = ConcurrentHashMap.newKeySet();

    FolderStore(Path root) {
        this.root = root;
    }

    @Override
    public String locate(String name) {
        return root.resolve(name).toString();
    }

    @Override
    public List<String> list(String folder) throws IOException {
        if (!Files.isDirectory(root.resolve(folder))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(root.resolve(folder))) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    @Override
    public SortedMap<String, Long> sizes(String folder) throws IOException {
        SortedMap<String, Long> sizes = new TreeMap<>();
        for (String name : list(folder)) {
            File file = root.resolve(folder).resolve(name).toFile();
            if (file.isFile()) {
                sizes.put(name, file.length());
            }
        }
        return sizes;
    }

    @Override
    public long size(String name) throws IOException {
        return Files.isRegularFile(root.resolve(name)) ? Files.size(root.resolve(name)) : -1;
    }

    @Override
    public boolean isLocal() {
        return true;
    }

    @Override
    public InputStream newInputStream(String name) throws IOException {
        return Files.newInputStream(root.resolve(name));
    }

    @Override
    public void linkOrCopy(String name, Path at) throws IOException {
        try {
            Files.createSymbolicLink(at, root.resolve(name).toAbsolutePath());
        } catch (UnsupportedOperationException | FileSystemException e) {
            // Some file systems do not support symbolic links.
            Files.copy(root.resolve(name), at);
        }
    }

    /**
     * Starts writing a file under a unique temporary name, because two processes may write the same file concurrently.
     */
    @Override
    public PendingFile create(String name, long bytes) throws IOException {
        Path part = root.resolve(name + "." + UUID.randomUUID() + PART);
        Path folder = Objects.requireNonNull(part.toAbsolutePath().getParent());
        FileDisk.createDirectory(folder);
        if (cleanedDirectories.add(folder)) {
            deleteAbandonedFiles(folder);
        }
        Files.createFile(part, FileDisk.ownerOnly(part));
        CRC32C checksum = new CRC32C();
        return new PendingFile() {
            @Override
            public void append(byte[] next) throws IOException {
                Files.write(part, next, StandardOpenOption.APPEND);
                checksum.update(next);
            }

            @Override
            public void finish() throws IOException {
                try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
                    channel.force(true);
                }
                if (!new SavedFile(name, bytes, (int) checksum.getValue()).matches(part)) {
                    throw new IOException(part + " does not have the bytes that were written to it; check the disk");
                }
                Files.move(
                        part, root.resolve(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
                FileDisk.syncFolder(folder);
            }

            @Override
            public void close() throws IOException {
                Files.deleteIfExists(part);
            }
        };
    }

    private static void deleteAbandonedFiles(Path folder) throws IOException {
        Instant limit = Instant.now().minus(ABANDONED_AFTER);
        try (DirectoryStream<Path> partialFiles = Files.newDirectoryStream(folder, "*" + PART)) {
            for (Path partialFile : partialFiles) {
                // If the file has just been renamed, lastModified() returns 0 and the deletion is a no-op.
                if (partialFile.toFile().lastModified() < limit.toEpochMilli()) {
                    Files.deleteIfExists(partialFile);
                }
            }
        }
    }

    @Override
    public void delete(List<String> names) throws IOException {
        for (String name : names) {
            Files.deleteIfExists(root.resolve(name));
        }
    }

    /** Acquires a file lock, or fails if another process holds it. Deletes partial files left over from a crash. */
    @Override
    public Lock lock(String folder) throws IOException {
        Path path = root.resolve(folder).toAbsolutePath();
        FileDisk.createDirectory(path);
        FileChannel lock = FileChannel.open(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (lock.tryLock() == null) {
                throw new IOException("another backup command is writing to " + path + "; wait until it has ended");
            }
            for (String name : list(folder)) {
                if (name.endsWith(PART)) {
                    Files.delete(path.resolve(name));
                }
            }
        } catch (IOException e) {
            lock.close();
            throw e;
        }
        return new Lock() {
            @Override
            public void close() throws IOException {
                lock.close();
            }
        };
    }
}
