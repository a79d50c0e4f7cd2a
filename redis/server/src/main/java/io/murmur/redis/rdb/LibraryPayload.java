package io.murmur.redis.rdb;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads and writes FUNCTION DUMP payloads: an opcode and source code per library, then a {@link DumpPayload} footer.
 */
public final class LibraryPayload {

    private LibraryPayload() {}

    /**
     * Returns the source code of each library in a payload.
     *
     * @param maxBytes the maximum total size of the source code
     * @throws DumpException if the payload is corrupt, has an unsupported version or contains other data
     */
    public static List<byte[]> read(byte[] payload, int maxBytes) throws DumpException {
        ByteArrayInputStream in = new ByteArrayInputStream(payload, 0, DumpPayload.contentLength(payload));
        RdbReader reader = new RdbReader(in, maxBytes);
        List<byte[]> sources = new ArrayList<>();
        while (in.available() > 0) {
            if (in.read() != RdbType.FUNCTIONS) {
                throw new DumpException("given type is not a function");
            }
            try {
                sources.add(reader.readString());
            } catch (IOException e) {
                throw new DumpException("Failed loading library payload");
            }
        }
        return sources;
    }

    /** Encodes the source code of libraries as a payload. */
    public static byte[] write(List<byte[]> sources) {
        return DumpPayload.encode(out -> {
            out.require(RdbDialect.REDIS_7_0);
            for (byte[] code : sources) {
                out.writeLibrary(code);
            }
        });
    }
}
