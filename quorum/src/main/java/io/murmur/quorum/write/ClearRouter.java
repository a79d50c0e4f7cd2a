package io.murmur.quorum.write;

import io.murmur.model.Key;
import java.util.function.Consumer;

/** Lets the shard that coordinates a clear use the other shards of its node. */
public interface ClearRouter {

    /** Runs a task on the shard of {@code key}, possibly before returning. */
    void runOnShard(Key key, Consumer<WriteCoordinator> task);

    /** Runs a task on this shard, after the current one. Thread-safe. */
    void execute(Runnable task);
}
