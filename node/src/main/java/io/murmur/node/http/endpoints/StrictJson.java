package io.murmur.node.http.endpoints;

import static io.murmur.node.http.HttpStatusException.checkRequest;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.murmur.node.http.HttpStatusException;
import java.util.List;
import java.util.Map;

/** Parses JSON request bodies. Rejects duplicate fields and trailing content. */
final class StrictJson {

    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private StrictJson() {}

    /**
     * Parses a body that must be an object.
     *
     * @param example completes the error message, as in <code>such as {}</code>
     */
    static JsonNode readObject(String text, String example) throws HttpStatusException {
        JsonNode body;
        try {
            body = JSON.readTree(text);
        } catch (JsonProcessingException e) {
            JsonLocation at = e.getLocation();
            String where = at == null ? "" : ", at line " + at.getLineNr() + ", column " + at.getColumnNr();
            throw HttpStatusException.badRequest("invalid JSON" + where + "; expected an object " + example);
        }
        checkRequest(body.isObject(), "expected a JSON object " + example);
        return body;
    }

    /**
     * Rejects a body that has any other field, since that may be a typo.
     *
     * @param request names the request in the error message
     */
    static void allowFields(JsonNode body, String request, String... fields) throws HttpStatusException {
        for (Map.Entry<String, JsonNode> field : body.properties()) {
            if (!List.of(fields).contains(field.getKey())) {
                String allowed = String.join(", ", fields).replaceFirst(", (\\w+)$", " and $1");
                throw HttpStatusException.badRequest(request + " takes no \"" + field.getKey() + "\""
                        + (allowed.isEmpty() ? "" : "; it takes " + allowed));
            }
        }
    }
}
