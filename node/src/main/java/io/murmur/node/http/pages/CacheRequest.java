package io.murmur.node.http.pages;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.kernel.CacheSettings;
import io.murmur.node.http.HttpRefusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Change of a cache as an operator posts it: {@code {"change": "create", "cache": "sessions", "ttl": "30m", "max-bytes": "2GiB"}}, with the settings that a
 * cache has in the configuration; likewise set, clear (with {@code prefix}) and drop. Pure.
 *
 * @param settings as {@code ttl=30m}
 * @param prefix of the keys to be cleared; null for all
 */
record CacheRequest(
        Change change,
        String cache,
        List<String> settings,
        @Nullable String prefix) {

    private static final String EXAMPLE = "{\"change\": \"create\", \"cache\": \"sessions\", \"ttl\": \"30m\"}";

    /** What is to be done with a cache. */
    enum Change {
        CREATE,
        SET,
        CLEAR,
        DROP
    }

    static CacheRequest read(String json) throws HttpRefusal {
        JsonNode asked;
        try {
            asked = StrictJson.read(json);
        } catch (JsonProcessingException e) {
            throw HttpRefusal.wrong("this is no JSON; a change of a cache is as " + EXAMPLE);
        }
        if (!asked.isObject()) {
            throw HttpRefusal.wrong("a change of a cache is an object, as " + EXAMPLE);
        }
        Change change = change(asked.path("change").asText());
        String cache = asked.path("cache").asText();
        if (!CacheSettings.isValidName(cache)) {
            throw HttpRefusal.wrong("\"cache\" is '" + cache + "': 1 to 64 of a-z A-Z 0-9 . _ - are needed");
        }
        List<String> settings = new ArrayList<>();
        String prefix = null;
        for (Map.Entry<String, JsonNode> field : asked.properties()) {
            String name = field.getKey();
            if (name.equals("change") || name.equals("cache")) {
                continue;
            }
            if (!field.getValue().isValueNode()) {
                throw HttpRefusal.wrong("\"" + name + "\" is a text or a number");
            }
            if (change == Change.CLEAR && name.equals("prefix")) {
                prefix = field.getValue().asText();
            } else if (change == Change.CREATE || change == Change.SET) {
                settings.add(name + "=" + field.getValue().asText());
            } else {
                throw HttpRefusal.wrong("'" + asked.path("change").asText() + "' takes no \"" + name + "\""
                        + (change == Change.CLEAR ? "; it takes prefix" : ""));
            }
        }
        return new CacheRequest(change, cache, settings, prefix);
    }

    private static Change change(String said) throws HttpRefusal {
        for (Change change : Change.values()) {
            if (change.name().toLowerCase(Locale.ROOT).equals(said)) {
                return change;
            }
        }
        throw HttpRefusal.wrong((said.isEmpty() ? "\"change\" is missing" : "'" + said + "' is no change of a cache")
                + "; there are create, set, clear and drop");
    }
}
