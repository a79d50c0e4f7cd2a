package io.murmur.engine;

import io.murmur.cluster.Loop;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.datatypes.store.PageCluster;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Origin;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the requests of the page store on the shards of their keys. Thread-safe. */
record ShardPageCluster(ShardRouter router, RingSource rings) implements PageCluster {
    @Override
    public int version() {
        return rings.current().version();
    }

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
            Key key, Level level, long deadlineNanos, ChangeFunction<R> step, Consumer<CasOutcome<R>> callback) {
        loopOf(key)
                .run(() ->
                        router.shardOf(key).quorum().localRouter().change(key, level, deadlineNanos, step, callback));
    }

    @Override
    public <R> void change(
            Key key,
            Level level,
            long sinceNanos,
            long deadlineNanos,
            @Nullable Origin origin,
            ChangeFunction<R> function,
            Executor callerLoop,
            Consumer<CasOutcome<R>> callback) {
        if (origin == null) {
            router.shardOf(key).change(key, level, sinceNanos, deadlineNanos, function, callerLoop, callback);
        } else {
            router.shardOf(key)
                    .changeOnce(key, level, sinceNanos, deadlineNanos, origin, function, callerLoop, callback);
        }
    }

    @Override
    public <R> void changeAll(
            List<Key> keys,
            Level level,
            long sinceNanos,
            long deadlineNanos,
            TransactionFunction<R> function,
            Executor callerLoop,
            Consumer<CasOutcome<R>> callback) {
        router.shardOf(keys.getFirst())
                .changeAll(keys, level, sinceNanos, deadlineNanos, function, callerLoop, callback);
    }
}
