package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import java.util.List;
import java.util.function.Consumer;

/**
 * Connects a shard's transactions to the other shards of its node. Each method calls {@code callback} exactly once on
 * the caller's thread, possibly before returning. Times are on the monotonic clock.
 */
public interface TransactionRouter {

    /** Runs an atomic operation on the shard of {@code key}. */
    <R> void update(
            Key key, Consistency level, long deadlineNanos, UpdateFunction<R> step, Consumer<CasOutcome<R>> callback);

    /** Passes a request to the shard that coordinates all cross-slot transactions of the node. */
    <R> void transactAcrossSlots(
            List<Key> keys,
            Consistency level,
            long deadlineNanos,
            TransactionFunction<R> change,
            Consumer<CasOutcome<R>> callback);
}
