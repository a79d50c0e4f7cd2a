package io.murmur.node.http;

/** Handles the HTTP requests of one route. */
@FunctionalInterface
public interface HttpEndpoint {

    /**
     * Handles a request on the HTTP event loop. Must not block; read the state of other threads asynchronously.
     *
     * @param responder must be completed once, on any thread, within the response timeout
     * @throws HttpStatusException to send an error response
     */
    void serve(EndpointRequest request, HttpResponder responder) throws HttpStatusException;
}
