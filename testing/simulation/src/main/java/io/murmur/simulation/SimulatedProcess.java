package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.NodeProgress;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The process under test on a simulated node. Messages and client operations arrive on its first event loop. */
public interface SimulatedProcess {

    /**
     * Handles a message from a peer or a client. Replies are sent through the environment's network. Any exception is
     * reported as a violation.
     */
    void receive(NodeId from, Message message);

    /**
     * Executes an atomic operation, or a plain write at QUORUM, for a client connected to this node.
     *
     * @param timeout the time limit for the operation
     * @param origin identifies the operation across retries so that it takes effect once, or null if it is never
     *     retried
     * @param callback called once on the event loop, unless the process exits first
     */
    default void change(
            Key key,
            RegisterAction action,
            Duration timeout,
            @Nullable IdempotencyKey origin,
            Consumer<RegisterOperation.Result> callback) {
        throw new UnsupportedOperationException("atomic operations");
    }

    /** Executes an action without a TTL as {@link #change} does, but as a transaction. */
    default void changeInTransaction(
            Key key, RegisterAction action, Duration timeout, Consumer<RegisterOperation.Result> callback) {
        throw new UnsupportedOperationException("transactions");
    }

    /**
     * Reads a key at QUORUM for a client connected to this node.
     *
     * @param callback called once on the event loop, unless the process exits first
     */
    default void get(Key key, Duration timeout, Consumer<RegisterOperation.Result> callback) {
        throw new UnsupportedOperationException("direct reads");
    }

    /**
     * Reads several keys atomically at QUORUM, as {@code MGET} does.
     *
     * @param callback called once on the event loop with each key's value or tombstone, unless the process exits first
     */
    default void getAll(List<Key> keys, Duration timeout, Consumer<CasOutcome<List<Cell>>> callback) {
        throw new UnsupportedOperationException("multi-key reads");
    }

    /**
     * Runs a transaction on sorted, distinct keys for a client connected to this node.
     *
     * @param callback called once on the event loop, unless the process exits first
     */
    default <R> void transact(
            List<Key> keys, Duration timeout, TransactionFunction<R> function, Consumer<CasOutcome<R>> callback) {
        throw new UnsupportedOperationException("transactions");
    }

    /**
     * Lists the keys of a cache that have a value, at QUORUM.
     *
     * @param timeout the time limit for the whole listing
     * @param callback called at most once, with null if the listing failed
     */
    default void list(String cache, Duration timeout, Consumer<@Nullable List<Key>> callback) {
        callback.accept(null);
    }

    /**
     * Counts a cache's keys in the whole cluster at QUORUM, as DBSIZE does.
     *
     * @param callback called at most once, with -1 if the count failed
     */
    default void countInCluster(String cache, Duration timeout, LongConsumer callback) {
        callback.accept(-1);
    }

    /**
     * Reads a key at the cache's default level, and stores the result in a client-side cache until it is invalidated.
     *
     * @param timeout the time limit for the read
     */
    default void loadIntoClientCache(Key key, Duration timeout) {}

    /** Returns the result for {@code key} in the client-side cache, or null if it is not cached. */
    default Operation.@Nullable Read clientCachedValue(Key key) {
        return null;
    }

    /** Counts the keys of a cache that this process stores locally. */
    default void count(String cache, LongConsumer callback) {
        callback.accept(0);
    }

    /**
     * Shuts down gracefully: completes the requests in flight and stores hints for replicas that missed writes.
     *
     * @param callback called when the shutdown is complete
     */
    default void stop(Runnable callback) {
        callback.run();
    }

    /**
     * Raises the cluster version.
     *
     * @param callback called at most once, with the reason for a failure or with null
     */
    default void finalizeUpgrade(Consumer<@Nullable String> callback) {
        throw new UnsupportedOperationException("upgrades");
    }

    /** Notifies the process that its connection to a peer was re-established, for example after a network cut. */
    default void connected(NodeId node) {}

    /** Returns the progress of a peer as this process has stored it, or its own progress. */
    default NodeProgress progressOf(NodeId node) {
        return NodeProgress.NONE;
    }

    /** Returns the ring that this process has adopted, or null if it has none or uses the simulator's ring. */
    default @Nullable Ring ring() {
        return null;
    }

    /** Returns direct access to the local data for checks, or null if the process does not support it. */
    default @Nullable Replica replica() {
        return null;
    }

    /** Returns named event counters, which show the code paths that a run exercised. */
    default Map<String, Long> counts() {
        return Map.of();
    }

    /**
     * The data and purge boundaries of a replica.
     *
     * @param storages the storage of each shard. Every key belongs to exactly one
     */
    record Replica(List<Storage> storages, PurgeBoundaries purgeBoundaries) {}
}
