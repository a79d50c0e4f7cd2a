package io.murmur.cli.admin;

import io.murmur.model.Units;
import io.murmur.node.http.api.CacheStatus;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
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
final class CacheListCommand extends AdminCommand {

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = out();
        if (json) {
            out.println(node().get("/caches").toPrettyString());
            return 0;
        }
        CacheStatus.All all = node().caches();
        new Columns<CacheStatus>()
                .add("cache", CacheStatus::name)
                .add("replicas", CacheStatus::replicas)
                .add("reads", cache -> cache.hits() + cache.misses())
                .add("hits", CacheTable::hitRatio)
                .add("at 0.5x", CacheStatus::size, size -> CacheTable.percent(size.hitRatioWithHalf()))
                .add("at 2x", CacheStatus::size, size -> CacheTable.percent(size.hitRatioWithTwice()))
                .add("entries", CacheStatus::size, CacheStatus.Size::entries)
                .add("bytes", CacheStatus::size, size -> Units.bytes(size.bytes()))
                .add("full", CacheStatus::size, size -> CacheTable.percent(size.utilization()))
                .add("eviction", cache -> cache.size() == null ? null : cache.eviction())
                .add("evicted", CacheStatus::size, CacheStatus.Size::evicted)
                .print(all.caches(), out);
        if (all.nodeMaxBytes() != null) {
            long bytes = all.caches().stream()
                    .mapToLong(cache -> cache.size() == null ? 0 : cache.size().bytes())
                    .sum();
            out.println("all caches: " + Units.bytes(bytes) + " of " + Units.bytes(all.nodeMaxBytes())
                    + " allowed on this node");
        }
        return 0;
    }
}
