package io.murmur.engine;

import io.murmur.cluster.Loop;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.datatypes.page.AtomicBackend;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the requests of the page store on the shards of their keys. Thread-safe. */
record ShardAtomicBackend(ShardRouter router) implements AtomicBackend {
    @Override
    public Loop loopOf(Key key) {
        return router.shardOf(key).loop();
    }

    @Override
    public boolean isFull(Key key) {
        return router.shardOf(key).quorum().isFull(key.cache());
    }

    @Override
    public void call(Key key, ClientRequest request, Consumer<ClientReply> callback) {
        loopOf(key).run(() -> router.shardOf(key).quorum().coordinate(request, callback));
    }

    @Override
    public <R> void step(
            Key key, Consistency level, long deadlineNanos, UpdateFunction<R> step, Consumer<CasOutcome<R>> callback) {
        loopOf(key)
                .run(() ->
                        router.shardOf(key).quorum().localRouter().update(key, level, deadlineNanos, step, callback));
    }

    @Override
    public <R> void update(
            Key key,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            @Nullable IdempotencyKey origin,
            UpdateFunction<R> function,
            Executor callerLoop,
            Consumer<CasOutcome<R>> callback) {
        if (origin == null) {
            router.shardOf(key).update(key, level, sinceNanos, deadlineNanos, function, callerLoop, callback);
        } else {
            router.shardOf(key)
                    .updateOnce(key, level, sinceNanos, deadlineNanos, origin, function, callerLoop, callback);
        }
    }

    @Override
    public <R> void transact(
            List<Key> keys,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            TransactionFunction<R> function,
            Executor callerLoop,
            Consumer<CasOutcome<R>> callback) {
        router.shardOf(keys.getFirst())
                .transact(keys, level, sinceNanos, deadlineNanos, function, callerLoop, callback);
    }
}
