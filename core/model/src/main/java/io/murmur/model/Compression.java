package io.murmur.model;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the compressed form of a {@link TypedValue}: the length and the CRC32C of the original bytes, followed by a
 * Zstandard frame (RFC 8878). Clients never load this class, and do not have its library. Thread-safe.
 */
public final class Compression {

    /** The size of the smallest value that is compressed. A smaller one saves too few bytes for the CPU time. */
    public static final int MIN_BYTES = 2 << 10;

    /** The size of the largest value that is compressed, which occupies an event loop for a few milliseconds. */
    public static final int MAX_BYTES = 1 << 20;

    private static final int LEVEL = 1;
    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int SAMPLES = 128;

    /** Samples of random data have about 101 distinct bytes, and samples of text fewer than 60. */
    private static final int MAX_DISTINCT_SAMPLES = 84;

    private static final String DAMAGED = "a compressed value is damaged; overwrite or delete its key";

    private Compression() {}

    /**
     * Loads the native library, so that no later operation fails for lack of it. Performs blocking I/O.
     *
     * @param fallback the directory to unpack the library into, if the JVM's temporary one is read-only or noexec
     * @throws IOException if the library cannot be loaded from either directory
     */
    public static void loadLibrary(Path fallback) throws IOException {
        // With an embedded node, this class may be on the module path while the library is on the class path.
        Compression.class
                .getModule()
                .addReads(ClassLoader.getSystemClassLoader().getUnnamedModule());
        try {
            Native.load();
        } catch (LinkageError ignored) {
            try {
                Native.load(fallback.toFile());
            } catch (LinkageError e) {
                throw new IOException(
                        "cannot load the Zstandard library from the temporary directory or from " + fallback
                                + "; set the Java option -DZstdTempFolder to a writable directory without noexec: " + e,
                        e);
            }
        }
    }

    /** Returns the compressed form of a value of a permitted size, or null if it would save less than an eighth. */
    static byte @Nullable [] compress(TypedValue value) {
        byte[] bytes = value.bytes();
        if (looksRandom(bytes)) {
            return null;
        }
        byte[] frame = Zstd.compress(bytes, LEVEL);
        return HEADER_BYTES + frame.length > bytes.length / 8 * 7
                ? null
                : ByteBuffer.allocate(HEADER_BYTES + frame.length)
                        .putInt(bytes.length)
                        .putInt(value.checksum())
                        .put(frame)
                        .array();
    }

    /** Recognizes encrypted and already compressed data in constant time. */
    private static boolean looksRandom(byte[] bytes) {
        // An odd stride visits each byte position of fixed-width numbers.
        int stride = (bytes.length / SAMPLES - 1) | 1;
        byte[] seen = new byte[1 << Byte.SIZE];
        int repeats = 0;
        for (int sample = 0; sample < SAMPLES; sample++) {
            int value = Byte.toUnsignedInt(bytes[sample * stride]);
            repeats += seen[value];
            seen[value] = 1;
        }
        return SAMPLES - repeats > MAX_DISTINCT_SAMPLES;
    }

    /** Returns whether the header states a size above the compressed one, and of at most {@link #MAX_BYTES}. */
    static boolean hasValidHeader(byte[] stored) {
        return stored.length > HEADER_BYTES && length(stored) > stored.length && length(stored) <= MAX_BYTES;
    }

    static int length(byte[] stored) {
        return ByteBuffer.wrap(stored).getInt();
    }

    static int checksum(byte[] stored) {
        return ByteBuffer.wrap(stored).getInt(Integer.BYTES);
    }

    /**
     * Returns the original bytes. Allocates only the size in the header, whatever the frame contains.
     *
     * @throws IllegalStateException if the frame is malformed, or does not match the header
     */
    static byte[] decompress(byte[] stored) {
        byte[] bytes = new byte[length(stored)];
        try {
            long length = Zstd.decompressByteArray(
                    bytes, 0, bytes.length, stored, HEADER_BYTES, stored.length - HEADER_BYTES);
            if (length == bytes.length && TypedValue.string(bytes).checksum() == checksum(stored)) {
                return bytes;
            }
        } catch (ZstdException e) {
            throw new IllegalStateException(DAMAGED, e);
        }
        throw new IllegalStateException(DAMAGED);
    }
}
