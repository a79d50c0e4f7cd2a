package io.murmur.redis.rdb;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Form of libraries of functions in the answer to FUNCTION DUMP: the code of each behind a type, and the end of a {@link DumpPayload}. */
public final class LibraryPayload {

    /** That of Redis 7.0, the first with functions. */
    private static final int VERSION = 10;

    private LibraryPayload() {}

    /**
     * Returns the codes of a payload's libraries.
     *
     * @param mostBytes of all of them together
     * @throws DumpException when it is damaged, too new, or holds something else
     */
    public static List<byte[]> read(byte[] payload, int mostBytes) throws DumpException {
        ByteArrayInputStream in = new ByteArrayInputStream(payload, 0, DumpPayload.contentLength(payload));
        RdbReader reader = new RdbReader(in, mostBytes);
        List<byte[]> codes = new ArrayList<>();
        while (in.available() > 0) {
            if (in.read() != RdbType.FUNCTIONS) {
                throw new DumpException("given type is not a function");
            }
            try {
                codes.add(reader.readString());
            } catch (IOException e) {
                throw new DumpException("Failed loading library payload");
            }
        }
        return codes;
    }

    /** Returns the payload of libraries with these codes. */
    public static byte[] write(List<byte[]> codes) {
        ValueWriter out = new ValueWriter();
        codes.forEach(out::writeLibrary);
        return out.sealed(VERSION);
    }
}
