package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.Locale;

/** Table of one cache's settings, and how it is used. */
final class CacheTable {

    private CacheTable() {}

    /** @param cache as the node's page has it */
    static void print(JsonNode cache, PrintWriter out) {
        TextTable table = new TextTable("cache", cache.path("name").asText());
        table.row("replicas", cache.path("replicas").asText());
        table.row("read level", cache.path("read").asText());
        table.row("write level", cache.path("write").asText());
        table.row("durability", cache.path("durability").asText());
        JsonNode seconds = cache.path("timeToLiveSeconds");
        table.row("time to live", seconds.isNumber() ? seconds.asText() + " s" : "-");
        String events = cache.path("events").asText();
        table.row("events", events.isEmpty() ? "-" : events);
        table.row("max bytes", bound(cache, "maxBytes"));
        table.row("max entries", bound(cache, "maxEntries"));
        if (cache.has("eviction")) {
            table.row("eviction", cache.path("eviction").asText());
            table.row("bytes here", TextTable.bytes(cache.path("bytes").asLong()));
            table.row("entries here", cache.path("entries").asText());
            table.row("full", percent(full(cache)));
            table.row("evicted here", cache.path("evicted").asText());
            JsonNode age = cache.path("evictedAgeSeconds");
            table.row("age of those", age.isNumber() ? age.asLong() + " s" : "-");
        }
        long hits = cache.path("hits").asLong();
        long reads = hits + cache.path("misses").asLong();
        table.row("reads here", Long.toString(reads));
        table.row("hits", reads == 0 ? "-" : percent((double) hits / reads));
        table.row("hits with half", forecast(cache, "hitRatioWithHalf"));
        table.row("hits with twice", forecast(cache, "hitRatioWithTwice"));
        addFollowers(cache, table);
        table.print(out);
        out.flush();
    }

    private static void addFollowers(JsonNode cache, TextTable table) {
        if (cache.has("followersUnknown")) {
            table.row("groups", "unknown: " + cache.path("followersUnknown").asText());
        }
        for (JsonNode group : cache.path("groups")) {
            JsonNode behind = group.path("behindSeconds");
            table.row(
                    "group " + group.path("name").asText(),
                    (behind.isNumber() ? behind.asLong() + " s behind" : "not through all entries yet") + ", members: "
                            + group.path("members"));
        }
        cache.path("setAside")
                .forEach(one -> table.row("set aside", one.path("key") + ", tries: " + one.path("tries")));
    }

    private static String bound(JsonNode cache, String name) {
        JsonNode bound = cache.path(name);
        return !bound.isNumber() ? "-" : name.equals("maxBytes") ? TextTable.bytes(bound.asLong()) : bound.asText();
    }

    /** Returns how much a cache takes of its budget, or of the node's if that is more; 0 without either. */
    static double full(JsonNode cache) {
        double ofBytes = Math.max(share(cache, "bytes", "maxBytes"), share(cache, "bytes", "nodeMaxBytes"));
        return Math.max(share(cache, "entries", "maxEntries"), ofBytes);
    }

    private static double share(JsonNode cache, String used, String most) {
        return cache.path(most).asLong() == 0
                ? 0
                : cache.path(used).asDouble() / cache.path(most).asLong();
    }

    static String forecast(JsonNode cache, String name) {
        return cache.has(name) ? percent(cache.path(name).asDouble()) : "-";
    }

    static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f %%", share * 100);
    }
}
