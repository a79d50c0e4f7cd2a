package io.murmur.redis.backend;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.scan.CountCall;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the cluster's keys, with this node as the coordinator.
 *
 * <p>All methods are thread-safe and do not block. An executor parameter is the caller's event loop, on which the
 * callback runs. {@code sinceNanos} and {@code deadlineNanos} are readings of {@link System#nanoTime}: when the request
 * began, and when it times out.
 */
public interface DataBackend {

    /** Returns the newest ring that this node knows. Called only while the node is ready for clients. */
    Ring ring();

    /** Executes a read, a plain write or a clear. */
    void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> callback);

    /** Starts an atomic read of a number of keys. The result is the requester to pass to {@link #call}. */
    SnapshotRead startSnapshotRead(int keys, Requester client, long wallMillis);

    /** Hints that these keys are about to be read, so that they can be loaded into the CPU's caches. */
    void prefetch(List<Key> keys);

    /** Counts a hit or miss that no read request has counted, for statistics and eviction. */
    void countRead(Key key, boolean isFound);

    /** Returns a new operation, through which one command changes keys atomically and reads large collections. */
    AtomicExecutor newOperation(Executor callerLoop, WaitRecorder waits);

    /** Returns the queues in which commands wait for a key to change. */
    KeyWaiters waiters();

    /** Lists one page of the keys that hold a value, in key order. Exactly one of the callbacks runs. */
    void listKeys(KeysCall call, Executor callerLoop, Consumer<KeyPage> onPage, Consumer<Failure> onFailure);

    /** Counts keys, and runs one callback on {@code callerLoop}. */
    void countKeys(CountCall call, Executor callerLoop, Consumer<PartialCount> onCount, Consumer<Failure> onFailure);

    /** Counts the replicas of a key that hold this version or a later one. */
    CompletableFuture<Integer> countReplicasWithVersion(Key key, int replicas, Version version);

    /**
     * A page of keys.
     *
     * @param keys may be empty even though more pages follow
     * @param rest the slots that remain to be listed; empty if this is the last page
     * @param last the key to continue after, or null to start at the first of these slots
     */
    record KeyPage(List<Key> keys, SlotSet rest, @Nullable Key last) {}

    /** The number of keys in the requested slots except {@code uncounted}, whose keys the caller must list. */
    record PartialCount(long keys, SlotSet uncounted) {}

    /** Returns the quota for what the running commands of this node hold. */
    MemoryQuota workingMemory();
}
