package io.murmur.storage;

import io.murmur.simulation.ForwardingDisk;
import io.murmur.spi.Disk;
import io.murmur.storage.sstable.SsTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.Nullable;

/**
 * Injects disk faults in chosen directories. It can fail as full while reporting free space, as happens with quotas and
 * races.
 */
final class FaultyDisk extends ForwardingDisk {

    private @Nullable String fullFolder;
    private @Nullable String undeletableFolder;
    private @Nullable String failing;
    private @Nullable String dying;
    private boolean isOutOfDescriptors;
    private @Nullable String unreadableFile;
    private int openUnreadableSources;
    private long tableBytesWritten;
    private int createdLogFiles;
    private long maxFreeBytes = Long.MAX_VALUE;

    FaultyDisk(Disk disk) {
        super(disk);
    }

    /** Makes all appends in a directory fail, or none if it is null. */
    void fill(@Nullable String folder) {
        fullFolder = folder;
    }

    /** Makes all attempts to remove a file from a directory fail, or none if it is null. */
    void failDeletesIn(@Nullable String folder) {
        undeletableFolder = folder;
    }

    /** Makes the next append in a directory fail after writing half its bytes. */
    void failNextAppend(String folder) {
        failing = folder;
    }

    /** Makes reads fail whenever this file is opened from now on. */
    void failReadsOf(String file) {
        unreadableFile = file;
    }

    /** Limits the reported free space. Appends still succeed. */
    void limitFreeBytes(long bytes) {
        maxFreeBytes = bytes;
    }

    @Override
    public long freeBytes() throws IOException {
        return Math.min(maxFreeBytes, super.freeBytes());
    }

    long tableBytesWritten() {
        return tableBytesWritten;
    }

    int createdLogFiles() {
        return createdLogFiles;
    }

    int openUnreadableSources() {
        return openUnreadableSources;
    }

    /** Sets whether opening a folder to sync it fails. */
    void setOutOfDescriptors(boolean isOut) {
        isOutOfDescriptors = isOut;
    }

    /** Simulates process death during the next sync of a directory. */
    void dieInSyncOf(String folder) {
        dying = folder;
    }

    /** Simulates process death. It is an {@code Error} so that no code handles it as a disk fault. */
    static final class ProcessDeath extends Error {
        private static final long serialVersionUID = 1L;
    }

    @Override
    public Appender create(String name) throws IOException {
        createdLogFiles += name.startsWith("log/") ? 1 : 0;
        return withFaults(name, super.create(name));
    }

    @Override
    public Appender overwrite(String name) throws IOException {
        return withFaults(name, super.overwrite(name));
    }

    private Appender withFaults(String name, Appender file) {
        return new ForwardingAppender(file) {
            @Override
            public void append(ByteBuffer bytes) throws IOException {
                tableBytesWritten += name.startsWith(SsTable.FOLDER) ? bytes.remaining() : 0;
                boolean fails = failing != null && name.startsWith(failing);
                if (fails || (fullFolder != null && name.startsWith(fullFolder))) {
                    failing = fails ? null : failing;
                    bytes.limit(bytes.position() + bytes.remaining() / 2);
                    super.append(bytes);
                    throw new IOException("No space left on device: " + name);
                }
                super.append(bytes);
            }
        };
    }

    @Override
    public Source open(String name) throws IOException {
        Source source = super.open(name);
        if (!name.equals(unreadableFile)) {
            return source;
        }
        openUnreadableSources++;
        return new Source() {
            @Override
            public int read(long position, ByteBuffer into) throws IOException {
                throw new IOException("Input/output error: " + name);
            }

            @Override
            public long size() throws IOException {
                return source.size();
            }

            @Override
            public void close() throws IOException {
                openUnreadableSources--;
                source.close();
            }
        };
    }

    @Override
    public void delete(String name) throws IOException {
        requireDeletable(name);
        super.delete(name);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        if (!from.endsWith(".tmp")) {
            requireDeletable(from);
        }
        super.rename(from, to);
    }

    private void requireDeletable(String name) throws IOException {
        if (undeletableFolder != null && list(undeletableFolder).contains(name)) {
            throw new IOException("Input/output error: " + name);
        }
    }

    @Override
    public void syncFolder(String folder) throws IOException {
        if (folder.equals(dying)) {
            dying = null;
            throw new ProcessDeath();
        }
        if (isOutOfDescriptors) {
            throw new FileSystemException(folder, null, "Too many open files");
        }
        super.syncFolder(folder);
    }
}
