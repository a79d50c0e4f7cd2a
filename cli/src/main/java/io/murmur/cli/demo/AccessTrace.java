package io.murmur.cli.demo;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.tukaani.xz.XZInputStream;

/**
 * A sequence of requested object ids. Trace files use the cache2k format of 4-byte big-endian ids; xz compression is
 * detected automatically.
 */
public final class AccessTrace {

    private static final byte[] XZ_MAGIC = {(byte) 0xFD, '7', 'z', 'X', 'Z', 0};

    /** Maximum array length. */
    private static final long MAX_BYTES = Integer.MAX_VALUE - 15;

    private final String name;
    private final int[] ids;

    private AccessTrace(String name, int[] ids) {
        this.name = name;
        this.ids = ids;
    }

    /**
     * Reads a trace file.
     *
     * @param maxRequests maximum number of requests to read
     * @throws IOException with a one-line message if the file is unreadable or malformed
     */
    public static AccessTrace read(Path file, int maxRequests) throws IOException {
        byte[] bytes;
        try (InputStream in = open(file)) {
            bytes = in.readNBytes((int) Math.min(MAX_BYTES, 4L * maxRequests));
        } catch (NoSuchFileException e) {
            throw new IOException("there is no trace file " + file, e);
        } catch (IOException e) {
            throw new IOException(
                    "the trace file " + file + " cannot be read: "
                            + (e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage()),
                    e);
        }
        if (bytes.length == 0 || bytes.length % 4 != 0) {
            throw new IOException("the trace file " + file + " has " + bytes.length
                    + " bytes; a trace is a sequence of 4-byte ids, plain or compressed with xz");
        }
        int[] ids = new int[bytes.length / 4];
        ByteBuffer.wrap(bytes).asIntBuffer().get(ids);
        return new AccessTrace(String.valueOf(file.getFileName()), ids);
    }

    private static InputStream open(Path file) throws IOException {
        BufferedInputStream in = new BufferedInputStream(Files.newInputStream(file), 1 << 16);
        in.mark(XZ_MAGIC.length);
        byte[] first = in.readNBytes(XZ_MAGIC.length);
        in.reset();
        return Arrays.equals(first, XZ_MAGIC) ? new XZInputStream(in) : in;
    }

    /** Generates a Zipf-distributed trace: the object of rank r is requested with a probability proportional to 1/r. */
    public static AccessTrace zipf(int requests, int objects, long seed) {
        double[] cumulative = new double[objects];
        double sum = 0;
        for (int rank = 0; rank < objects; rank++) {
            sum += 1.0 / (rank + 1);
            cumulative[rank] = sum;
        }
        Random random = new Random(seed);
        int[] ids = new int[requests];
        for (int i = 0; i < requests; i++) {
            int found = Arrays.binarySearch(cumulative, random.nextDouble() * sum);
            ids[i] = Math.min(objects - 1, found < 0 ? -found - 1 : found);
        }
        return new AccessTrace("Zipf over " + objects + " objects, seed " + seed, ids);
    }

    /** Returns a human-readable name for the trace. */
    public String name() {
        return name;
    }

    public int size() {
        return ids.length;
    }

    /** Returns a copy of the object ids of all requests. */
    public int[] ids() {
        return ids.clone();
    }

    /** Returns the unsigned object id of a request. */
    public int id(int request) {
        return ids[request];
    }
}
