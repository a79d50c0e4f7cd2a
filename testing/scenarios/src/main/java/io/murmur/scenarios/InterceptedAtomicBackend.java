package io.murmur.scenarios;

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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies a mutant to the requests of a page store, and lets tests delay them.
 *
 * @param gate receives each internal request or step, and the task that sends it
 */
record InterceptedAtomicBackend(AtomicBackend cluster, Mutant mutant, BiConsumer<Object, Runnable> gate)
        implements AtomicBackend {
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
            Key key, Consistency level, long deadlineNanos, UpdateFunction<R> step, Consumer<CasOutcome<R>> callback) {
        gate.accept(
                step,
                () -> cluster.step(
                        key,
                        mutant.mutatePageStepLevel(level),
                        deadlineNanos,
                        (UpdateFunction<R>) mutant.mutateStep(step),
                        callback));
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
        cluster.update(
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
    public <R> void transact(
            List<Key> keys,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            TransactionFunction<R> function,
            Executor callerLoop,
            Consumer<CasOutcome<R>> callback) {
        cluster.transact(
                keys, level, sinceNanos, deadlineNanos, mutant.mutateTransaction(keys, function), callerLoop, callback);
    }
}
