package io.murmur.quorum.call;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * Receives events for the reads and writes that a shard coordinates, so that a cache policy can count them. All methods
 * run on the shard's thread and on the hot path.
 */
public interface AccessListener {

    /** Ignores all notifications. */
    AccessListener NONE = new AccessListener() {};

    /** Called just before a read of {@code key} returns its result. */
    default void onRead(Key key, boolean isFound) {}

    /**
     * Called before {@link #onRead} when a read finds no visible value.
     *
     * @param found the tombstone, eviction tombstone or expired value that the read found instead, or null
     */
    default void onMiss(Key key, @Nullable Cell found) {}

    /**
     * Reports which replicas took part in a read.
     *
     * @param contacted the replicas that received the read, as a bit mask of indexes in {@code plan}
     */
    default void onReplicasRead(Key key, @Nullable Cell found, ReplicaPlan plan, int contacted) {}

    /** Called when this shard has committed the expiry of a key whose cache publishes expiry events. */
    default void onExpired(Key key) {}

    /** Called when a put of {@code key} starts. */
    default void onPut(Key key) {}
}
