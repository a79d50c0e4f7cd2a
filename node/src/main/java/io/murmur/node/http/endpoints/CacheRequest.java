package io.murmur.node.http.endpoints;

import static io.murmur.node.http.HttpStatusException.checkRequest;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.model.CacheSettings;
import io.murmur.node.http.HttpStatusException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parsed body of {@code POST /caches/changes}, such as {@code {"change": "create", "cache": "sessions", "ttl":
 * "30m"}}. Create and set accept the cache settings of the configuration file; clear accepts {@code prefix}.
 *
 * @param settings settings in the form {@code ttl=30m}
 * @param prefix prefix of the keys to clear, or null for all keys
 */
record CacheRequest(
        Change change,
        String cache,
        List<String> settings,
        @Nullable String prefix) {

    private static final String EXAMPLE = "{\"change\": \"create\", \"cache\": \"sessions\", \"ttl\": \"30m\"}";

    /** The operation to perform on the cache. */
    enum Change {
        CREATE,
        SET,
        CLEAR,
        DROP
    }

    static CacheRequest read(String json) throws HttpStatusException {
        JsonNode body = StrictJson.readObject(json, "such as " + EXAMPLE);
        Change change = change(text(body, "change"));
        String cache = text(body, "cache");
        checkRequest(
                CacheSettings.isValidName(cache),
                "\"cache\" is '" + cache + "': expected 1 to 64 characters from a-z A-Z 0-9 . _ -");
        List<String> settings = new ArrayList<>();
        String prefix = null;
        for (Map.Entry<String, JsonNode> field : body.properties()) {
            String name = field.getKey();
            if (name.equals("change") || name.equals("cache")) {
                continue;
            }
            if (change == Change.CLEAR && name.equals("prefix")) {
                prefix = text(body, name);
                checkRequest(!prefix.isEmpty(), "the prefix is empty; to delete all keys, omit it");
            } else if (change == Change.CREATE || change == Change.SET) {
                settings.add(name + "=" + setting(name, field.getValue()));
            } else {
                throw HttpStatusException.badRequest("'" + body.path("change").asText() + "' takes no \"" + name + "\""
                        + (change == Change.CLEAR ? "; it takes prefix" : ""));
            }
        }
        return new CacheRequest(change, cache, settings, prefix);
    }

    /** Returns the text of a field; empty when the field is missing. */
    private static String text(JsonNode body, String name) throws HttpStatusException {
        JsonNode value = body.path(name);
        if (!value.isTextual() && !value.isMissingNode()) {
            throw HttpStatusException.badRequest("\"" + name + "\" is " + value + ": expected a string");
        }
        return value.asText();
    }

    private static String setting(String name, JsonNode value) throws HttpStatusException {
        if (!value.isTextual() && !value.isIntegralNumber()) {
            throw HttpStatusException.badRequest("\"" + name + "\" is " + value
                    + ": expected a string or an integer; \"none\" removes a TTL or a limit");
        }
        return value.asText();
    }

    private static Change change(String name) throws HttpStatusException {
        for (Change change : Change.values()) {
            if (change.name().toLowerCase(Locale.ROOT).equals(name)) {
                return change;
            }
        }
        throw HttpStatusException.badRequest(
                (name.isEmpty() ? "\"change\" is missing" : "'" + name + "' is not a valid change")
                        + "; expected create, set, clear or drop");
    }
}
