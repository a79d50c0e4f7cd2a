package io.murmur.datatypes.page;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.Loop;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The cluster operations that a {@link PageStore} uses. Thread-safe. Times are on the monotonic clock. */
public interface AtomicBackend {
    /** Returns this node's current ring. */
    Ring ring();

    /** Returns the event loop of a key's shard. */
    Loop loopOf(Key key);

    /** Returns whether this node was cut off from most peers after a time on the monotonic clock. */
    boolean wasIsolatedSince(long nanos);

    /** Returns whether the key's cache rejects growth. */
    boolean isFull(Key key);

    /** Runs an internal request whose keys are all in the slot of {@code key}. The callback runs on any event loop. */
    void call(Key key, ClientRequest request, WaitRecorder waits, Consumer<ClientReply> callback);

    /** Runs an internal atomic operation. The callback runs on any event loop. */
    <R> void step(
            Key key,
            Consistency level,
            long deadlineNanos,
            UpdateFunction<R> step,
            WaitRecorder waits,
            Consumer<CasOutcome<R>> callback);

    /** Runs a client's request. The callback runs on {@code callerLoop}. */
    <R> void submit(AtomicRequest<R> request, Executor callerLoop, Consumer<CasOutcome<R>> callback);
}
