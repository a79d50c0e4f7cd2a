package io.murmur.quorum.call;

import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.util.function.Consumer;

/** Lets a shard send requests for keys that may belong to another shard of its node. */
@FunctionalInterface
public interface RequestRouter {

    /**
     * Coordinates a request on the shard of {@code key}. Calls {@code callback} exactly once on the caller's thread,
     * possibly before returning.
     */
    void route(Key key, ClientRequest request, Consumer<ClientReply> callback);
}
