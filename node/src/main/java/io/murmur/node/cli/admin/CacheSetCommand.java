package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Command that gives a cache other settings. */
@Command(
        name = "set",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Give a cache other settings, in the whole cluster and for good. What is not named stays as it is.",
            "",
            "A time to live counts for what is written from now on. Past a smaller bound values are evicted within seconds."
        },
        footer = {"", "Example: ./murmur cache set sessions --max-bytes 4GiB"})
final class CacheSetCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Mixin
    private CacheSettingsOptions options = new CacheSettingsOptions();

    @Mixin
    private NodeHttp node = new NodeHttp();

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change =
                NodeHttp.JSON.createObjectNode().put("change", "set").put("cache", name);
        options.addTo(change);
        if (change.size() == 2) {
            throw new IOException("nothing is to be changed; name a setting, as --max-bytes 4GiB");
        }
        JsonNode cache = node.changeCache(change);
        PrintWriter out = spec.commandLine().getOut();
        CacheTable.print(cache, out);
        if (change.has("max-bytes") || change.has("max-entries")) {
            out.print(notice(cache));
            out.flush();
        }
        return 0;
    }

    /** A cache is measured only while it has a budget, so of a first one the node cannot say yet whether it is passed. */
    private static String notice(JsonNode cache) {
        if (!cache.has("eviction")) {
            return "";
        }
        String then = cache.path("eviction").asText().equals("none")
                ? "refuses writes until enough is deleted"
                : "evicts now, in the background";
        return CacheTable.full(cache) > 1
                ? "the node holds more than that, and " + then + "\n"
                : "a node that holds more than that " + then + "; see ./murmur cache show "
                        + cache.path("name").asText() + "\n";
    }
}
