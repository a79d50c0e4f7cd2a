package io.murmur.node.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the response to one request. Ignores a second response, and any response after the client has disconnected.
 * Thread-safe.
 */
public interface HttpResponder {

    void respond(Response response);

    /**
     * Sends the headers and returns a stream for the body, for example for server-sent events. A client that stops
     * reading is disconnected. At the stream limit, the client gets status 503 and the stream is closed.
     */
    ResponseStream stream(String contentType);

    default void json(Object body) {
        respond(Response.json(body));
    }

    default void error(HttpResponseStatus status, String message) {
        respond(Response.error(status, message));
    }

    /** Sends the response when the future completes, or status 500 if it fails. */
    void respondAsync(CompletableFuture<Response> response);
}
