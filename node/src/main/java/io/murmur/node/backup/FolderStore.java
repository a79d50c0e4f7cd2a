package io.murmur.node.backup;

import io.murmur.storage.sstable.SavedFile;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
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
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Local folder with the files of backups. A file's name ends in {@code .part} until the file is whole and on the disk. */
final class FolderStore implements BackupStore {

    private static final String PART = ".part";

    /** A draft that has not grown for so long is of a killed process. Should that process live after all, its next write fails. */
    private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

    private final Path root;
    private final Set<Path> swept = ConcurrentHashMap.newKeySet();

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

    /** Compares the checksum too, so the next backup replaces a damaged file. */
    @Override
    public boolean has(String name, SavedFile file) throws IOException {
        return file.isAt(root.resolve(name));
    }

    @Override
    public void read(String name, OutputStream to) throws IOException {
        Files.copy(root.resolve(name), to);
    }

    @Override
    public void makeLocal(String name, Path at) throws IOException {
        try {
            Files.createSymbolicLink(at, root.resolve(name).toAbsolutePath());
        } catch (UnsupportedOperationException | FileSystemException e) {
            // Some file systems have no links.
            Files.copy(root.resolve(name), at);
        }
    }

    /** Each draft has a name of its own, since two processes may write the same file at once. */
    @Override
    public Draft create(String name, long bytes) throws IOException {
        Path part = root.resolve(name + "." + UUID.randomUUID() + PART);
        Path folder = Files.createDirectories(part.getParent());
        if (swept.add(folder)) {
            deleteAbandonedDrafts(folder);
        }
        Files.createFile(part);
        CRC32C checksum = new CRC32C();
        return new Draft() {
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
                if (!new SavedFile(name, bytes, (int) checksum.getValue()).isAt(part)) {
                    throw new IOException(part + " does not have the bytes that were written to it; check the disk");
                }
                Files.move(
                        part, root.resolve(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            }

            @Override
            public void close() throws IOException {
                Files.deleteIfExists(part);
            }
        };
    }

    private static void deleteAbandonedDrafts(Path folder) throws IOException {
        Instant limit = Instant.now().minus(ABANDONED_AFTER);
        try (DirectoryStream<Path> drafts = Files.newDirectoryStream(folder, "*" + PART)) {
            for (Path draft : drafts) {
                // Of a draft that was finished just now this is 0, and there is nothing to delete.
                if (draft.toFile().lastModified() < limit.toEpochMilli()) {
                    Files.deleteIfExists(draft);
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

    /** Takes a lock of the file system, so a second process is refused. Deletes the drafts that a killed process has left. */
    @Override
    public Lock lock(String folder) throws IOException {
        Path path = Files.createDirectories(root.resolve(folder));
        FileChannel lock = FileChannel.open(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (lock.tryLock() == null) {
                throw new IOException("another process saves changes to " + path);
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
