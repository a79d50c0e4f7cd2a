package io.murmur.simulation;

import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends the requests of a simulated client process, and decides about their ids, routing and retries. */
public interface ClientLibrary {

    /**
     * Runs a request with a timeout of {@link ClusterScenario#CLIENT_TIMEOUT}.
     *
     * @param node the suggested coordinator. A request at a local level stays in its region
     */
    void call(NodeId node, RequestFactory request, Consumer<Outcome> callback);

    /** Creates the request of each attempt. */
    interface RequestFactory {
        ClientRequest create(long id, long epoch, long deadlineNanos, @Nullable IdempotencyKey origin);
    }

    /** Creates the library of one client process. */
    interface Factory {
        ClientLibrary create(World world, ClientProcess process);
    }

    /**
     * The end of a request.
     *
     * @param reply the final reply, or null if there was none
     * @param hasUnknownAttempt whether an attempt may have taken effect, whatever the reply says
     */
    record Outcome(@Nullable ClientReply reply, boolean hasUnknownAttempt) {

        /** Returns the effect of a request that ended with the given failure, or with null for no reply. */
        Failure.Effect effectOf(@Nullable Failure failure) {
            return hasUnknownAttempt
                    ? Failure.Effect.UNKNOWN
                    : failure == null ? Failure.Effect.NONE : failure.effect();
        }
    }

    /** Returns a library that sends each request once and without an id, as a Redis client does. */
    static ClientLibrary withoutRetries(World world, ClientProcess process) {
        return (node, request, callback) -> process.send(
                node,
                ClusterScenario.CLIENT_TIMEOUT,
                (id, deadline) -> request.create(id, world.ringEpoch(), deadline, null),
                reply -> callback.accept(new Outcome(reply, reply == null)));
    }
}
