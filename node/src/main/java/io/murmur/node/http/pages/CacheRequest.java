package io.murmur.node.http.pages;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.model.CacheSettings;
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
        Change change = change(text(asked, "change"));
        String cache = text(asked, "cache");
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
            if (change == Change.CLEAR && name.equals("prefix")) {
                prefix = text(asked, name);
            } else if (change == Change.CREATE || change == Change.SET) {
                settings.add(name + "=" + setting(name, field.getValue()));
            } else {
                throw HttpRefusal.wrong("'" + asked.path("change").asText() + "' takes no \"" + name + "\""
                        + (change == Change.CLEAR ? "; it takes prefix" : ""));
            }
        }
        return new CacheRequest(change, cache, settings, prefix);
    }

    /** Returns the text of a field; empty when the field is missing. */
    private static String text(JsonNode asked, String name) throws HttpRefusal {
        JsonNode value = asked.path(name);
        if (!value.isTextual() && !value.isMissingNode()) {
            throw HttpRefusal.wrong("\"" + name + "\" is " + value + ": a text in quotes is needed");
        }
        return value.asText();
    }

    private static String setting(String name, JsonNode value) throws HttpRefusal {
        if (!value.isTextual() && !value.isIntegralNumber()) {
            throw HttpRefusal.wrong("\"" + name + "\" is " + value
                    + ": a text or a whole number is needed; \"none\" takes a time to live or a bound away");
        }
        return value.asText();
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
