package io.murmur.scenarios;

import io.murmur.cluster.Loop;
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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies a mutant to the requests of a page store, and lets tests delay them.
 *
 * @param gate receives each internal request or step, and the task that sends it
 */
record InterceptedPageCluster(PageCluster cluster, Mutant mutant, BiConsumer<Object, Runnable> gate)
        implements PageCluster {
    @Override
    public int version() {
        return cluster.version();
    }

    @Override
    public Loop loopOf(Key key) {
        return cluster.loopOf(key);
    }

    @Override
    public boolean isFull(Key key) {
        return cluster.isFull(key);
    }

    @Override
    public void call(Key key, ClientRequest request, Consumer<ClientReply> callback) {
        gate.accept(request, () -> cluster.call(key, mutant.mutatePageRequest(request), callback));
    }

    @Override
    @SuppressWarnings("unchecked") // A mutant replaces a step with one of the same result type.
    public <R> void step(
            Key key, Level level, long deadlineNanos, ChangeFunction<R> step, Consumer<CasOutcome<R>> callback) {
        gate.accept(
                step,
                () -> cluster.step(
                        key,
                        mutant.mutatePageStepLevel(level),
                        deadlineNanos,
                        (ChangeFunction<R>) mutant.mutateStep(step),
                        callback));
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
        cluster.change(
                key,
                level,
                sinceNanos,
                deadlineNanos,
                origin,
                mutant.mutatePagedChange(function),
                callerLoop,
                callback);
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
        cluster.changeAll(
                keys, level, sinceNanos, deadlineNanos, mutant.mutateTransaction(keys, function), callerLoop, callback);
    }
}
