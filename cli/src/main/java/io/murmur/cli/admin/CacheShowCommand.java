package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur cache show}: prints a cache's settings and statistics. */
@Command(
        name = "show",
        description = "Show a cache's settings, one node's usage statistics and the lag of its consumer groups.",
        footer = {"", "Example: ./murmur cache show sessions"})
final class CacheShowCommand extends AdminCommand {

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        JsonNode cache = node().cache(name);

        if (json) {
            out().println(cache.toPrettyString());
        } else {
            CacheTable.print(cache, out());
        }
        return 0;
    }
}
