package io.murmur.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/** The contents of a simulated file. Tracks which bytes are synced, unsynced, or lost to a failed fsync. */
final class SimulatedFile {

    private final SparseBytes bytes = new SparseBytes();
    private int size;
    private int syncedSize;
    /** The content that appends overwrite. It follows the appended bytes until the file is truncated. */
    private byte[] old = {};

    private boolean isTruncated;
    private boolean isRewritten;
    private final List<LostRange> lost = new ArrayList<>();

    /** A byte range whose fsync failed. */
    private record LostRange(int from, int to) {}

    int size() {
        return isTruncated ? size : Math.max(size, old.length);
    }

    int appendedSize() {
        return size;
    }

    /** Lets appends start at the beginning of the file. Treats the current content as durable. */
    void rewind() {
        old = bytes.copyOfRange(0, size());
        size = 0;
        syncedSize = 0;
        isTruncated = false;
        lost.clear();
    }

    /** Like {@link #rewind}, but a crash often restores all of the content that was last synced. */
    void rewindUnsynced() {
        if (syncedSize == size) {
            rewind();
        }
        size = 0;
        syncedSize = 0;
        isRewritten = true;
    }

    /** Drops the old content after the appended bytes. A crash before the next fsync restores it. */
    void truncate() {
        isTruncated = true;
    }

    void append(ByteBuffer source) {
        int length = source.remaining();
        bytes.write(size, source);
        size += length;
    }

    int read(long position, ByteBuffer into) {
        int length = (int) Math.max(0, Math.min(size() - position, into.remaining()));
        int from = (int) Math.min(position, size());
        bytes.read(from, from + length, into);
        return length;
    }

    void sync() {
        if (isTruncated) {
            old = new byte[0];
        }
        syncedSize = size;
    }

    void failSync() {
        lost.add(new LostRange(syncedSize, size));
        syncedSize = size;
    }

    void flipBit(long position, int bit) {
        int at = Math.toIntExact(position);
        byte[] flipped = bytes.copyOfRange(at, at + 1);
        flipped[0] ^= (byte) (1 << bit);
        bytes.write(at, ByteBuffer.wrap(flipped));
    }

    /** Simulates a power loss: preserves the synced bytes and a random part of the rest. */
    void crash(RandomGenerator random, double holeProbability) {
        int survivingSize =
                isRewritten && random.nextBoolean() ? syncedSize : syncedSize + random.nextInt(size - syncedSize + 1);
        if (survivingSize > syncedSize && random.nextDouble() < holeProbability) {
            int from = syncedSize + random.nextInt(survivingSize - syncedSize);
            revert(from, from + random.nextInt(survivingSize - from) + 1);
        }
        for (LostRange range : lost) {
            revert(Math.min(range.from(), survivingSize), Math.min(range.to(), survivingSize));
        }
        lost.clear();
        size = Math.max(survivingSize, old.length);
        revert(survivingSize, size);
        syncedSize = size;
        old = new byte[0];
    }

    /** Undoes the appends to a range, which then has the old content or zeros. */
    private void revert(int from, int to) {
        bytes.write(from, ByteBuffer.wrap(from < old.length ? Arrays.copyOfRange(old, from, to) : new byte[to - from]));
    }
}
