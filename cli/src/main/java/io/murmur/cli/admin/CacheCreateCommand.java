package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur cache create}: creates a cache on all nodes. */
@Command(
        name = "create",
        sortOptions = false,
        description = {
            "Create a cache on all nodes. Its definition survives restarts.",
            "",
            "Waits up to 5 s for every node to learn of the cache. Safe to repeat with the same settings."
        },
        footer = {"", "Example: ./murmur cache create sessions --ttl 30m --max-bytes 2GiB"})
final class CacheCreateCommand extends Subcommand {

    @Parameters(paramLabel = "NAME", description = "cache name: 1 to 64 characters from a-z A-Z 0-9 . _ -")
    private String name = "";

    @Option(names = "--replicas", paramLabel = "N", description = "replication factor (default: the cluster's)")
    private @Nullable Integer replicas;

    @Mixin
    private CacheSettingsOptions options = new CacheSettingsOptions();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change = AdminHttpClient.changeRequest("create").put("cache", name);
        if (replicas != null) {
            change.put("replicas", replicas);
        }
        options.addTo(change);
        CacheTable.print(node.changeCache(change), out());
        return 0;
    }
}
