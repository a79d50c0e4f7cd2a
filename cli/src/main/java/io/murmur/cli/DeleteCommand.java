package io.murmur.cli;

import io.murmur.client.WriteResult;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code murmur delete}: deletes a key. */
@Command(
        name = "delete",
        mixinStandardHelpOptions = true,
        description = "Delete a key. Succeeds even if the key does not exist.",
        footer = {"", "Example: ./murmur delete greeting --level QUORUM"})
final class DeleteCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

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
        return options.run(spec.commandLine().getErr(), (cache, call, trace) -> {
            WriteResult result = cache.delete(key, sloppy ? call.sloppyQuorum() : call);
            trace.accept(result.trace());
            spec.commandLine().getOut().println(PutCommand.describe(result));
            return 0;
        });
    }
}
