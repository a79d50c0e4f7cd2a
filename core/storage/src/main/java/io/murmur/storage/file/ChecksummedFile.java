package io.murmur.storage.file;

import io.murmur.cluster.CurrentVersion;
import io.murmur.cluster.Disk;
import io.murmur.cluster.Fatal;
import io.murmur.cluster.OperatorException;
import io.murmur.model.Checksums;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A small checksummed file that is replaced atomically by a rename. The layout, in bytes, is
 * {@code magic 8 | CRC32C of body 4 | body}. Performs blocking I/O, and allows one writer at a time.
 */
public final class ChecksummedFile {

    private static final int HEADER_BYTES = 12;

    private final Disk disk;
    private final Fatal fatal;
    private final String name;
    private final String description;
    private final CurrentVersion current;
    private int preparedChecksum;

    /**
     * Creates a handle without accessing the disk.
     *
     * @param name the file name, including its directory
     * @param description describes the file in error messages
     */
    public ChecksummedFile(Disk disk, Fatal fatal, String name, String description, CurrentVersion current) {
        this.disk = disk;
        this.fatal = fatal;
        this.name = name;
        this.description = description;
        this.current = current;
    }

    private String folder() {
        return name.substring(0, name.indexOf('/'));
    }

    private String temporary() {
        return name + ".tmp";
    }

    public boolean exists() throws IOException {
        return disk.list(folder()).contains(name);
    }

    /**
     * Reads and verifies the file. Syncs the directory first, because the previous process may have died between rename
     * and fsync.
     *
     * @param remedy advice appended to the error message
     * @return the body
     * @throws IOException if the file is unreadable, damaged or not the current version
     */
    public ByteBuffer read(long magic, String remedy) throws IOException {
        disk.syncFolder(folder());
        byte[] bytes = disk.readAll(name);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length >= HEADER_BYTES) {
            long foundMagic = in.getLong();
            int checksum = checksum(bytes);
            if (in.getInt() == checksum) {
                if (!current.adopt(checksum)) {
                    throw new OperatorException(description + " is older or newer than the other files" + remedy);
                }
                DiskFiles.checkVersion(name, foundMagic, magic);
                if (foundMagic == magic) {
                    return in.slice();
                }
            }
        }
        throw damaged(remedy);
    }

    public IOException damaged(String remedy) {
        return new OperatorException(description + " is damaged" + remedy);
    }

    /** Writes the new content to a temporary file. A failure leaves the current file unchanged. */
    public void prepare(long magic, byte[] body) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + body.length);
        bytes.position(HEADER_BYTES).put(body).flip();
        preparedChecksum = checksum(bytes.array());
        bytes.putLong(0, magic).putInt(Long.BYTES, preparedChecksum);
        disk.writeAll(temporary(), bytes);
        current.forget();
    }

    /**
     * Durably replaces the current file with the prepared one. A failure stops the node, because it is unknown which
     * file would survive a crash.
     */
    public void commit() throws IOException {
        try {
            disk.rename(temporary(), name);
            disk.syncFolder(folder());
        } catch (IOException e) {
            fatal.stop(
                    description + " could not be replaced (" + e.getMessage()
                            + "); fix the cause, then start the node again",
                    e);
            throw e;
        }
        current.adopt(preparedChecksum);
    }

    private static int checksum(byte[] bytes) {
        return Checksums.crc32c(bytes, HEADER_BYTES, bytes.length);
    }
}
