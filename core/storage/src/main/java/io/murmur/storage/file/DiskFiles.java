package io.murmur.storage.file;

import io.murmur.spi.OperatorException;
import java.io.IOException;

/** Helpers for reading the store's files. */
public final class DiskFiles {

    private DiskFiles() {}

    /**
     * Rejects a file that is of the expected kind but has another format version. The first seven bytes of a magic name
     * the kind of file, and the last byte is the version as an ASCII digit.
     *
     * @throws IOException if the two magics differ in their last byte only
     */
    public static void checkVersion(String name, long magic, long expectedMagic) throws IOException {
        if (magic != expectedMagic && magic >>> Byte.SIZE == expectedMagic >>> Byte.SIZE) {
            throw new OperatorException(name + " has format version " + version(magic)
                    + ", but this build reads only version " + version(expectedMagic)
                    + "; use the build that wrote it, which is " + (magic > expectedMagic ? "newer" : "older"));
        }
    }

    private static long version(long magic) {
        return (magic & 0xFF) - '0';
    }
}
