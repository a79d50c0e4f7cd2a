package io.murmur.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/** The contents of a simulated file. Tracks which bytes are synced, unsynced, or lost to a failed fsync. */
final class SimulatedFile {

    private byte[] bytes = new byte[256];
    private int size;
    private int syncedSize;
    private final List<LostRange> lost = new ArrayList<>();

    /** A byte range whose fsync failed. */
    private record LostRange(int from, int to) {}

    int size() {
        return size;
    }

    void append(ByteBuffer source) {
        int length = source.remaining();
        if (bytes.length - size < length) {
            bytes = Arrays.copyOf(bytes, Math.max(size + length, bytes.length * 2));
        }
        source.get(bytes, size, length);
        size += length;
    }

    int read(long position, ByteBuffer into) {
        int length = (int) Math.max(0, Math.min(size - position, into.remaining()));
        into.put(bytes, (int) Math.min(position, size), length);
        return length;
    }

    void sync() {
        syncedSize = size;
    }

    void failSync() {
        lost.add(new LostRange(syncedSize, size));
        syncedSize = size;
    }

    void flipBit(long position, int bit) {
        bytes[Math.toIntExact(position)] ^= (byte) (1 << bit);
    }

    /** Simulates a power loss: preserves the synced bytes and a random part of the rest. */
    void crash(RandomGenerator random, double holeProbability) {
        int survivingSize = syncedSize + random.nextInt(size - syncedSize + 1);
        if (survivingSize > syncedSize && random.nextDouble() < holeProbability) {
            int from = syncedSize + random.nextInt(survivingSize - syncedSize);
            Arrays.fill(bytes, from, from + random.nextInt(survivingSize - from) + 1, (byte) 0);
        }
        for (LostRange range : lost) {
            Arrays.fill(bytes, Math.min(range.from(), survivingSize), Math.min(range.to(), survivingSize), (byte) 0);
        }
        lost.clear();
        size = survivingSize;
        syncedSize = survivingSize;
    }
}
