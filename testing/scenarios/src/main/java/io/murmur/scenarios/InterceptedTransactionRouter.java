package io.murmur.scenarios;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.transaction.TransactionRouter;
import io.murmur.quorum.write.WriteCoordinator;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.function.Consumer;

/** Applies a mutant to a shard's requests for tag records, and to the single-key steps and hints of transactions. */
record InterceptedTransactionRouter(TransactionRouter router, Mutation mutation) implements TransactionRouter {

    @Override
    @SuppressWarnings("unchecked") // A mutant replaces a step with one of the same result type.
    public <R> void submit(Key key, AtomicRequest<R> request, Consumer<CasOutcome<R>> callback) {
        if (request instanceof AtomicRequest.OneKey<R> it) {
            Key target = mutation.mutateStepKey(key, it.function());
            UpdateFunction<R> step = (UpdateFunction<R>) mutation.mutateStep(it.function());
            router.submit(
                    target,
                    new AtomicRequest.OneKey<>(
                            target, it.level(), it.sinceNanos(), it.deadlineNanos(), it.origin(), it.requester(), step),
                    callback);
        } else {
            router.submit(key, request, callback);
        }
    }

    @Override
    public void route(Key key, ClientRequest request, Consumer<ClientReply> callback) {
        mutation.mutateTagRouter(router).route(key, request, callback);
    }

    @Override
    public void storeHint(NodeId target, Key key, Cell cell) {
        if (mutation.hintsFinalValues()) {
            router.storeHint(target, key, cell);
        }
    }

    @Override
    public void runOnShard(Key key, Consumer<WriteCoordinator> task) {
        router.runOnShard(key, task);
    }

    @Override
    public void execute(Runnable task) {
        router.execute(task);
    }

    @Override
    public boolean isOnShardOf(Key key) {
        return router.isOnShardOf(key);
    }
}
