package io.murmur.storage.sstable;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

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
        CRC32C crc = new CRC32C();
        byte[] chunk = new byte[1 << 18];
        try (InputStream in = Files.newInputStream(file)) {
            for (int read = in.read(chunk); read >= 0; read = in.read(chunk)) {
                crc.update(chunk, 0, read);
            }
        }
        return (int) crc.getValue() == checksum;
    }
}
