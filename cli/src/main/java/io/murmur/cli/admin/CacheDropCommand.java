package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur cache drop}: deletes a cache and its data. */
@Command(
        name = "drop",
        description = {
            "Permanently delete a cache and its data from all nodes.",
            "",
            "After an interrupted drop, the cache rejects requests; run the command again. A cache"
                    + " defined in the 'caches' setting cannot be dropped: clear it, or remove it from that"
                    + " setting."
        },
        footer = {"", "Example: ./murmur cache drop sessions"})
final class CacheDropCommand extends Subcommand {

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change = AdminHttpClient.changeRequest("drop").put("cache", name);
        node.changeCache(change);
        out().println("cache '" + name + "' was dropped");
        return 0;
    }
}
