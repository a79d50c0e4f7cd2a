package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for a cache's settings; the node reads them as it reads its configuration. */
final class CacheSettingsOptions {

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "how long a value lives whose write says nothing else, as 30m; none: for ever")
    private @Nullable String timeToLive;

    @Option(
            names = "--max-bytes",
            paramLabel = "SIZE",
            description = "how much of it each node may hold, as 2GiB; none: no bound")
    private @Nullable String maxBytes;

    @Option(
            names = "--max-entries",
            paramLabel = "N",
            description = "how many values of it each node may hold; none: no bound")
    private @Nullable String maxEntries;

    @Option(
            names = "--eviction",
            paramLabel = "HOW",
            description =
                    "which values go past these bounds: lfu (the default), those that are seldom read; lru, those that were used least lately;"
                            + " ttl, only those with a time to live; none, writes are refused")
    private @Nullable String eviction;

    @Option(names = "--read", paramLabel = "LEVEL", description = "level of reads that say nothing else, as quorum")
    private @Nullable String read;

    @Option(names = "--write", paramLabel = "LEVEL", description = "level of writes that say nothing else, as quorum")
    private @Nullable String write;

    @Option(
            names = "--durability",
            paramLabel = "HOW",
            description = "fsync: writes are on disk before they are acknowledged; interval: soon after")
    private @Nullable String durability;

    @Option(
            names = "--events",
            paramLabel = "LETTERS",
            description = "events of keys that Redis clients are told of, as Redis' notify-keyspace-events; none: none")
    private @Nullable String events;

    /** Adds what was said to the request. */
    void addTo(ObjectNode change) {
        Map<String, @Nullable String> said = new LinkedHashMap<>();
        said.put("ttl", timeToLive);
        said.put("max-bytes", maxBytes);
        said.put("max-entries", maxEntries);
        said.put("eviction", eviction);
        said.put("read", read);
        said.put("write", write);
        said.put("durability", durability);
        said.put("events", events);
        said.forEach((setting, value) -> {
            if (value != null) {
                change.put(setting, value);
            }
        });
    }
}
