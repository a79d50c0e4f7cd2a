package io.murmur.spi;

import java.io.IOException;

/** Remembers, outside a file, which version of that file is the current one. Performs blocking I/O. */
public interface CurrentVersion {
    /** Remembers nothing, and accepts every version. */
    CurrentVersion ANY = checksum -> true;

    /** Records a durable version as the current one. Returns false instead if another one is recorded. */
    boolean adopt(int checksum);

    /** Durably forgets the current version, which is about to be replaced. */
    default void forget() throws IOException {}
}
