package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.RemovalStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur cache clear}: deletes all keys of a cache, or the keys with a prefix. */
@Command(
        name = "clear",
        description = {
            "Clear a cache immediately, regardless of its size. With --prefix, scan all keys and"
                    + " delete the matching ones.",
            "",
            "Exit code 1: some keys could not be deleted."
        },
        footer = {"", "Example: ./murmur cache clear sessions --prefix user:42:"})
final class CacheClearCommand extends AdminCommand {

    private static final long POLL_MILLIS = 200;

    private static final int POLLS_PER_REPORT = 25;

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            description = "delete only keys with this prefix; keys written during the scan may remain")
    private @Nullable String prefix;

    @Mixin
    private DeletionPreview preview = new DeletionPreview();

    @Override
    public Integer call() throws IOException, InterruptedException {
        preview.checkCacheExists(node(), name);
        ObjectNode change = AdminHttpClient.changeRequest("clear").put("cache", name);
        PrintWriter out = out();
        String selection = prefix == null ? "" : "the keys that start with '" + prefix + "' among ";
        if (!preview.announce(Lists.transform(DeletionPreview.keysOf(node(), name::equals), selection::concat), out)) {
            return 0;
        }
        if (prefix == null) {
            node().changeCache(change);
            out.println("cache '" + name + "' is cleared");
            return 0;
        }
        RemovalStatus removal = ApiJson.read(node().changeCache(change.put("prefix", prefix)), RemovalStatus.class);
        for (int polls = 1; !removal.finished(); polls++) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            removal = node().get("/caches/removals/" + removal.id(), RemovalStatus.class);
            if (polls % POLLS_PER_REPORT == 0) {
                out.printf(
                        "%d keys deleted, %d of %d partitions scanned%n",
                        removal.removed(), removal.partitionsDone(), removal.partitions());
            }
        }
        out.printf("%d keys deleted%n", removal.removed());
        if (removal.error() == null) {
            return 0;
        }
        err().println(removal.error());
        return 1;
    }
}
