package io.murmur.simulation;

import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Storage;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Message;
import io.murmur.protocol.Origin;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A node's process, between a start and a crash. */
public interface SimulatedProcess {

    /**
     * A message has arrived: a peer's request or reply, or a client's request. Replies, to peers and clients alike, are sent with the
     * seams' network. On the shard's thread. Whatever it throws is a violation.
     */
    void receive(NodeId from, Message message);

    /**
     * A client that is connected to this node asks for an atomic operation, or for a plain write at a majority, as the action says. On the
     * shard's thread.
     *
     * @param timeout how long the node may try
     * @param origin the same when it is asked for again: it must take effect once; null when it is asked for once
     * @param then to be called once, on the shard's thread, now or later; not when the process ends before
     */
    default void change(
            Key key,
            RegisterAction action,
            Duration timeout,
            @Nullable Origin origin,
            Consumer<RegisterOperation.Result> then) {
        throw new UnsupportedOperationException("atomic operations");
    }

    /**
     * Lists the keys of a cache that hold a value, as at least a majority of their owners know. On the shard's thread.
     *
     * @param timeout how long the node may try
     * @param then called at most once, with null when the keys could not be listed
     */
    default void list(String cache, Duration timeout, Consumer<@Nullable List<Key>> then) {
        then.accept(null);
    }

    /**
     * Has a client of this node read a key at the cache's level, and keep what it finds until it hears that it may have changed. On the shard's thread.
     *
     * @param timeout how long the node may try
     */
    default void keep(Key key, Duration timeout) {}

    /** What a client of this node keeps of a key; null when it keeps nothing. On the shard's thread. */
    default Operation.@Nullable Read kept(Key key) {
        return null;
    }

    /** Counts the keys of a cache that this process itself holds. On the shard's thread. */
    default void count(String cache, LongConsumer then) {
        then.accept(0);
    }

    /**
     * Stops in order: what is under way is finished, and what owners still miss is kept for them. On the shard's thread.
     *
     * @param then called once nothing more is to be done
     */
    default void stop(Runnable then) {
        then.run();
    }

    /** A connection to another node has been made anew, as after a cut. On the shard's thread. */
    default void connected(NodeId node) {}

    /** The ring this process goes by, for the harness to look at; null when it has none of its own. */
    default @Nullable Ring ring() {
        return null;
    }

    /** What this process holds, for the harness to look at without any message; null when it is not to be looked at. */
    default @Nullable Replica replica() {
        return null;
    }

    /** How often this process has done what a run is to show that it does, by name. */
    default Map<String, Long> counts() {
        return Map.of();
    }

    /**
     * A replica's cells, and up to when it has forgotten the dead among them.
     *
     * @param storages of all shards: each key is in one of them
     */
    record Replica(List<Storage> storages, PurgeBoundaries purgeBoundaries) {}
}
