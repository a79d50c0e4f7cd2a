package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code murmur cache show}: prints a cache's settings and statistics. */
@Command(
        name = "show",
        mixinStandardHelpOptions = true,
        description = "Show a cache's settings, one node's usage statistics and the lag of its consumer groups.",
        footer = {"", "Example: ./murmur cache show sessions"})
final class CacheShowCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Option(names = "--json", description = "print the raw JSON response")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
        JsonNode cache = node.cache(name);
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(cache.toPrettyString());
        } else {
            CacheTable.print(cache, out);
        }
        return 0;
    }
}
