package io.murmur.node.http.pages;

import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/** Calls that a page makes through its node, as a client would. They complete on the HTTP loop. */
final class PageCalls {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private PageCalls() {}

    /**
     * Returns the result for each key of a request, or one for all.
     *
     * @param request made of its deadline
     */
    static CompletableFuture<List<ClientReply.Result>> call(NodeView node, LongFunction<ClientRequest> request) {
        CompletableFuture<ClientReply> reply = new CompletableFuture<>();
        long now = node.clock().monotonicNanos();
        node.engine().call(request.apply(now + TIMEOUT.toNanos()), now, node.httpLoop(), reply::complete);
        return reply.thenApplyAsync(
                answer -> answer instanceof ClientReply.Many many
                        ? many.results()
                        : List.of(((ClientReply.One) answer).result()),
                node.httpLoop());
    }

    /** Reads keys at QUORUM. */
    static CompletableFuture<List<ClientReply.Result>> read(NodeView node, List<Key> keys) {
        return call(node, deadline -> new ClientRequest.GetAll(0, 0, deadline, keys, Level.QUORUM, false));
    }
}
