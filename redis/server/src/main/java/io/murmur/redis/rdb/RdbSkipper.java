package io.murmur.redis.rdb;

import java.io.IOException;

/** Skips RDB data of types that Murmur does not support, so that the rest of the file can be read. */
final class RdbSkipper {

    /** The size of a stream entry ID: a timestamp and a sequence number. */
    private static final int ID_BYTES = 16;

    private final RdbReader in;

    RdbSkipper(RdbReader in) {
        this.in = in;
    }

    /** Skips a stream: its entries, consumer groups and pending entries. */
    void stream(int type) throws IOException {
        for (long blocks = in.readLength(); blocks > 0; blocks--) {
            in.startValue();
            in.readString();
            in.readString();
        }
        // Length and last ID. Newer versions add the first ID, the highest deleted ID and the total entries added.
        lengths(type == RdbType.STREAM ? 3 : 8);
        for (long groups = in.readLength(); groups > 0; groups--) {
            in.startValue();
            in.readString();
            lengths(type == RdbType.STREAM ? 2 : 3);
            for (long pending = in.readLength(); pending > 0; pending--) {
                in.readBytes(ID_BYTES + Long.BYTES);
                in.readLength();
            }
            for (long consumers = in.readLength(); consumers > 0; consumers--) {
                in.readString();
                in.readBytes(type >= RdbType.STREAM_3 ? 2 * Long.BYTES : Long.BYTES);
                entryIds();
            }
            if (type >= RdbType.STREAM_5) {
                entryIds();
            }
        }
        if (type >= RdbType.STREAM_4) {
            idempotentProducers();
        }
    }

    private void entryIds() throws IOException {
        for (long ids = in.readLength(); ids > 0; ids--) {
            in.readBytes(ID_BYTES);
        }
    }

    /**
     * Skips a stream's idempotent-producer state: two settings, the producers with their message and entry ids, and two
     * counters.
     */
    void idempotentProducers() throws IOException {
        lengths(2);
        for (long producers = in.readLength(); producers > 0; producers--) {
            in.startValue();
            in.readString();
            for (long messages = in.readLength(); messages > 0; messages--) {
                in.readString();
                lengths(2);
            }
        }
        lengths(2);
    }

    /** Skips an array: its size, an optional insert position, and each element's index, encoding and value. */
    void array() throws IOException {
        long size = in.readLength();
        if (in.readLength() != 0) {
            in.skipLength();
        }
        for (long i = 0; i < size; i++) {
            in.startValue();
            in.skipLength();
            switch (in.readByte()) {
                case 0, 3 -> in.readString();
                case 1, 2 -> in.readBytes(Long.BYTES);
                default -> throw DumpException.corrupt();
            }
        }
    }

    /** Skips the metadata of a key: for each class, its identifier and the data of its module. */
    void keyMetadata() throws IOException {
        for (long classes = in.readLength(); classes > 0; classes--) {
            in.readBytes(Integer.BYTES);
            moduleData();
        }
    }

    private void lengths(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            in.skipLength();
        }
    }

    /** Skips a module value: the module ID, then typed fields up to the end marker. */
    void module() throws IOException {
        in.skipLength();
        moduleData();
    }

    private void moduleData() throws IOException {
        while (true) {
            in.startValue();
            int opcode = (int) in.readLength();
            switch (opcode) {
                case 0 -> {
                    return;
                }
                case 1, 2 -> in.skipLength();
                case 3 -> in.readBytes(Float.BYTES);
                case 4 -> in.readBytes(Double.BYTES);
                case 5 -> in.readString();
                default -> throw DumpException.corrupt();
            }
        }
    }
}
