package io.murmur.quorum;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.transaction.TransactionRouter;
import io.murmur.quorum.write.WriteCoordinator;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.function.Consumer;

/** The transaction router of a node with one shard and one thread. */
record SingleShardRouter(QuorumShard shard, QuorumEnvironment environment) implements TransactionRouter {

    @Override
    public <R> void submit(Key key, AtomicRequest<R> request, Consumer<CasOutcome<R>> callback) {
        shard.run(request, callback);
    }

    @Override
    public void route(Key key, ClientRequest request, Consumer<ClientReply> callback) {
        shard.coordinate(request, callback);
    }

    @Override
    public void storeHint(NodeId target, Key key, Cell cell) {
        shard.storeHint(target, key, cell);
    }

    @Override
    public void runOnShard(Key key, Consumer<WriteCoordinator> task) {
        task.accept(shard.writes());
    }

    @Override
    public void execute(Runnable task) {
        environment.timers().after(Duration.ZERO, task);
    }

    @Override
    public boolean isOnShardOf(Key key) {
        return true;
    }
}
