package io.murmur.node.http;

import io.murmur.node.http.api.ApiJson;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A complete HTTP response. The body is not copied and must not be modified.
 *
 * @param headers headers other than Content-Type and Content-Length
 */
public record Response(HttpResponseStatus status, String contentType, byte[] body, Map<String, String> headers) {

    /** Creates a 200 response from a record, a map or a tree. */
    public static Response json(Object body) {
        return json(HttpResponseStatus.OK, body);
    }

    public static Response json(HttpResponseStatus status, Object body) {
        return of(status, "application/json", ApiJson.format(body) + "\n");
    }

    /** Creates an error response with the standard body {@code {"error": "..."}}. */
    public static Response error(HttpResponseStatus status, String message) {
        return json(status, Map.of("error", message));
    }

    /** Creates a 200 response with a UTF-8 body. */
    public static Response text(String contentType, String body) {
        return of(HttpResponseStatus.OK, contentType, body);
    }

    public static Response bytes(String contentType, byte[] body) {
        return new Response(HttpResponseStatus.OK, contentType, body, Map.of());
    }

    private static Response of(HttpResponseStatus status, String contentType, String body) {
        return new Response(status, contentType, body.getBytes(StandardCharsets.UTF_8), Map.of());
    }

    /** Returns a copy with an additional header. */
    public Response withHeader(String header, String value) {
        Map<String, String> all = new LinkedHashMap<>(headers);
        all.put(header, value);
        return new Response(status, contentType, body, all);
    }
}
