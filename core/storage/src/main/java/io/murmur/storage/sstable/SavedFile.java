package io.murmur.storage.sstable;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Describes an SSTable file in a backup.
 *
 * @param checksum CRC32C of the whole file
 */
public record SavedFile(String name, long bytes, int checksum) {

    /** Returns whether the given file has the expected length and checksum. Performs blocking I/O. */
    public boolean matches(Path file) throws IOException {
        if (!Files.exists(file) || Files.size(file) != bytes) {
            return false;
        }
        try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
            in.transferTo(OutputStream.nullOutputStream());
            return (int) in.getChecksum().getValue() == checksum;
        }
    }
}
