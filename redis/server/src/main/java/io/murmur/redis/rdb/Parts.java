package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.ArrayList;
import java.util.List;

/** Strings of which a value consists, in their order. A few bytes of a payload are one of them, so their number is bounded. */
final class Parts {

    /** As many as a request may have words. */
    static final int MOST = 1 << 20;

    private final List<byte[]> all = new ArrayList<>();

    void add(byte[] part) throws DumpException {
        if (all.size() == MOST) {
            throw new DumpException.TooManyElements();
        }
        all.add(part);
    }

    void add(long number) throws DumpException {
        add(Long.toString(number).getBytes(US_ASCII));
    }

    List<byte[]> all() {
        return all;
    }
}
