package io.murmur.redis.rdb;

import java.io.IOException;

/** Reader of what there is not here, so that what stands behind it in a file can be read. */
final class Skipped {

    /** An id of an entry: a time and a number. */
    private static final int ID_BYTES = 16;

    private final RdbReader in;

    Skipped(RdbReader in) {
        this.in = in;
    }

    /** Passes a stream by: its entries, and its groups with what their consumers have yet to acknowledge. */
    void stream(int type) throws IOException {
        for (long blocks = in.readLength(); blocks > 0; blocks--) {
            in.beginValue();
            in.readString();
            in.readString();
        }
        // Length and last id; later also the first id, the greatest deleted one, and how many were ever added.
        lengths(type == RdbType.STREAM ? 3 : 8);
        for (long groups = in.readLength(); groups > 0; groups--) {
            in.beginValue();
            in.readString();
            lengths(type == RdbType.STREAM ? 2 : 3);
            for (long pending = in.readLength(); pending > 0; pending--) {
                in.readBytes(ID_BYTES + Long.BYTES);
                in.readLength();
            }
            for (long consumers = in.readLength(); consumers > 0; consumers--) {
                in.readString();
                in.readBytes(type == RdbType.STREAM_3 ? 2 * Long.BYTES : Long.BYTES);
                for (long pending = in.readLength(); pending > 0; pending--) {
                    in.readBytes(ID_BYTES);
                }
            }
        }
    }

    private void lengths(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            in.skipLength();
        }
    }

    /** Passes what a module has written by: its id, and parts that say what they are, to the end. */
    void module() throws IOException {
        in.skipLength();
        while (true) {
            in.beginValue();
            int part = (int) in.readLength();
            switch (part) {
                case 0 -> {
                    return;
                }
                case 1, 2 -> in.skipLength();
                case 3 -> in.readBytes(Float.BYTES);
                case 4 -> in.readBytes(Double.BYTES);
                case 5 -> in.readString();
                default -> throw DumpException.damaged();
            }
        }
    }
}
