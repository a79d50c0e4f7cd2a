package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.migration.progress.ByteSizes;
import java.io.PrintWriter;
import java.util.Locale;

/** Prints one cache's settings and statistics as a table. */
final class CacheTable {

    private CacheTable() {}

    /** Prints a cache, given as the JSON of {@code /caches/NAME}. */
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
        table.row("max bytes", limit(cache, "maxBytes"));
        table.row("max entries", limit(cache, "maxEntries"));
        if (cache.has("eviction")) {
            table.row("eviction", cache.path("eviction").asText());
            table.row("local bytes", ByteSizes.format(cache.path("bytes").asLong()));
            table.row("local entries", cache.path("entries").asText());
            table.row("full", percent(utilization(cache)));
            table.row("local evictions", cache.path("evicted").asText());
            JsonNode age = cache.path("evictedAgeSeconds");
            table.row("age at eviction", age.isNumber() ? age.asLong() + " s" : "-");
        }
        long hits = cache.path("hits").asLong();
        long reads = hits + cache.path("misses").asLong();
        table.row("local reads", Long.toString(reads));
        table.row("hits", reads == 0 ? "-" : percent((double) hits / reads));
        table.row("hits at 0.5x limit", forecast(cache, "hitRatioWithHalf"));
        table.row("hits at 2x limit", forecast(cache, "hitRatioWithTwice"));
        addConsumerGroups(cache, table);
        table.print(out);
        out.flush();
    }

    private static void addConsumerGroups(JsonNode cache, TextTable table) {
        if (cache.has("followersUnknown")) {
            table.row("groups", "unknown: " + cache.path("followersUnknown").asText());
        }
        for (JsonNode group : cache.path("groups")) {
            JsonNode behind = group.path("behindSeconds");
            table.row(
                    "group " + group.path("name").asText("(hidden)"),
                    (behind.isNumber() ? behind.asLong() + " s behind" : "initial snapshot in progress") + ", members: "
                            + group.path("members"));
        }
        cache.path("setAside")
                .forEach(entry -> table.row(
                        "set aside",
                        (entry.has("key") ? '"' + entry.path("key").asText() + '"' : "(hidden)") + ", tries: "
                                + entry.path("tries")));
    }

    private static String limit(JsonNode cache, String name) {
        JsonNode limit = cache.path(name);
        return !limit.isNumber() ? "-" : name.equals("maxBytes") ? ByteSizes.format(limit.asLong()) : limit.asText();
    }

    /**
     * Returns the used fraction of the cache's or the node's size limit, whichever fraction is higher; 0 if there is no
     * limit.
     */
    static double utilization(JsonNode cache) {
        double ofBytes = Math.max(fraction(cache, "bytes", "maxBytes"), fraction(cache, "bytes", "nodeMaxBytes"));
        return Math.max(fraction(cache, "entries", "maxEntries"), ofBytes);
    }

    private static double fraction(JsonNode cache, String used, String limit) {
        return cache.path(limit).asLong() == 0
                ? 0
                : cache.path(used).asDouble() / cache.path(limit).asLong();
    }

    static String forecast(JsonNode cache, String name) {
        return cache.has(name) ? percent(cache.path(name).asDouble()) : "-";
    }

    static String percent(double fraction) {
        return String.format(Locale.ROOT, "%.1f %%", fraction * 100);
    }
}
