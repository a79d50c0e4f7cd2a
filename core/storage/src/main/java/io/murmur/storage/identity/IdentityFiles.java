package io.murmur.storage.identity;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.model.Checksums;
import io.murmur.spi.Disk;
import io.murmur.spi.OperatorException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/** Reads and replaces the small text files in the directory {@code identity}. Performs blocking I/O. */
final class IdentityFiles {

    private static final String FOLDER = "identity";

    private IdentityFiles() {}

    static boolean exists(Disk disk, String name) throws IOException {
        return disk.list(FOLDER).contains(name);
    }

    static String read(Disk disk, String name) throws IOException {
        return new String(disk.readAll(name), US_ASCII);
    }

    /** Replaces a file atomically and durably. */
    static void replace(Disk disk, String name, String content) throws IOException {
        String temporary = name + ".tmp";
        disk.writeAll(temporary, ByteBuffer.wrap(content.getBytes(US_ASCII)));
        disk.rename(temporary, name);
        disk.syncFolder(FOLDER);
    }

    /** Returns the line that holds the checksum of a text. */
    static String checksumLine(String text) {
        return "crc32c " + HexFormat.of().toHexDigits(Checksums.crc32c(text.getBytes(US_ASCII))) + "\n";
    }

    static IOException damaged(String name, String detail) {
        return new OperatorException(name + " in the data directory is damaged (" + detail
                + "); start the node with an empty data directory and let it replace its previous identity");
    }
}
