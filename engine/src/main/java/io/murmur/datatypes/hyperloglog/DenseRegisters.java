package io.murmur.datatypes.hyperloglog;

/** Stores each register in six bits, least significant bit first. Each group of three bytes has four registers. */
record DenseRegisters(byte[] bytes) implements Registers {
    private static final int BITS = 6;
    private static final int MASK = (1 << BITS) - 1;
    static final int BYTES = COUNT * BITS / Byte.SIZE;

    static DenseRegisters of(byte[] values) {
        DenseRegisters dense = new DenseRegisters(new byte[BYTES]);
        for (int index = 0; index < COUNT; index++) {
            dense.raise(index, values[index]);
        }
        return dense;
    }

    private int get(int index) {
        int start = index / 4 * 3;
        int group = (bytes[start] & 0xFF) | (bytes[start + 1] & 0xFF) << 8 | (bytes[start + 2] & 0xFF) << 16;
        return (group >>> (index % 4 * BITS)) & MASK;
    }

    @Override
    public Update raise(int index, int value) {
        int previous = get(index);
        if (value <= previous) {
            return Update.UNCHANGED;
        }
        int flipped = (previous ^ value) << (index % 4 * BITS);
        for (int i = 0; i < 3; i++) {
            bytes[index / 4 * 3 + i] ^= (byte) (flipped >>> (i * Byte.SIZE));
        }
        return Update.RAISED;
    }

    @Override
    public byte[] values() {
        byte[] values = new byte[COUNT];
        for (int index = 0; index < COUNT; index++) {
            values[index] = (byte) get(index);
        }
        return values;
    }
}
