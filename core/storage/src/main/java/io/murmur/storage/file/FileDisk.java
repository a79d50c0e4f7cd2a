package io.murmur.storage.file;

import com.sun.management.OperatingSystemMXBean;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Disk} on a directory, which is locked against other processes until it is closed. */
public final class FileDisk implements Disk, AutoCloseable {

    private final Path root;
    private final FileStore store;
    private final @Nullable FileChannel lockFile;
    private volatile boolean isReadOnly;

    private FileDisk(Path root, @Nullable FileChannel lockFile) throws IOException {
        this.root = root;
        this.store = Files.getFileStore(root);
        this.lockFile = lockFile;
        this.isReadOnly = lockFile == null;
    }

    /**
     * Locks a directory, creating it if necessary.
     *
     * @throws IOException with a one-line message if the directory is not writable or another process has locked it
     */
    public static FileDisk open(Path root) throws IOException {
        FileChannel lockFile;
        try {
            createDirectory(root);
            lockFile = FileChannel.open(root.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new IOException(
                    "the data directory " + root + " cannot be written: "
                            + e.getClass().getSimpleName() + " " + e.getMessage()
                            + "; grant this user write access or choose another with --data",
                    e);
        }
        if (tryLock(lockFile) == null) {
            lockFile.close();
            throw new IOException("the data directory " + root
                    + " is in use by another process; stop that process or choose another directory with --data");
        }
        return new FileDisk(root, lockFile);
    }

    /** Opens an existing directory for reading, without locking it. */
    public static FileDisk openReadOnly(Path root) throws IOException {
        return new FileDisk(root, null);
    }

    private static @Nullable FileLock tryLock(FileChannel file) throws IOException {
        try {
            return file.tryLock();
        } catch (OverlappingFileLockException e) {
            return null;
        }
    }

    /** Makes every later attempt to create, append to, rename or delete a file fail. Thread-safe. */
    public void rejectWrites() {
        isReadOnly = true;
    }

    /** Returns the attributes of a new file that only its owner may access, if the file system supports that. */
    public static FileAttribute<?>[] ownerOnly(Path file) {
        return permissions(file, "rw-------");
    }

    private static FileAttribute<?>[] permissions(Path file, String mode) {
        return file.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }

    private void requireWritable() throws IOException {
        if (isReadOnly) {
            throw new IOException("the node has stopped");
        }
    }

    @Override
    public Appender create(String name) throws IOException {
        requireWritable();
        Path path = root.resolve(name);
        Path folder = path.getParent();
        if (folder != null) {
            createDirectory(folder);
        }
        return new FileAppender(
                FileChannel.open(
                        path, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), ownerOnly(path)),
                0);
    }

    @Override
    public Appender overwrite(String name) throws IOException {
        requireWritable();
        Path path = root.resolve(name);
        long oldLength = Files.size(path);
        return new FileAppender(FileChannel.open(path, StandardOpenOption.WRITE), oldLength);
    }

    @Override
    public Source open(String name) throws IOException {
        return new FileSource(FileChannel.open(root.resolve(name), StandardOpenOption.READ));
    }

