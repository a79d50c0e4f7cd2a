package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.quorum.call.RequestRouter;
import io.murmur.quorum.write.ClearRouter;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import java.util.function.Consumer;

/** Connects a shard to the other threads of its node, for plain requests, clears and transactions. */
public interface TransactionRouter extends RequestRouter, ClearRouter {

    /** Runs a request on the shard of {@code key}. Calls back once on this shard, possibly synchronously. */
    <R> void submit(Key key, AtomicRequest<R> request, Consumer<CasOutcome<R>> callback);

    /** Stores a hint on the shard of its key. */
    void storeHint(NodeId target, Key key, Cell cell);

    /** Returns whether the key belongs to this shard, and the caller is on this shard's thread. Thread-safe. */
    boolean isOnShardOf(Key key);
}
