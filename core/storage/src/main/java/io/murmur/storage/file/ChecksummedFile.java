package io.murmur.storage.file;

import io.murmur.model.Checksums;
import io.murmur.spi.CurrentVersion;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.OperatorException;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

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
     * The verified content of the file.
     *
     * @param magic names the kind of file and its format version; the checksum does not cover it
     */
    public record Content(long magic, ByteBuffer body) {}

    /**
     * Reads and verifies the file. Syncs the directory first, because the previous process may have died between rename
     * and fsync.
     *
     * @param remedy advice appended to the error message
     * @return the content, or null if the checksum is wrong
     * @throws IOException if the file is unreadable, or older or newer than the other files
     */
    public @Nullable Content readIfIntact(String remedy) throws IOException {
        disk.syncFolder(folder());
        byte[] bytes = disk.readAll(name);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES || in.getInt(Long.BYTES) != checksum(bytes)) {
            return null;
        }
        if (!current.adopt(in.getInt(Long.BYTES))) {
            throw new OperatorException(description + " is older or newer than the other files" + remedy);
        }
        return new Content(in.getLong(), in.position(HEADER_BYTES).slice());
    }

    /** Like {@link #readIfIntact}, but returns the body, and throws if the file is damaged or has another magic. */
    public ByteBuffer read(long magic, String remedy) throws IOException {
        Content content = readIfIntact(remedy);
        if (content == null || content.magic() != magic) {
            throw new OperatorException(description + " is damaged" + remedy);
        }
        return content.body();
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
