package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.murmur.node.http.HttpStatusException;

/** Parses JSON request bodies. Rejects duplicate fields and trailing content. */
final class StrictJson {

    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private StrictJson() {}

    static JsonNode read(String text) throws JsonProcessingException {
        return JSON.readTree(text);
    }

    /**
     * Parses a body that must be an object.
     *
     * @param example completes the error message, as in <code>such as {}</code>
     */
    static JsonNode readObject(String text, String example) throws HttpStatusException {
        JsonNode body;
        try {
            body = read(text);
        } catch (JsonProcessingException e) {
            throw HttpStatusException.badRequest("invalid JSON; expected an object " + example);
        }
        if (!body.isObject()) {
            throw HttpStatusException.badRequest("expected a JSON object " + example);
        }
        return body;
    }
}
