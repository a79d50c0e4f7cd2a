package io.murmur.node.http.endpoints;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.Requester;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * Runs client requests through the local node on behalf of HTTP endpoints. The futures complete on the HTTP event loop.
 */
final class EndpointCalls {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private EndpointCalls() {}

    /**
     * Runs a request, and returns one result per key or a single result for the whole request.
     *
     * @param request creates the request from its deadline in nanoseconds
     */
    static CompletableFuture<List<ClientReply.Result>> call(NodeView node, LongFunction<ClientRequest> request) {
        CompletableFuture<ClientReply> reply = new CompletableFuture<>();
        long now = node.clock().monotonicNanos();
        node.engine()
                .callWithWholeStrings(
                        request.apply(now + TIMEOUT.toNanos()),
                        now,
                        Requester.UNKNOWN,
                        node.httpLoop(),
                        reply::complete);
        return reply.thenApplyAsync(
                received -> received instanceof ClientReply.Many many
                        ? many.results()
                        : List.of(((ClientReply.One) received).result()),
                node.httpLoop());
    }

    /** Reads keys at QUORUM. */
    static CompletableFuture<List<ClientReply.Result>> read(NodeView node, List<Key> keys) {
        return call(node, deadline -> new ClientRequest.GetAll(0, 0, deadline, keys, Consistency.QUORUM, false));
    }
}
