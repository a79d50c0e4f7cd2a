package io.murmur.node.http.endpoints;

import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.ResponseStream;
import io.murmur.node.http.Routes;
import io.murmur.protocol.ChangePosition;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Serves {@code /changes/{cache}}: a cache's change feed as server-sent events. */
final class FeedEndpoints implements HttpEndpointGroup {

    /**
     * Maximum number of concurrent HTTP change-feed consumers. Each slow consumer keeps one batch of values in memory.
     */
    private static final int MAX_CONSUMERS = 8;

    private final NodeView node;
    private int consumers;

    FeedEndpoints(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        routes.getValues("/changes/{cache}", this::subscribe, "after");
    }

    private void subscribe(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        String cache =
                RepairRequest.cache(node.caches(), request.variable("cache")).name();
        ChangePosition position = position(
                request.headers().get("Last-Event-ID", request.parameters().getOrDefault("after", "now")));
        if (consumers == MAX_CONSUMERS) {
            throw new HttpStatusException(
                    HttpResponseStatus.TOO_MANY_REQUESTS,
                    MAX_CONSUMERS
                            + " HTTP change-feed consumers are already connected;"
                            + " use another node or ./murmur changes");
        }
        ResponseStream stream = responder.stream("text/event-stream");
        consumers++;
        stream.onClose(() -> consumers--);
        new FeedEvents(node, cache, position, stream).poll();
    }

    private static ChangePosition position(String text) throws HttpStatusException {
        try {
            return switch (text) {
                case "now" -> ChangePosition.NOW;
                case "start" -> ChangePosition.START;
                default -> ChangePosition.parse(text);
            };
        } catch (IllegalArgumentException e) {
            throw HttpStatusException.badRequest(
                    "'" + text + "' is not a valid feed position: expected now, start or an event id");
        }
    }
}
