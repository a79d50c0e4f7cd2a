package io.murmur.cli.admin;

import io.murmur.model.Database;
import java.io.IOException;
import java.util.function.Predicate;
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
final class CacheDropCommand extends AdminCommand {

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Mixin
    private DeletionPreview preview = new DeletionPreview();

    @Override
    public Integer call() throws IOException, InterruptedException {
        preview.checkCacheExists(node(), name);
        Predicate<String> isDropped =
                cache -> cache.equals(name) || Database.of(cache).parent().equals(name);
        if (preview.announce(DeletionPreview.keysOf(node(), isDropped), out())) {
            node().changeCache(AdminHttpClient.changeRequest("drop").put("cache", name));
            out().println("cache '" + name + "' was dropped");
        }
        return 0;
    }
}
