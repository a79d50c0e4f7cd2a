package io.murmur.quorum.call;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * Is notified of the reads and writes that a shard coordinates, so that a cache policy can count them. All methods run
 * on the shard's thread and on the hot path.
 */
public interface AccessListener {

    /** Ignores all notifications. */
    AccessListener NONE = new AccessListener() {};

    /** Called when a read of {@code key} is about to be answered. */
    default void onRead(Key key, boolean isFound) {}

    /**
     * Called before {@link #onRead} when a read finds no visible value.
     *
     * @param found the tombstone, ghost or expired value that the read found instead, or null
     */
    default void onMiss(Key key, @Nullable Cell found) {}

    /**
     * Reports which replicas took part in a read.
     *
     * @param asked the places in {@code plan} of the replicas that have seen the read, as a bit mask
     */
    default void onReplicasRead(Key key, @Nullable Cell found, ReplicaPlan plan, int asked) {}

    /** Called when a put of {@code key} starts. */
    default void onPut(Key key) {}
}
