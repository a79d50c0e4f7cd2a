package io.murmur.redis.rdb;

import java.io.IOException;

/** Skips RDB data of types that Murmur does not support, so that the rest of the file can be read. */
final class RdbSkipper {

    private final RdbReader in;

    RdbSkipper(RdbReader in) {
        this.in = in;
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

    /** Skips the record of an unfinished slot import: its name, and the first and last slot of each range. */
    void slotImport() throws IOException {
        in.readString();
        for (long ranges = in.readLength(); ranges > 0; ranges--) {
            lengths(2);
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
