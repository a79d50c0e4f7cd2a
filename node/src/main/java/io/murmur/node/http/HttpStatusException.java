package io.murmur.node.http;

import io.netty.handler.codec.http.HttpResponseStatus;

/** Thrown by an endpoint to reject a request with an HTTP status and an error message. */
public final class HttpStatusException extends Exception {

    private final transient HttpResponseStatus status;

    public HttpStatusException(HttpResponseStatus status, String message) {
        super(message);
        this.status = status;
    }

    /** Creates a 400 error for an invalid parameter, path variable or body. */
    public static HttpStatusException badRequest(String message) {
        return new HttpStatusException(HttpResponseStatus.BAD_REQUEST, message);
    }

    /** Rejects the request with a 400 error unless it is valid. */
    public static void checkRequest(boolean isValid, String message) throws HttpStatusException {
        if (!isValid) {
            throw badRequest(message);
        }
    }

    /** Creates a 404 error for a resource that does not exist. */
    public static HttpStatusException notFound(String message) {
        return new HttpStatusException(HttpResponseStatus.NOT_FOUND, message);
    }

    /** Creates a 503 error for a request that may succeed later. */
    public static HttpStatusException unavailable(String message) {
        return new HttpStatusException(HttpResponseStatus.SERVICE_UNAVAILABLE, message);
    }

    public Response response() {
        return Response.error(status, String.valueOf(getMessage()));
    }
}
