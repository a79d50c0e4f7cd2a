package io.murmur.node.http.pages;

import io.murmur.node.http.AnswerStream;
import io.murmur.node.http.HttpAnswer;
import io.murmur.node.http.HttpRefusal;
import io.murmur.node.http.PageRequest;
import io.murmur.node.http.Pages;
import io.murmur.node.http.Routes;
import io.murmur.protocol.ChangePosition;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Page with the changes to a cache, as server-sent events. */
final class FeedPages implements Pages {

    /** Each holds the values of one read while its reader is slow. */
    private static final int MAX_FOLLOWERS = 8;

    private final NodeView node;
    private int followers;

    FeedPages(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        routes.getValues("/changes/{cache}", this::follow, "after");
    }

    private void follow(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        String cache =
                RepairRequest.cache(node.caches(), request.variable("cache")).name();
        ChangePosition position = position(
                request.headers().get("Last-Event-ID", request.parameters().getOrDefault("after", "now")));
        if (followers == MAX_FOLLOWERS) {
            throw new HttpRefusal(
                    HttpResponseStatus.TOO_MANY_REQUESTS,
                    MAX_FOLLOWERS
                            + " follow changes over HTTP at this node; ask another node, or use ./murmur changes");
        }
        AnswerStream stream = answer.stream("text/event-stream");
        followers++;
        stream.onClose(() -> followers--);
        new FeedEvents(node, cache, position, stream).ask();
    }

    private static ChangePosition position(String text) throws HttpRefusal {
        try {
            return switch (text) {
                case "now" -> ChangePosition.NOW;
                case "start" -> ChangePosition.START;
                default -> ChangePosition.parse(text);
            };
        } catch (IllegalArgumentException e) {
            throw HttpRefusal.wrong("'" + text + "' is no place in the changes: say now, start, or the id of an event");
        }
    }
}
