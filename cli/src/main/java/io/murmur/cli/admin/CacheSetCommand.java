package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.common.Subcommand;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.CacheStatus;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur cache set}: changes a cache's settings. */
@Command(
        name = "set",
        sortOptions = false,
        description = {
            "Change a cache's settings on all nodes. Omitted settings keep their values.",
            "",
            "Changes survive restarts. A new TTL applies only to later writes. A lower size limit"
                    + " starts eviction within seconds. ./murmur ring replicas changes the replication factor."
        },
        footer = {"", "Example: ./murmur cache set sessions --max-bytes 4GiB"})
final class CacheSetCommand extends Subcommand {

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Mixin
    private CacheSettingsOptions options = new CacheSettingsOptions();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change = AdminHttpClient.changeRequest("set").put("cache", name);
        options.addTo(change);
        if (change.size() == 2) {
            throw new IOException("nothing to change; specify a setting, such as --max-bytes 4GiB");
        }
        JsonNode cache = node.changeCache(change);
        PrintWriter out = out();
        CacheTable.print(cache, out);
        if (change.has("max-bytes") || change.has("max-entries")) {
            out.print(notice(ApiJson.read(cache, CacheStatus.class)));
            out.flush();
        }
        return 0;
    }

    /**
     * Returns a message that explains the effect of a new size limit. Only size-limited caches are measured, so if the
     * cache had no limit before, the node cannot yet know whether it exceeds the new one.
     */
    private static String notice(CacheStatus cache) {
        CacheStatus.Size size = cache.size();
        if (size == null) {
            return "";
        }
        String effect = cache.eviction().equals("none")
                ? "rejects writes until enough data is deleted"
                : "evicts entries in the background";
        return size.utilization() > 1
                ? "the node exceeds the new limit and " + effect + "\n"
                : "a node that exceeds the new limit " + effect + "; see ./murmur cache show " + cache.name() + "\n";
    }
}
