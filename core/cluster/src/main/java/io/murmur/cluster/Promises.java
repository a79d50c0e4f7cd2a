package io.murmur.cluster;

import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.function.Consumer;

/**
 * Promises that one shard of a replica has made to those who change keys atomically, as far as whoever moves cells between replicas has to know:
 * which ballots it may have promised, and which cells came after a promise.
 *
 * <p>All calls and callbacks on the shard's thread.
 */
public interface Promises {

    /** No ballot promised so far has a greater timestamp. Grows, like a clock. */
    long timestamp();

    /**
     * Has the slots {@code firstSlot..lastSlot} taken for promised up to a timestamp, as other replicas may have promised that this one now
     * stands in for. Durable, and in force at once.
     *
     * @param then whether it is durable
     */
    void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> then);

    /** A cell of this version is about to be written into that key, other than by a coordinator's request. To be told before the write. */
    void writing(Key key, Version version);
}
