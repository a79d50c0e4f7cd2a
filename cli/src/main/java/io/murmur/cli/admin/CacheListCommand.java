package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.cli.common.Subcommand;
import io.murmur.migration.progress.ByteSizes;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code murmur cache list}: prints usage statistics for all caches. */
@Command(
        name = "list",
        description = {
            "List all caches with one node's usage statistics.",
            "",
            "reads: keys read through this node since it started. hits: hit ratio. at 0.5x, at 2x:"
                    + " estimated hit ratio with half and twice the size limit. entries, bytes: approximate"
                    + " size of a size-limited cache on this node. full: percentage of the size limit in use."
                    + " evicted: values evicted by this node."
        },
        footer = {"", "Example: ./murmur cache list --http 127.0.0.1:8101"})
final class CacheListCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        JsonNode page = node.caches();
        PrintWriter out = out();
        if (json) {
            out.println(page.toPrettyString());
            return 0;
        }
        TextTable table = new TextTable(
                "cache",
                "replicas",
                "reads",
                "hits",
                "at 0.5x",
                "at 2x",
                "entries",
                "bytes",
                "full",
                "eviction",
                "evicted");
        for (JsonNode cache : page.path("caches")) {
            long hits = cache.path("hits").asLong();
            long reads = hits + cache.path("misses").asLong();
            boolean isBounded = cache.has("eviction");
            table.row(
                    cache.path("name").asText(),
                    cache.path("replicas").asText(),
                    Long.toString(reads),
                    reads == 0 ? "-" : CacheTable.percent((double) hits / reads),
                    CacheTable.forecast(cache, "hitRatioWithHalf"),
                    CacheTable.forecast(cache, "hitRatioWithTwice"),
                    isBounded ? cache.path("entries").asText() : "-",
                    isBounded ? ByteSizes.format(cache.path("bytes").asLong()) : "-",
                    isBounded ? CacheTable.percent(CacheTable.utilization(cache)) : "-",
                    isBounded ? cache.path("eviction").asText() : "-",
                    isBounded ? cache.path("evicted").asText() : "-");
        }
        table.print(out);
        if (page.path("maxBytes").isNumber()) {
            long bytes = 0;
            for (JsonNode cache : page.path("caches")) {
                bytes += cache.path("bytes").asLong();
            }
            out.println("all caches: " + ByteSizes.format(bytes) + " of "
                    + ByteSizes.format(page.path("maxBytes").asLong()) + " allowed on this node");
        }
        out.flush();
        return 0;
    }
}
