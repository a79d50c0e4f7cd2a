package io.murmur.scenarios.redis;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.backend.DataBackend;
import io.murmur.redis.backend.DataBackend.KeyPage;
import io.murmur.redis.backend.DataBackend.PartialCount;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Passes all calls to another backend. Mutants override single methods. */
public class ForwardingDataBackend implements DataBackend {

    private final DataBackend delegate;

    public ForwardingDataBackend(DataBackend delegate) {
        this.delegate = delegate;
    }

    @Override
    public Ring ring() {
        return delegate.ring();
    }

    @Override
    public void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> callback) {
        delegate.call(request, sinceNanos, requester, callerLoop, callback);
    }

    @Override
    public SnapshotRead startSnapshotRead(int keys, Requester client, long wallMillis) {
        return delegate.startSnapshotRead(keys, client, wallMillis);
    }

    @Override
    public void prefetch(List<Key> keys) {
        delegate.prefetch(keys);
    }

    @Override
    public void countRead(Key key, boolean isFound) {
        delegate.countRead(key, isFound);
    }

    @Override
    public AtomicExecutor newOperation(Executor callerLoop, WaitRecorder waits) {
        return delegate.newOperation(callerLoop, waits);
    }

    @Override
    public KeyWaiters waiters() {
        return delegate.waiters();
    }

    @Override
    public void listKeys(KeysCall call, Executor callerLoop, Consumer<KeyPage> onPage, Consumer<Failure> onFailure) {
        delegate.listKeys(call, callerLoop, onPage, onFailure);
    }

    @Override
    public void countKeys(
            CountCall call, Executor callerLoop, Consumer<PartialCount> onCount, Consumer<Failure> onFailure) {
        delegate.countKeys(call, callerLoop, onCount, onFailure);
    }

    @Override
    public CompletableFuture<Integer> countReplicasWithVersion(Key key, int replicas, Version version) {
        return delegate.countReplicasWithVersion(key, replicas, version);
    }

    @Override
    public MemoryQuota workingMemory() {
        return delegate.workingMemory();
    }
}
