package io.murmur.node.backup;

import io.murmur.storage.SavedFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** Local folder with the files of backups. A file's name ends in {@code .part} until the file is whole and on the disk. */
record FolderStore(Path root) implements BackupStore {

    private static final String PART = ".part";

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

    @Override
    public Draft create(String name, long bytes) throws IOException {
        Path part = root.resolve(name + PART);
        Files.createDirectories(part.getParent());
        Files.deleteIfExists(part);
        Files.createFile(part);
        return new Draft() {
            @Override
            public void append(byte[] next) throws IOException {
                Files.write(part, next, StandardOpenOption.APPEND);
            }

            @Override
            public void finish() throws IOException {
                try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
                    channel.force(true);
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

    @Override
    public long delete(String name) throws IOException {
        try {
            long bytes = Files.size(root.resolve(name));
            Files.delete(root.resolve(name));
            return bytes;
        } catch (NoSuchFileException e) {
            return 0;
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
