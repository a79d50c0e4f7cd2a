package io.murmur.node.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.base.Suppliers;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * A complete HTTP response. The body is not copied and must not be modified.
 *
 * @param headers headers other than Content-Type and Content-Length
 */
public record Response(HttpResponseStatus status, String contentType, byte[] body, Map<String, String> headers) {

    /** Created lazily, because initializing Jackson would take an eighth of the node's startup time. */
    private static final Supplier<ObjectWriter> JSON =
            Suppliers.memoize(() -> new ObjectMapper().writerWithDefaultPrettyPrinter());

    public static Response json(JsonNode body) {
        return json(HttpResponseStatus.OK, body);
    }

    public static Response json(HttpResponseStatus status, JsonNode body) {
        try {
            return of(status, "application/json", JSON.get().writeValueAsString(body) + "\n");
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot serialize the response as JSON", e);
        }
    }

    /** Creates an error response with the standard body {@code {"error": "..."}}. */
    public static Response error(HttpResponseStatus status, String message) {
        return json(status, JsonNodeFactory.instance.objectNode().put("error", message));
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
