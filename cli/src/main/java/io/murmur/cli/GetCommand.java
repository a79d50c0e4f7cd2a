package io.murmur.cli;

import io.murmur.cli.common.Subcommand;
import io.murmur.client.ReadResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur get}: prints the value of a key. */
@Command(
        name = "get",
        description = "Print the value of a key. Exits with 1 if it does not exist.",
        footer = {"", "Example: ./murmur get greeting --level QUORUM"})
final class GetCommand extends Subcommand {

    @Mixin
    private ClientOptions options = new ClientOptions();

    @Parameters(paramLabel = "KEY", description = "the key, as UTF-8 text")
    private String key = "";

    @Override
    public Integer call() throws IOException {
        PrintWriter out = out();
        PrintWriter err = err();
        return options.run(err, (cache, call, trace) -> {
            ReadResult<String> read = cache.read(key, call);
            trace.accept(read.trace());
            Optional<String> value = read.value();
            value.ifPresentOrElse(out::println, () -> err.println("murmur get: no value for '" + key + "'"));
            return value.isPresent() ? 0 : 1;
        });
    }
}
