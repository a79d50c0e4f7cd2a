package io.murmur.cli.backup;

import java.io.IOException;
import java.io.InputStream;

/** An input stream whose subclasses implement only the method that reads into an array. */
abstract class BlockInputStream extends InputStream {

    @Override
    public abstract int read(byte[] into, int offset, int length) throws IOException;

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }
}
