package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import picocli.CommandLine.Command;

/** Parent of the {@code murmur cache} subcommands. */
@Command(
        name = "cache",
        description = "List, count, create, configure, clear and drop caches.",
        subcommands = {
            CacheListCommand.class,
            CacheShowCommand.class,
            CacheCountCommand.class,
            CacheCreateCommand.class,
            CacheSetCommand.class,
            CacheClearCommand.class,
            CacheDropCommand.class
        },
        footer = {"", "Example: ./murmur cache create sessions --ttl 30m --max-bytes 2GiB"})
public final class CacheCommand extends Subcommand.Group {}
