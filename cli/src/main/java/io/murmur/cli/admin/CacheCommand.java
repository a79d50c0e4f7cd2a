package io.murmur.cli.admin;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Parent of the {@code murmur cache} subcommands. */
@Command(
        name = "cache",
        mixinStandardHelpOptions = true,
        description = "List, create, configure, clear and drop caches in a running cluster.",
        subcommands = {
            CacheListCommand.class,
            CacheShowCommand.class,
            CacheCreateCommand.class,
            CacheSetCommand.class,
            CacheClearCommand.class,
            CacheDropCommand.class
        },
        footer = {"", "Example: ./murmur cache create sessions --ttl 30m --max-bytes 2GiB"})
public final class CacheCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return 2;
    }
}
