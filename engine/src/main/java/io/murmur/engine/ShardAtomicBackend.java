package io.murmur.engine;

import io.murmur.datatypes.page.AtomicBackend;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.QuorumShard;
import io.murmur.spi.Loop;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Runs the requests of the page store on the shards of their keys. Thread-safe. */
record ShardAtomicBackend(ShardRouter router, RingSource rings, Clock clock) implements AtomicBackend {

    @Override
    public Ring ring() {
        return rings.current();
    }

    @Override
    public Loop loopOf(Key key) {
        return router.shardOf(key).loop();
    }

    @Override
    public boolean wasIsolatedSince(long nanos) {
        return router.wasIsolatedSince(nanos);
    }

    @Override
    public boolean isFull(Key key) {
        return router.shardOf(key).quorum().isFull(key);
    }

    @Override
    public void call(Key key, ClientRequest request, WaitRecorder waits, Consumer<ClientReply> callback) {
        router.shardOf(key).run(waits, () -> {
            QuorumShard quorum = router.shardOf(key).quorum();
            quorum.coordinate(request, clock.monotonicNanos(), Requester.internal(waits), callback);
        });
    }

    @Override
    public <R> void step(
            Key key,
            Consistency level,
            long deadlineNanos,
            UpdateFunction<R> step,
            WaitRecorder waits,
            Consumer<CasOutcome<R>> callback) {
        AtomicRequest<R> request = new AtomicRequest.OneKey<>(
                key, level, clock.monotonicNanos(), deadlineNanos, null, Requester.internal(waits), step);
        router.shardOf(key).run(waits, () -> router.shardOf(key).quorum().submit(request, callback));
    }

    @Override
    public <R> void submit(AtomicRequest<R> request, Executor callerLoop, Consumer<CasOutcome<R>> callback) {
        EngineShard shard =
                request instanceof AtomicRequest.OneKey<R> one ? router.shardOf(one.key()) : router.transactionShard();
        shard.submit(request, callerLoop, callback);
    }
}
