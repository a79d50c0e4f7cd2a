package io.murmur.node.redis;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.engine.Engine;
import io.murmur.engine.ReplicaInspector;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.node.control.GuardedClear;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.quorum.read.CountOutcome;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.redis.backend.DataBackend;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Passes the Redis server's reads and writes to the engine. */
public final class DataAdapter implements DataBackend {

    private final Engine engine;

    public DataAdapter(Engine engine) {
        this.engine = engine;
    }

    @Override
    public Ring ring() {
        return Objects.requireNonNull(engine.ring());
    }

    @Override
    public void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> callback) {
        if (request instanceof ClientRequest.Clear clear) {
            GuardedClear.call(engine, clear, sinceNanos, requester, callerLoop, callback);
        } else {
            engine.call(request, sinceNanos, requester, callerLoop, callback);
        }
    }

    @Override
    public SnapshotRead startSnapshotRead(int keys, Requester client, long wallMillis) {
        return engine.startSnapshotRead(keys, client, wallMillis);
    }

    @Override
    public void prefetch(List<Key> keys) {
        engine.prefetch(keys);
    }

    @Override
    public void countRead(Key key, boolean isFound) {
        engine.countRead(key, isFound);
    }

    @Override
    public AtomicExecutor newOperation(Executor callerLoop, WaitRecorder waits) {
        return engine.pages().newOperation(callerLoop, waits);
    }

    @Override
    public KeyWaiters waiters() {
        return engine.waiters();
    }

    @Override
    public void listKeys(KeysCall call, Executor callerLoop, Consumer<KeyPage> onPage, Consumer<Failure> onFailure) {
        engine.keys(call, callerLoop, outcome -> {
            switch (outcome) {
                case KeysOutcome.ListedKeys page -> onPage.accept(new KeyPage(page.live(), page.rest(), page.last()));
                case KeysOutcome.Failed failed -> onFailure.accept(failed.failure());
            }
        });
    }

    @Override
    public void countKeys(
            CountCall call, Executor callerLoop, Consumer<PartialCount> onCount, Consumer<Failure> onFailure) {
        engine.countKeys(call, callerLoop, outcome -> {
            switch (outcome) {
                case CountOutcome.Counted counted -> onCount.accept(new PartialCount(counted.keys(), SlotSet.NONE));
                case CountOutcome.Failed failed -> onFailure.accept(failed.failure());
            }
        });
    }

    @Override
    public CompletableFuture<Integer> countReplicasWithVersion(Key key, int replicas, Version version) {
        CompletableFuture<Integer> counted = new CompletableFuture<>();
        engine.inspectReplicas(
                key,
                replicas,
                result -> counted.complete((int) result.copies().stream()
                        .filter(copy -> !copy.isNext() && holds(copy.response(), version))
                        .count()));
        return counted;
    }

    private static boolean holds(ReplicaInspector.Response response, Version version) {
        return response instanceof ReplicaInspector.Response.Stored holds
                && holds.cell() != null
                && holds.cell().version().compareTo(version) >= 0;
    }

    @Override
    public MemoryQuota workingMemory() {
        return engine.pages().workingMemory();
    }
}
