package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * Exposes a shard's Paxos promises to code that copies cells between replicas, such as repair and bootstrap.
 *
 * <p>Methods and callbacks run on the shard's thread.
 */
public interface PaxosPromises {

    /** Returns an upper bound on the timestamps of all promised ballots. It never decreases. */
    long timestamp();

    /**
     * Treats all ballots up to {@code timestamp} as promised in the slots {@code firstSlot..lastSlot}, to honour
     * promises of the replicas that this node takes over from. Takes effect immediately and is persisted.
     *
     * @param callback receives whether the floor is durable
     */
    void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> callback);

    /**
     * Stops acknowledging a cache's {@linkplain io.murmur.spi.atomic.PinnedCells pinned} cells up to {@code timestamp},
     * because an eviction by age may hide them. Takes effect immediately. After a restart, and on the replicas
     * that take over from this one, the floor covers the timestamp.
     *
     * @param callback receives whether the fence is durable
     */
    void fence(String cache, long timestamp, Consumer<Boolean> callback);

    /**
     * Runs a task when the outcomes of the current votes in these slots are stored, possibly before returning. A scan
     * then sees every transaction that was acknowledged before this call, if this replica has voted for it.
     */
    void afterOpenVotes(IntPredicate slots, Runnable task);

    /**
     * Like {@link #afterOpenVotes}, but also waits until no recovery needs these votes. A replica that copies the slots
     * from this one does not inherit them.
     */
    void afterAllVotes(IntPredicate slots, Runnable task);

    /** Runs a task, possibly before returning, when no read lease from before the current ring can be in use. */
    void afterLeasesOfOlderRings(Runnable task);

    /**
     * Runs a write that bypasses the coordinator when no read lease forbids it, possibly before returning. The task
     * must pass the cell to the storage before it returns.
     */
    void afterLeasesOn(Key key, Cell cell, Runnable write);

    /**
     * Notifies the Paxos acceptor of a write that bypasses the coordinator, such as one from repair. Call it before
     * writing the cell.
     *
     * @return the cell to write, with its {@link Cell#isUnsettled} flag for this replica
     */
    Cell beforeWrite(Key key, Cell cell);

    /**
     * Reports the storage's outcome of such a write, from which proposers learn whether a copy of their cell counts.
     *
     * @param written the result of {@link #beforeWrite}
     */
    void afterWrite(Key key, Cell written, Storage.WriteOutcome outcome);
}