    @Override
    public List<String> list(String folder) throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.list(root.resolve(folder))) {
            files.forEach(file -> names.add(folder + "/" + file.getFileName()));
        } catch (NoSuchFileException e) {
            return List.of();
        }
        names.sort(null);
        return Collections.unmodifiableList(names);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        requireWritable();
        Path folder = root.resolve(to).getParent();
        if (folder != null) {
            createDirectory(folder);
        }
        Files.move(
                root.resolve(from),
                root.resolve(to),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void delete(String name) throws IOException {
        requireWritable();
        Files.deleteIfExists(root.resolve(name));
    }

    @Override
    public void sync(String name) throws IOException {
        try (FileChannel channel = FileChannel.open(root.resolve(name), StandardOpenOption.WRITE)) {
            channel.force(false);
        }
    }

    @Override
    public void syncFolder(String folder) throws IOException {
        syncFolder(root.resolve(folder));
    }

    /** Makes the entries of a directory survive a power failure. */
    public static void syncFolder(Path folder) throws IOException {
        try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /**
     * Creates a directory and its missing parents, which only their owner may access. Syncs each parent, without which
     * a power failure could lose the directory and its files. Leaves an existing directory unchanged.
     */
    public static void createDirectory(Path folder) throws IOException {
        if (Files.isDirectory(folder)) {
            return;
        }
        Path parent = folder.toAbsolutePath().getParent();
        if (parent != null) {
            createDirectory(parent);
        }
        Files.createDirectories(folder, permissions(folder, "rwx------"));
        if (parent != null) {
            syncFolder(parent);
        }
    }

    @Override
    public long freeBytes() throws IOException {
        return store.getUsableSpace();
    }

    @Override
    public long totalBytes() throws IOException {
        return store.getTotalSpace();
    }

    /** Returns the memory of the machine or container, less the current heap and the direct buffers. */
    @Override
    public long cacheBytes() {
        long directBytes = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
        return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize() - Runtime.getRuntime().totalMemory() - directBytes
                : Long.MAX_VALUE;
    }

    @Override
    public Optional<Path> path(String name) {
        return Optional.of(root.resolve(name));
    }

    /** Writes and syncs one byte of the lock file, which blocks for as long as the disk hangs. */
    public void probe() {
        try {
            requireWritable();
            Objects.requireNonNull(lockFile).write(ByteBuffer.allocate(1), 0);
            lockFile.force(false);
        } catch (IOException ignored) {
            // The disk has responded. Failures are reported by the writes that matter.
        }
    }

    /** Releases the directory lock. */
    @Override
    public void close() throws IOException {
        if (lockFile != null) {
            lockFile.close();
        }
    }

    private final class FileAppender implements Appender {
        private static final int PAGE_BYTES = 4 << 10;
        private static final int PREALLOCATION_BYTES = 256 << 10;
        private static final ByteBuffer ZERO_PAGE = ByteBuffer.allocateDirect(PAGE_BYTES);

        private final FileChannel channel;
        private final long oldLength;
        private long size;

        /** End offset of the region that is preallocated with zeros or old content. */
        private long preallocatedEnd;

        FileAppender(FileChannel channel, long oldLength) {
            this.channel = channel;
            this.oldLength = oldLength;
            this.preallocatedEnd = oldLength;
        }

        @Override
        public void append(ByteBuffer bytes) throws IOException {
            requireWritable();
            long lastPage = (size + bytes.remaining() - 1) & -PAGE_BYTES;
            if (lastPage >= size && lastPage + PAGE_BYTES <= oldLength) {
                // To change only a part of an uncached page, the kernel would first read it from the disk.
                channel.write(ZERO_PAGE.duplicate(), lastPage);
            }
            while (bytes.hasRemaining()) {
                size += channel.write(bytes);
            }
        }

        @Override
        public void expectSmallSyncs() {
            if (preallocatedEnd - size >= PREALLOCATION_BYTES / 4) {
                return;
            }
            try {
                preallocatedEnd = Math.max(preallocatedEnd, size);
                // One large write would be cached as one folio, all of which Linux counts as written by each fsync.
                for (int page = 0; page < PREALLOCATION_BYTES / PAGE_BYTES; page++) {
                    preallocatedEnd += channel.write(ZERO_PAGE.duplicate(), preallocatedEnd);
                }
            } catch (IOException ignored) {
                // Preallocation is optional. If the disk is really full, the next append fails.
            }
        }

        @Override
        public void sync() throws IOException {
            channel.force(false);
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void rewind() throws IOException {
            channel.position(0);
            size = 0;
        }

        @Override
        public void close() throws IOException {
            try (channel) {
                if (preallocatedEnd > size && channel.isOpen()) {
                    channel.truncate(size);
                }
            }
        }
    }

    private record FileSource(FileChannel channel) implements Source {

        @Override
        public int read(long position, ByteBuffer into) throws IOException {
            int total = 0;
            while (into.hasRemaining()) {
                int read = channel.read(into, position + total);
                if (read < 0) {
                    break;
                }
                total += read;
            }
            return total;
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
