package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.model.Units;
import io.murmur.node.http.api.CacheStatus;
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
        PrintWriter out = out();
        if (json) {
            out.println(node.get("/caches").toPrettyString());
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
        CacheStatus.All all = node.caches();
        long bytes = 0;
        for (CacheStatus cache : all.caches()) {
            CacheStatus.Size size = cache.size();
            bytes += size == null ? 0 : size.bytes();
            table.row(
                    cache.name(),
                    cache.replicas(),
                    cache.hits() + cache.misses(),
                    CacheTable.hitRatio(cache),
                    size == null ? null : CacheTable.percent(size.hitRatioWithHalf()),
                    size == null ? null : CacheTable.percent(size.hitRatioWithTwice()),
                    size == null ? null : size.entries(),
                    size == null ? null : Units.bytes(size.bytes()),
                    size == null ? null : CacheTable.percent(size.utilization()),
                    size == null ? null : cache.eviction(),
                    size == null ? null : size.evicted());
        }
        table.print(out);
        if (all.maxBytes() != null) {
            out.println("all caches: " + Units.bytes(bytes) + " of " + Units.bytes(all.maxBytes())
                    + " allowed on this node");
        }
        return 0;
    }
}
