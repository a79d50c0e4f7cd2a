package io.murmur.cli;

import com.google.common.collect.Iterables;
import io.murmur.cli.common.Subcommand;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.model.PrintableText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur keys}: prints the keys with a prefix, while it fetches them page by page. */
@Command(
        name = "keys",
        description = {
            "Print the keys of a cache, unordered, one on each line.",
            "",
            "Control characters and bytes that are not UTF-8 appear as escapes."
        },
        footer = {"", "Example: ./murmur keys user: --most 20"})
final class KeysCommand extends Subcommand {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Option(names = "--cache", paramLabel = "NAME", description = "the cache (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Parameters(paramLabel = "PREFIX", arity = "0..1", description = "list only the keys that start with this text")
    private String prefix = "";

    @Option(names = "--most", paramLabel = "NUMBER", description = "exit after NUMBER keys")
    private int limit = Integer.MAX_VALUE;

    @Override
    public Integer call() throws IOException {
        if (limit < 1) {
            throw new ParameterException(command(), "--most must be at least 1, not " + limit);
        }
        try (MurmurClient client = connection.client(TIMEOUT)) {
            Cache<byte[], byte[]> source =
                    client.cache(cache, Codec.bytes(), Codec.bytes()).withTimeout(TIMEOUT);
            Iterable<byte[]> keys =
                    prefix.isEmpty() ? source.keys() : source.keys(prefix.getBytes(StandardCharsets.UTF_8));
            PrintWriter out = out();
            for (byte[] key : Iterables.limit(keys, limit)) {
                out.println(PrintableText.line(PrintableText.lines(key)));
                // The process that reads standard output may have exited.
                if (out.checkError()) {
                    return 1;
                }
            }
            return 0;
        }
    }
}
