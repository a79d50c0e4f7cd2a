package io.murmur.quorum.replica;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.peer.ChangeTime;
import io.murmur.peer.Uptime;
import io.murmur.spi.CellObserver;
import java.util.Arrays;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Records when the keys of one shard last changed in its storage, for {@link io.murmur.spi.atomic.SnapshotRead}.
 * Each key maps to two entries, which it shares with other keys, as in a count-min sketch. A reported time can
 * therefore be too late, so that a multi-key read needs a second round, but never too early. Use it only on the shard's
 * thread.
 */
public final class LastChanges implements CellObserver {

    private static final int INDEX_BITS = 15;
    private static final int SLOTS_PER_RANGE = 64;

    private final long[] nanosByHash = new long[1 << INDEX_BITS];
    private final long[] nanosByRange = new long[Slots.COUNT / SLOTS_PER_RANGE];
    private final Supplier<Uptime> uptime;
    private final LongSupplier uptimeNanos;

    /** Creates a table. Register it as an observer of the storage before any cell changes. */
    public LastChanges(Supplier<Uptime> uptime, LongSupplier uptimeNanos) {
        this.uptime = uptime;
        this.uptimeNanos = uptimeNanos;
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        onChange(key);
    }

    void onChange(Key key) {
        long nanos = uptimeNanos.getAsLong();
        nanosByHash[firstIndex(key)] = nanos;
        nanosByHash[secondIndex(key)] = nanos;
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        Arrays.fill(nanosByRange, firstSlot / SLOTS_PER_RANGE, lastSlot / SLOTS_PER_RANGE + 1, uptimeNanos.getAsLong());
    }

    private static int firstIndex(Key key) {
        return (key.hashCode() * 0x9E3779B9) >>> (Integer.SIZE - INDEX_BITS);
    }

    private static int secondIndex(Key key) {
        return ((key.hashCode() + key.slot()) * 0x85EBCA6B) >>> (Integer.SIZE - INDEX_BITS);
    }

    /** Returns an uptime, in nanoseconds, after which a key has not changed. Call it after reading the key. */
    public long nanosOf(Key key) {
        return Math.max(
                nanosByRange[key.slot() / SLOTS_PER_RANGE],
                Math.min(nanosByHash[firstIndex(key)], nanosByHash[secondIndex(key)]));
    }

    /** Returns this node's current uptime, in nanoseconds. */
    long nowNanos() {
        return uptimeNanos.getAsLong();
    }

    /** Returns the change time of a key that has been read. */
    ChangeTime timeOf(Key key) {
        return new ChangeTime(uptime.get(), nanosOf(key));
    }
}
