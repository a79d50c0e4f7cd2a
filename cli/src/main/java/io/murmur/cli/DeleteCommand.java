package io.murmur.cli;

import io.murmur.cli.common.Subcommand;
import io.murmur.client.WriteResult;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur delete}: deletes a key. */
@Command(
        name = "delete",
        description = "Delete a key. Succeeds even if the key does not exist.",
        footer = {"", "Example: ./murmur delete greeting --level QUORUM"})
final class DeleteCommand extends Subcommand {

    @Mixin
    private ClientOptions options = new ClientOptions();

    @Parameters(paramLabel = "KEY", description = "the key, as UTF-8 text")
    private String key = "";

    @Option(
            names = "--sloppy",
            description = "sloppy quorum: count a durable hint on a fallback node for an unreachable replica")
    private boolean sloppy;

    @Override
    public Integer call() throws IOException {
        return options.run(err(), (cache, call, trace) -> {
            WriteResult result = cache.delete(key, sloppy ? call.sloppyQuorum() : call);
            trace.accept(result.trace());
            out().println(PutCommand.describe(result));
            return 0;
        });
    }
}
